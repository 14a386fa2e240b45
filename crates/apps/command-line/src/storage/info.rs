//! `milena storage info`.

use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, wide};

use super::DirectoriesArguments;
use super::directory::{DirectoryState, FoundDirectory};

const FACTS: &[Column] = &[column("cluster", "cluster_id"), column("node", "node_id")];

const DIRECTORIES: &[Column] = &[
    column("DIRECTORY", "name"),
    column("STATE", "state"),
    column("USED BY", "used_by"),
    column("LOGS", "logs"),
    column("SIZE", "bytes"),
    column("FREE", "free_bytes"),
    wide("CLOSED CLEANLY", "was_closed_cleanly"),
    wide("JOURNAL", "has_journal"),
    wide("LEFTOVERS", "leftovers"),
    wide("CLUSTER", "cluster_id"),
    wide("NODE", "node_id"),
    wide("ID", "directory_id"),
];

const PROBLEMS: &[Column] = &[column("PROBLEM", "problem")];

pub(crate) fn info(arguments: &DirectoriesArguments) -> Result<(), Failure> {
    let paths = arguments.paths()?;
    let found: Vec<FoundDirectory> = paths.iter().map(|path| FoundDirectory::look(path)).collect();
    let problems = problems(&found);
    let owner = found.iter().find_map(|directory| match &directory.state {
        DirectoryState::Formatted(meta) => Some(meta),
        _ => None,
    });
    let item = Value::object([
        ("name", owner.map(|meta| meta.node_id.to_string()).into()),
        ("cluster_id", owner.map(|meta| meta.cluster_id.as_str()).into()),
        ("node_id", owner.map(|meta| meta.node_id).into()),
        ("directories", Value::List(found.iter().map(item).collect())),
        (
            "problems",
            Value::List(
                problems
                    .iter()
                    .map(|problem| Value::object([("problem", problem.as_str().into())]))
                    .collect(),
            ),
        ),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("directories", DIRECTORIES), ("problems", PROBLEMS)] };
    Report::one(item, view).print(&arguments.output.output)?;
    Failure::of_all(problems.iter().map(|problem| Failure::runtime("storage", problem)))
}

fn item(found: &FoundDirectory) -> Value {
    let (state, meta) = match &found.state {
        DirectoryState::Missing => ("missing", None),
        DirectoryState::NotADirectory => ("not a directory", None),
        DirectoryState::NotFormatted => ("not formatted", None),
        DirectoryState::Formatted(meta) => ("formatted", Some(meta)),
        DirectoryState::Unreadable(_) => ("unreadable", None),
    };
    Value::object([
        ("name", found.path.display().to_string().into()),
        ("state", state.into()),
        ("cluster_id", meta.map(|meta| meta.cluster_id.as_str()).into()),
        ("node_id", meta.map(|meta| meta.node_id).into()),
        ("directory_id", meta.and_then(|meta| meta.directory_id).map(|id| id.to_string()).into()),
        ("used_by", found.used_by.as_deref().into()),
        ("was_closed_cleanly", found.was_closed_cleanly.into()),
        ("has_journal", meta.map(|meta| meta.journal.is_some()).into()),
        ("logs", found.content.logs.into()),
        ("leftovers", found.content.leftovers.into()),
        ("bytes", Value::bytes(found.content.bytes)),
        ("free_bytes", found.free_bytes.map(Value::bytes).into()),
    ])
}

/// The reasons why a node cannot start with these directories.
pub(crate) fn problems(found: &[FoundDirectory]) -> Vec<String> {
    let mut problems = Vec::new();
    let mut first: Option<&FoundDirectory> = None;
    for directory in found {
        let path = directory.path.display();
        let meta = match &directory.state {
            DirectoryState::Missing => {
                problems.push(format!("{path} does not exist"));
                continue;
            }
            DirectoryState::NotADirectory => {
                problems.push(format!("{path} is not a directory"));
                continue;
            }
            DirectoryState::NotFormatted => {
                problems.push(format!("{path} is not formatted"));
                continue;
            }
            DirectoryState::Unreadable(reason) => {
                problems.push(format!("{path}: {reason}"));
                continue;
            }
            DirectoryState::Formatted(meta) => meta,
        };
        let Some(first) = first.filter(|first| first.path != directory.path) else {
            first = Some(directory);
            continue;
        };
        let DirectoryState::Formatted(expected) = &first.state else { continue };
        let other = first.path.display();
        if meta.cluster_id != expected.cluster_id {
            let (found, expected) = (&meta.cluster_id, &expected.cluster_id);
            problems.push(format!("{path} belongs to cluster {found}, and {other} to cluster {expected}"));
        } else if meta.node_id != expected.node_id {
            let (found, expected) = (meta.node_id, expected.node_id);
            problems.push(format!("{path} belongs to node {found}, and {other} to node {expected}"));
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use storage::checkpoint::MetaProperties;
    use types::NodeId;

    use super::*;

    fn found(path: &str, state: DirectoryState) -> FoundDirectory {
        let (path, content) = (path.into(), super::super::directory::Content::default());
        FoundDirectory { path, state, used_by: None, was_closed_cleanly: None, content, free_bytes: None }
    }

    fn of(cluster: &str, node: i32) -> DirectoryState {
        DirectoryState::Formatted(MetaProperties::new(cluster.to_owned(), NodeId(node), None))
    }

    #[test]
    fn directories_have_to_belong_together() {
        let together = [found("/a", of("c", 1)), found("/b", of("c", 1))];
        assert_eq!(problems(&together), [""; 0]);
        let others = [
            found("/a", of("c", 1)),
            found("/b", of("d", 1)),
            found("/e", of("c", 2)),
            found("/f", DirectoryState::NotFormatted),
            found("/g", DirectoryState::Missing),
        ];
        let expected = [
            "/b belongs to cluster d, and /a to cluster c",
            "/e belongs to node 2, and /a to node 1",
            "/f is not formatted",
            "/g does not exist",
        ];
        assert_eq!(problems(&others), expected);
    }
}
