//! Manifests switch off test programs that would be empty, and merge the others. No test may get lost in this way.

use crate::tree;

/// Folder and manifest of each crate.
fn crates() -> Vec<(String, String)> {
    let of_crate = |path: String| {
        let folder = path
            .strip_suffix("/Cargo.toml")
            .filter(|folder| folder.starts_with("crates/") || folder.starts_with("connect/"))?;
        Some((folder.to_owned(), tree::text(&path)?))
    };
    tree::files().into_iter().filter_map(of_crate).collect()
}

fn has_line(manifest: &str, line: &str) -> bool {
    manifest.lines().any(|found| found == line)
}

#[test]
fn a_target_that_is_switched_off_has_no_tests() {
    let files = tree::files();
    let mut lost = Vec::new();
    for (folder, manifest) in crates() {
        for path in
            files.iter().filter(|path| path.starts_with(&format!("{folder}/src/")) && path.ends_with(".rs"))
        {
            let source = tree::text(path).expect("source is text");
            if has_line(&manifest, "test = false")
                && (source.contains("#[test]") || source.contains("#[tokio::test"))
            {
                lost.push(format!("{path}: remove `test = false` from the manifest"));
            }
            if has_line(&manifest, "doctest = false") && has_example(&source) {
                lost.push(format!("{path}: remove `doctest = false` from the manifest"));
            }
        }
    }
    assert!(lost.is_empty(), "tests that never run:\n{}", lost.join("\n"));
}

/// Whether the documentation in a source file has a block of Rust, or includes a file, which may have one.
fn has_example(source: &str) -> bool {
    let lines = source.lines().map(str::trim_start);
    let comments = lines.filter_map(|line| line.strip_prefix("///").or_else(|| line.strip_prefix("//!")));
    let fences = comments.filter_map(|comment| comment.trim().strip_prefix("```"));
    fences.step_by(2).any(|kind| kind != "text") || source.contains("doc = include_str!")
}

#[test]
fn a_block_of_text_is_no_example() {
    assert!(has_example("    /// ```\n    /// f();\n    /// ```\n"));
    assert!(!has_example("//! ```text\n//! a -> b\n//! ```\n"));
}

#[test]
fn the_integration_tests_of_a_crate_are_one_program_or_say_why_not() {
    let files = tree::files();
    let mut wrong = Vec::new();
    for (folder, manifest) in crates() {
        let prefix = format!("{folder}/tests/");
        let entries = files.iter().filter_map(|path| path.strip_prefix(&prefix)?.split(['/', '.']).next());
        let mut names: Vec<&str> = entries.filter(|name| *name != "main").collect();
        names.dedup();
        if !has_line(&manifest, "autotests = false") {
            wrong.extend((names.len() > 1).then(|| format!("{prefix}: make {names:?} modules of main.rs")));
            continue;
        }
        let main = tree::text(&format!("{prefix}main.rs")).unwrap_or_default();
        let runs = |name: &&str| {
            has_line(&main, &format!("mod {name};"))
                || manifest.contains(&format!("[[test]]\nname = \"{name}\""))
        };
        wrong.extend(
            names.into_iter().filter(|name| !runs(name)).map(|name| format!("{prefix}{name} never runs")),
        );
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
