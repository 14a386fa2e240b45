//! The files of a crate do not import each other in circles: each can be read after those that it imports. Only a module
//! and its children may know each other.

use std::collections::{BTreeMap, BTreeSet};

use crate::tree;

/// Modules by their paths (`a::b`; the root has the empty path), and the modules that each imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

/// A path in a source.
struct Path {
    text: String,
    /// The name that a `use` gives it in its module.
    name: Option<String>,
}

/// Imports that would close a circle: the crate, the module, what it imports, and the reason.
const EXCEPTIONS: &str = include_str!("circles.tsv");

#[test]
fn files_do_not_import_each_other_in_circles() {
    let (mut found, mut unused) = (Vec::new(), Vec::new());
    for (name, sources) in crates() {
        let mut imports = imports(&sources);
        for row in EXCEPTIONS.lines().filter(|row| row.split('\t').next() == Some(&name)) {
            let [_, from, allowed, _] = Vec::from_iter(row.split('\t'))[..] else {
                panic!("four columns: {row}")
            };
            let imported = imports.entry(from.to_owned()).or_default();
            unused.extend(allowed.split(' ').filter(|to| !imported.remove(*to)).map(|to| (from, to)));
        }
        let circles = circles(imports);
        found.extend(circles.iter().map(|(from, to)| format!("{name}: {from} imports {to:?}")));
    }
    assert!(
        found.is_empty(),
        "modules in circles, and what each imports of the others:\n{}",
        found.join("\n")
    );
    assert!(unused.is_empty(), "exceptions for imports that do not exist: {unused:?}");
}

#[test]
fn imports_are_found_in_any_notation() {
    let sources = [
        ("", "mod a;\nmod b;\nmod c;"),
        ("a", "use std::fmt;\npub(crate) use crate::{b::{self, B}, c::inner::C as D};\n// use super::none;"),
        ("b", "fn f() { super::c::f(); g(\"x\") }\n#[cfg(test)]\nmod tests { use crate::a; }"),
        ("c", "mod inner;\nfn f() { inner::g() }"),
        ("c::inner", "use super::f;\nuse crate::a::A;"),
    ];
    let imports = imports_of(&sources);
    let of = |module: &str| imports[module].iter().map(String::as_str).collect::<Vec<_>>();
    assert_eq!(of("a"), ["b", "c::inner"]);
    assert_eq!(of("b"), ["c"]);
    assert_eq!(of("c"), [""; 0], "a module may import its children");
    assert_eq!(of("c::inner"), ["a"]);
    assert_eq!(circles(imports).into_keys().collect::<Vec<_>>(), ["a", "c::inner"]);
}

#[test]
fn a_cycle_through_a_re_export_is_found() {
    let imports = imports_of(&[
        ("", "mod a;\nmod b;\npub use a::A;\npub use b::Inner as B;"),
        ("a", "use crate::B;"),
        ("b", "mod inner;\npub(super) use inner::Inner;"),
        ("b::inner", "fn f(_: crate::A) {}"),
    ]);
    assert_eq!(circles(imports).into_keys().collect::<Vec<_>>(), ["a", "b::inner"]);
}

#[test]
fn a_cycle_after_the_declaration_of_a_test_module_is_found() {
    let imports = imports_of(&[
        ("", "mod a;\nmod b;"),
        ("a", "#[cfg(test)]\nmod a_test;\n\nuse crate::b::B;"),
        ("b", "use crate::a::A;"),
    ]);
    assert_eq!(circles(imports).into_keys().collect::<Vec<_>>(), ["a", "b"]);
}

fn imports_of(sources: &[(&str, &str)]) -> Imports {
    imports(&sources.iter().map(|(module, source)| ((*module).to_owned(), (*source).to_owned())).collect())
}

/// The modules of each crate with their sources, by the name of the crate.
fn crates() -> BTreeMap<String, BTreeMap<String, String>> {
    let mut found: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
    for path in tree::files() {
        let Some((home, file)) = path.split_once("/src/") else { continue };
        let Some(file) = file.strip_suffix(".rs").filter(|file| !file.ends_with("_test")) else { continue };
        let module = file.strip_suffix("mod").map_or(file, |parent| parent.trim_end_matches('/'));
        let module = if matches!(module, "lib" | "main") { "" } else { module };
        let in_crates = home.strip_prefix("crates/").and_then(|home| home.split('/').nth(1));
        if let Some(name) = in_crates.or(home.starts_with("connect/").then_some(home)) {
            let source = tree::text(&path).unwrap_or_default();
            found.entry(name.to_owned()).or_default().insert(module.replace('/', "::"), source);
        }
    }
    found
}

/// What each module imports from modules that are neither above nor below it.
fn imports(sources: &BTreeMap<String, String>) -> Imports {
    let is_above = |above: &str, module: &str| {
        above.is_empty()
            || module.strip_prefix(above).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
    };
    let modules: BTreeMap<_, _> = sources.iter().map(|(module, source)| (&**module, paths(source))).collect();
    let of = |module: &str| {
        let named = modules[module].iter().flat_map(|path| named_modules(&modules, module, &path.text));
        named.filter(|named| !is_above(named, module) && !is_above(module, named)).collect()
    };
    sources.keys().map(|module| (module.clone(), of(module))).collect()
}

/// The paths in a source without its tests: those of `use`, and those with which code names something directly.
fn paths(source: &str) -> Vec<Path> {
    let is_inline = |at: &usize| source[*at..].lines().nth(1).is_some_and(|line| !line.ends_with(';'));
    let test_modules = source.match_indices("#[cfg(test)]\nmod ").map(|(at, _)| at).filter(is_inline);
    let tests = test_modules.chain(source.find("\n#[test]")).min();
    let code = source[..tests.unwrap_or(source.len())].lines();
    // Each `use` begins a line.
    let code: String =
        code.map(|line| line.split("//").next().unwrap_or_default().to_owned() + "\n").collect();
    let code = format!("\n{code}");
    let mut found = Vec::new();
    for statement in code.split(';') {
        let begins = |start: &str| statement.rfind(start).map(|at| at + start.len());
        match ["\nuse ", "\npub use ", ") use "].into_iter().filter_map(begins).max() {
            Some(at) => expand("", &statement[at..], &mut found),
            None => {
                let words =
                    statement.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
                let paths = words.filter(|word| word.contains("::"));
                found.extend(paths.map(|text| Path { text: text.to_owned(), name: None }));
            }
        }
    }
    found
}

/// The paths of a `use` with braces.
fn expand(before: &str, tree: &str, found: &mut Vec<Path>) {
    let (mut depth, mut start) = (0, 0);
    let mut parts = Vec::new();
    for (at, letter) in tree.char_indices() {
        match letter {
            '{' => depth += 1,
            '}' => depth -= 1,
            ',' if depth == 0 => parts.push(&tree[std::mem::replace(&mut start, at + 1)..at]),
            _ => {}
        }
    }
    parts.push(&tree[start..]);
    for part in parts.into_iter().map(str::trim).filter(|part| !part.is_empty()) {
        match part.split_once('{') {
            Some((path, rest)) => {
                expand(&format!("{before}{path}"), rest.trim_end().trim_end_matches('}'), found);
            }
            None => found.push(Path {
                text: format!("{before}{}", part.split(' ').next().unwrap_or_default()),
                name: part.rsplit([' ', ':']).next().map(str::to_owned),
            }),
        }
    }
}

/// The module of this crate that `path` names in `module`, or from which it names something. If that module only re-exports
/// the item, also the modules that it comes from.
fn named_modules(modules: &BTreeMap<&str, Vec<Path>>, module: &str, path: &str) -> Vec<String> {
    let mut at: Vec<&str> = module.split("::").filter(|step| !step.is_empty()).collect();
    let mut item = None;
    for (index, step) in path.split("::").enumerate() {
        match step {
            "crate" => at.clear(),
            "self" => {}
            "super" => drop(at.pop()),
            child if modules.contains_key(&*[&at[..], &[child]].concat().join("::")) => at.push(child),
            // Another crate.
            _ if index == 0 => return Vec::new(),
            _ => {
                item = Some(step);
                break;
            }
        }
    }
    let named = at.join("::");
    let item = item.filter(|_| named != module);
    let re_export =
        item.and_then(|item| modules.get(&*named)?.iter().find(|it| it.name.as_deref() == Some(item)));
    let mut found = re_export.map_or_else(Vec::new, |it| named_modules(modules, &named, &it.text));
    found.push(named);
    found
}

/// Only the modules in circles and between them, with their imports of each other.
fn circles(mut imports: Imports) -> Imports {
    loop {
        let imported: BTreeSet<String> = imports.values().flatten().cloned().collect();
        let before = imports.len();
        imports.retain(|module, of_module| !of_module.is_empty() && imported.contains(module));
        let left: BTreeSet<String> = imports.keys().cloned().collect();
        imports.values_mut().for_each(|of_module| of_module.retain(|module| left.contains(module)));
        if imports.len() == before {
            return imports;
        }
    }
}
