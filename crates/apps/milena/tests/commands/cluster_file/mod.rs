//! `milena export` and `milena apply`. The conformance suite `cluster_file` covers Apache Kafka, connectors and rules.

mod access;
mod mistakes;
mod schemas;
mod topics;

use std::path::Path;

use crate::commands::node::{Node, Told, milena, run};

/// A node, with the options and variables of every command for it. Commands run in its folder.
struct Site {
    node: Node,
    options: Vec<String>,
    variables: Vec<(&'static str, &'static str)>,
}

impl Site {
    fn start(options: &[&str]) -> Self {
        let node = Node::start_with(&[&["--ephemeral"], options].concat());
        Self { node, options: Vec::new(), variables: Vec::new() }
    }

    fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.node.directory().join(name), content).expect("written");
    }

    /// Checks the exit code of a command, and a part of standard error.
    #[track_caller]
    fn ends(&self, line: &str, code: i32, words: &str) -> Told {
        let mut command = self.node.command(&Vec::from_iter(line.split_whitespace()));
        let told =
            run(command.args(&self.options).envs(self.variables.clone()).current_dir(self.node.directory()));
        assert!(told.code == Some(code) && told.err.contains(words), "{line}: {told:?}");
        told
    }

    #[track_caller]
    fn done(&self, line: &str) -> String {
        self.ends(line, 0, "").out
    }

    /// [`Self::ends`] for `milena apply` with this file.
    #[track_caller]
    fn apply(&self, file: &str, options: &str, code: i32, words: &str) -> Told {
        self.save("c.yaml", file);
        self.ends(&format!("apply c.yaml {options}"), code, words)
    }

    /// Checks that an export of this site reproduces it at an empty one, and changes nothing at either afterwards.
    #[track_caller]
    fn reproduce_at(&self, empty: &Self) -> String {
        let export = self.done("export");
        empty.apply(&export, "--dry-run", 9, "error[drift]");
        empty.apply(&export, "", 0, "applied ");
        assert_eq!(empty.done("export"), export);
        for site in [self, empty] {
            assert_eq!(site.apply(&export, "--prune", 0, "no changes").out, "");
            site.apply(&export, "--prune --dry-run", 0, "no changes");
        }
        export
    }
}

#[test]
fn the_packaged_json_schema_is_that_of_the_parser() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../packaging/cluster.schema.json");
    let printed = run(milena().args(["export", "--json-schema"])).out;
    let is_current = std::fs::read_to_string(path).expect("it is packaged") == printed;
    assert!(is_current, "run: milena export --json-schema > packaging/cluster.schema.json");
}
