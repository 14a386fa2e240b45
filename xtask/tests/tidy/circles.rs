//! The files of a crate do not import each other in circles: each can be read after those that it imports. Only a module
//! and its children may know each other.

use std::collections::{BTreeMap, BTreeSet};

use crate::tree;

/// Modules by their paths (`a::b`; the root has the empty path), and the modules that each imports.
type Imports = BTreeMap<String, BTreeSet<String>>;

/// Imports that would close a circle: the crate, the module, what it imports, and the reason.
const EXCEPTIONS: &[(&str, &str, &[&str], &str)] = &[
    ("broker", "log_retention", &["log_cleaner"], "the cleaner runs it, with the same pauses"),
    (
        "broker",
        "metadata_applier::hosting",
        &["metadata_applier::unopened"],
        "a partition that cannot be opened is hosted later",
    ),
    (
        "broker",
        "metadata_applier::start",
        &["metadata_applier::unopened"],
        "a log is opened in the same steps at the start and later",
    ),
    (
        "broker",
        "replica_fetcher::requests",
        &["replica_fetcher::leader"],
        "requests are made of what is asked of a leader",
    ),
    ("client", "admin", &["builder"], "each client has a function for its builder"),
    ("client", "consumer", &["builder"], "each client has a function for its builder"),
    (
        "client",
        "consumer::assignor::sticky",
        &["consumer::assignor::general", "consumer::assignor::quota"],
        "two ways to change one assignment",
    ),
    ("client", "consumer::coordinator_driver", &["consumer::consumer_driver"], "a driver and its helper"),
    ("client", "producer", &["builder"], "each client has a function for its builder"),
    ("client", "share_consumer", &["builder"], "each client has a function for its builder"),
    (
        "record-formats",
        "input::reading",
        &["input::lines", "input::objects", "input::rows"],
        "parsers hand their records to the thread that runs them",
    ),
    (
        "config",
        "node_key",
        &["authorizer_keys", "dynamic_key", "node_docs", "node_keys", "own_keys", "topic_key"],
        "the table of all keys has the type of its rows",
    ),
    ("config", "node_listeners", &["roles"], "which listeners a node needs depends on its roles"),
    (
        "config",
        "topic_key",
        &["schema_validation", "storage_mode", "topic_keys"],
        "the tables of topic keys have the type of their rows",
    ),
    (
        "config",
        "topic_layers",
        &["broker_layers", "replication_throttles"],
        "topics override brokers, and show where a value is from",
    ),
    (
        "controller-node",
        "controller_driver",
        &["controller_handle", "controller_node", "idle_records", "timers"],
        "the driver and the parts that it runs",
    ),
    ("embedded", "host", &["milena"], "the thread of a node and its handle"),
    (
        "group-coordinator",
        "consumer::job",
        &["consumer::paused"],
        "a job holds the requests that wait for it",
    ),
    ("group-coordinator", "groups", &["uncommitted"], "groups hold what undoes their changes"),
    (
        "group-coordinator",
        "offsets::uncommitted",
        &["offsets::delete"],
        "offsets hold what undoes their changes",
    ),
    ("handlers", "api_versions", &["routes"], "the list of APIs includes this one"),
    (
        "net",
        "server::response_order",
        &["server::request_metrics"],
        "answers have the times of their requests",
    ),
    (
        "quorum",
        "metadata_log",
        &["metadata_appender", "metadata_reader"],
        "a log opens its appender and its reader",
    ),
    ("quorum", "observer", &["raft_driver"], "observers and voters have the same options"),
    ("quorum", "recovery::rewrite", &["recovery::kept"], "a recovery writes what it keeps"),
    (
        "security",
        "acl::patterns",
        &["acl::authorizer"],
        "patterns are matched for a client of the authorizer",
    ),
    ("sim", "cluster::plan", &["cluster::machine"], "a plan says how machines end"),
    ("sim", "cluster::stream", &["cluster::network"], "a stream asks its network for delays"),
    ("sim", "invariants", &["history"], "the invariants of a history"),
    ("sim", "simulation", &["run", "wire"], "a simulation holds the counts and connections of its run"),
    ("sim", "trace", &["run"], "a trace ends with the report of its run"),
    ("transaction-coordinator", "shard", &["due", "markers_written"], "a shard holds the state of its parts"),
];

#[test]
fn files_do_not_import_each_other_in_circles() {
    let (mut found, mut unused) = (Vec::new(), Vec::new());
    for (name, sources) in crates() {
        let mut imports = imports(&sources);
        for (_, from, allowed, _) in EXCEPTIONS.iter().filter(|exception| exception.0 == name) {
            let imported = imports.entry((*from).to_owned()).or_default();
            unused.extend(allowed.iter().filter(|to| !imported.remove(**to)).map(|to| (*from, *to)));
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
    let sources = sources.map(|(module, source)| (module.to_owned(), source.to_owned()));
    let imports = imports(&BTreeMap::from(sources));
    let of = |module: &str| imports[module].iter().map(String::as_str).collect::<Vec<_>>();
    assert_eq!(of("a"), ["b", "c::inner"]);
    assert_eq!(of("b"), ["c"]);
    assert_eq!(of("c"), [""; 0], "a module may import its children");
    assert_eq!(of("c::inner"), ["a"]);
    assert_eq!(circles(imports).into_keys().collect::<Vec<_>>(), ["a", "c::inner"]);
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
    let of = |module: &String, source: &String| {
        let named = paths(source).into_iter().filter_map(|path| named_module(sources, module, &path));
        named.filter(|named| !is_above(named, module) && !is_above(module, named)).collect()
    };
    sources.iter().map(|(module, source)| (module.clone(), of(module, source))).collect()
}

/// The paths in a source without its tests: those of `use`, and those with which code names something directly.
fn paths(source: &str) -> Vec<String> {
    let tests = ["#[cfg(test)]\nmod ", "\n#[test]"].into_iter().filter_map(|tests| source.find(tests)).min();
    let code = source[..tests.unwrap_or(source.len())].lines();
    // Each `use` begins a line.
    let code: String =
        code.map(|line| line.split("//").next().unwrap_or_default().to_owned() + "\n").collect();
    let code = format!("\n{code}");
    let mut found = Vec::new();
    for statement in code.split(';') {
        let begins = |start: &str| statement.rfind(start).map(|at| at + start.len());
        match ["\nuse ", "\npub use ", "\npub(crate) use "].into_iter().filter_map(begins).max() {
            Some(at) => expand("", &statement[at..], &mut found),
            None => {
                let words =
                    statement.split(|letter: char| !letter.is_alphanumeric() && !"_:".contains(letter));
                found.extend(words.filter(|word| word.contains("::")).map(str::to_owned));
            }
        }
    }
    found
}

/// The paths of a `use` with braces.
fn expand(before: &str, tree: &str, found: &mut Vec<String>) {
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
            None => found.push(format!("{before}{}", part.split(' ').next().unwrap_or_default())),
        }
    }
}

/// The module of this crate that `path` names in `module`, or from which it names something.
fn named_module(sources: &BTreeMap<String, String>, module: &str, path: &str) -> Option<String> {
    let mut steps = path.split("::").peekable();
    let mut at: Vec<&str> = module.split("::").filter(|step| !step.is_empty()).collect();
    match steps.peek()? {
        &"crate" => at.clear(),
        &"self" | &"super" => {}
        // Another crate, unless it is a child.
        child => {
            let child = at.iter().chain([child]).copied().collect::<Vec<_>>().join("::");
            sources.get(&child)?;
        }
    }
    for step in steps {
        match step {
            "crate" | "self" => {}
            "super" => drop(at.pop()),
            step => {
                at.push(step);
                if !sources.contains_key(at.join("::").as_str()) {
                    at.pop();
                    break;
                }
            }
        }
    }
    Some(at.join("::"))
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
