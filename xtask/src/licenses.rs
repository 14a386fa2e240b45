//! `cargo xtask licenses`: writes `packaging/licenses.txt`, the licences of the libraries that are linked into `milena`.
//! `milena licenses`, the Debian package and the images contain it. `packaging/licenses-connect.txt` has those of `milena-connect`.
//!
//! A library that can be used under the Apache License 2.0 is only named, because the text is that of Milena's own licence.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, ensure};
use serde_json::Value;

use crate::command::{cargo_program, root};
use crate::program::Program;

/// The targets whose libraries the files name.
pub(crate) const LINUX: &str = "x86_64-unknown-linux-gnu";
const MACOS: &str = "aarch64-apple-darwin";

/// The C library of the static program is not a package of cargo.
const MUSL: &str = "\
Copyright © 2005-2020 Rich Felker, et al.

Permission is hereby granted, free of charge, to any person obtaining
a copy of this software and associated documentation files (the
\"Software\"), to deal in the Software without restriction, including
without limitation the rights to use, copy, modify, merge, publish,
distribute, sublicense, and/or sell copies of the Software, and to
permit persons to whom the Software is furnished to do so, subject to
the following conditions:

The above copyright notice and this permission notice shall be
included in all copies or substantial portions of the Software.

THE SOFTWARE IS PROVIDED \"AS IS\", WITHOUT WARRANTY OF ANY KIND,
EXPRESS OR IMPLIED, INCLUDING BUT NOT LIMITED TO THE WARRANTIES OF
MERCHANTABILITY, FITNESS FOR A PARTICULAR PURPOSE AND NONINFRINGEMENT.
IN NO EVENT SHALL THE AUTHORS OR COPYRIGHT HOLDERS BE LIABLE FOR ANY
CLAIM, DAMAGES OR OTHER LIABILITY, WHETHER IN AN ACTION OF CONTRACT,
TORT OR OTHERWISE, ARISING FROM, OUT OF OR IN CONNECTION WITH THE
SOFTWARE OR THE USE OR OTHER DEALINGS IN THE SOFTWARE.";

/// The licence of the files `google/protobuf/*.proto`, which are built into the crate `schemas`.
const PROTOBUF: &str = include_str!("../../crates/logic/schemas/src/protobuf/built_in/LICENSE-protobuf");

/// The parts of the program that are not packages of cargo, with the texts of their licences.
const OTHER_TEXTS: [(&str, &str); 2] = [("musl", MUSL), ("Google's google/protobuf/*.proto", PROTOBUF)];

/// Such parts under the Apache License 2.0.
const OTHERS_UNDER_APACHE: [&str; 3] =
    ["Confluent's protobuf-types", "Google's google/type/*.proto", "Rust's standard library"];

/// Texts that belong to parts of a library, whatever its own licence is.
const BESIDE_APACHE: [&str; 3] = ["NOTICE", "LICENSE-THIRD-PARTY", "LICENSE-UNICODE"];

/// Packages that are published without the text of their licence. Each is a standard licence, whose terms other libraries bring.
const WITHOUT_TEXT: [&str; 4] = ["alloc-stdlib", "keyed_priority_queue", "mimalloc", "quad-rand"];

/// Writes the files.
///
/// # Errors
/// When cargo does not know the dependencies, or a library has no text of its licence.
pub fn run() -> anyhow::Result<()> {
    Program::ALL.into_iter().try_for_each(write)
}

fn write(program: Program) -> anyhow::Result<()> {
    let mut under_apache = BTreeSet::from(OTHERS_UNDER_APACHE.map(str::to_owned));
    let mut texts = BTreeMap::from(
        OTHER_TEXTS.map(|(name, text)| (text.trim_end().to_owned(), BTreeSet::from([name.to_owned()]))),
    );
    for package in linked(program, &[LINUX, MACOS])? {
        let name = package["name"].as_str().unwrap_or_default().to_owned();
        let manifest = package["manifest_path"].as_str().context("a package has a manifest")?;
        let mut files = Vec::new();
        find(Path::new(manifest).parent().context("it is in a directory")?, &mut files)?;
        let offers_apache = package["license"].as_str().is_some_and(offers_apache);
        if offers_apache {
            under_apache.insert(name.clone());
            files.retain(|(file, _)| BESIDE_APACHE.iter().any(|begin| file.starts_with(begin)));
        }
        if files.is_empty() && WITHOUT_TEXT.contains(&name.as_str()) {
            let authors = package["authors"].as_array().into_iter().flatten().filter_map(Value::as_str);
            let (authors, licence) = (Vec::from_iter(authors).join("; "), &package["license"]);
            let text = format!("Authors: {authors}\nLicence: {licence}. The package has no text of its own.");
            files.push((name.clone(), text));
        }
        ensure!(offers_apache || !files.is_empty(), "{name} has no text of its licence");
        for (_, text) in files {
            texts.entry(text).or_default().insert(name.clone());
        }
    }
    let joined = |names: BTreeSet<String>| names.into_iter().collect::<Vec<_>>().join(", ");
    let mut page = format!("Used under the Apache License 2.0:\n{}\n", joined(under_apache));
    let mut texts: Vec<_> = texts.into_iter().map(|(text, names)| (joined(names), text)).collect();
    texts.sort();
    for (names, text) in texts {
        page.push_str(&format!("\n{}\n{names}\n\n{text}\n", "-".repeat(80)));
    }
    fs::write(root().join("packaging").join(program.licences()), page).context(program.licences())
}

/// Whether the licence leaves the choice of the Apache License 2.0, without any other beside it.
fn offers_apache(expression: &str) -> bool {
    !expression.contains("AND")
        && expression.split(" OR ").flat_map(|it| it.split('/')).any(|it| it == "Apache-2.0")
}

/// Other people's packages in the program for these targets, without those that only its build needs.
pub(crate) fn linked(program: Program, targets: &[&str]) -> anyhow::Result<Vec<Value>> {
    let each = |option| Vec::from_iter(targets.iter().flat_map(|target| [option, *target]));
    // The graph of `cargo metadata` has the features of both programs at once.
    let tree = ["tree", "--edges=normal,no-proc-macro", "--prefix=none", "--package", program.name()];
    let tree = ask_cargo(&[&tree[..], &each("--target"), program.cargo_options()].concat())?;
    // Our own packages have their paths behind the version.
    let linked: BTreeSet<_> = tree.lines().filter_map(|line| line.split_once(" v")).collect();
    let metadata = ask_cargo(
        &[&["metadata", "--format-version=1", "--all-features"][..], &each("--filter-platform")].concat(),
    )?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let is_linked = |package: &&Value| {
        package["name"].as_str().zip(package["version"].as_str()).is_some_and(|it| linked.contains(&it))
    };
    Ok(metadata["packages"].as_array().into_iter().flatten().filter(is_linked).cloned().collect())
}

fn ask_cargo(arguments: &[&str]) -> anyhow::Result<String> {
    let asked = Command::new(cargo_program()).args(arguments).arg("--locked").current_dir(root()).output()?;
    ensure!(asked.status.success(), "{}", String::from_utf8_lossy(&asked.stderr));
    Ok(String::from_utf8(asked.stdout)?)
}

/// Adds the names and texts of the licences below `directory`: libraries in C bring their own.
fn find(directory: &Path, files: &mut Vec<(String, String)>) -> anyhow::Result<()> {
    let mut here = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().to_uppercase();
        if entry.file_type()?.is_dir() {
            find(&entry.path(), files)?;
        } else if is_licence(&name) {
            let text = String::from_utf8_lossy(&fs::read(entry.path())?).replace('\r', "");
            let lines: Vec<&str> = text.trim_matches('\n').lines().map(str::trim_end).collect();
            here.push((name, lines.join("\n")));
        }
    }
    // zstd can be used under its LICENSE or, in COPYING, under the GPL.
    if here.iter().any(|(name, _)| name.starts_with("LICENSE")) {
        here.retain(|(name, _)| !name.starts_with("COPYING"));
    }
    files.extend(here);
    Ok(())
}

fn is_licence(name: &str) -> bool {
    let is_text =
        !name.contains('.') || [".TXT", ".MD", ".BSD-3-CLAUSE"].iter().any(|end| name.ends_with(end));
    let begins = ["LICENSE", "LICENCE", "UNLICENSE", "COPYING", "NOTICE"];
    is_text && begins.iter().any(|begin| name.starts_with(begin))
}

#[test]
fn every_linked_library_is_in_the_file_of_its_program() {
    for program in Program::ALL {
        let file = program.licences();
        let page = fs::read_to_string(root().join("packaging").join(file)).expect(file);
        let names: BTreeSet<&str> = page.lines().flat_map(|line| line.split(", ")).collect();
        let packages = linked(program, &[LINUX, MACOS]).expect("cargo knows them");
        assert!(packages.len() > 50, "{}", packages.len());
        let of_packages = packages.iter().map(|package| package["name"].as_str().expect("it has one"));
        for name in of_packages.chain(OTHERS_UNDER_APACHE).chain(OTHER_TEXTS.map(|(name, _)| name)) {
            assert!(names.contains(name), "{name} is not in {file}: run cargo xtask licenses");
        }
    }
}
