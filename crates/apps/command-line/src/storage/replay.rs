//! `milena storage replay`.

use std::path::{Path, PathBuf};

use io::Disk;
use storage::log_dirs::DataDirectory;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::DirectoriesArguments;
use super::directory::FoundDirectory;
use super::info::problems;

/// A directory with a fault does not hold up the others.
pub(crate) fn replay(arguments: &DirectoriesArguments) -> Result<(), Failure> {
    let (items, outcome) = replay_all(&arguments.paths()?);
    Report::many(items, View::Sentences("{name}: {outcome}")).print(&arguments.output.output)?;
    outcome
}

/// An item for each directory that has no journal any more, and all faults.
pub(super) fn replay_all(paths: &[PathBuf]) -> (Vec<Value>, Result<(), Failure>) {
    let (mut items, mut faults) = (Vec::new(), Vec::new());
    for path in paths {
        match problems(&[FoundDirectory::look(path)]).pop() {
            Some(problem) => faults.push(problem),
            None => items.extend(replay_in(path, &mut faults)),
        }
    }
    (items, Failure::of_all(faults.iter().map(|fault| Failure::runtime("data-directory", fault))))
}

fn replay_in(path: &Path, faults: &mut Vec<String>) -> Option<Value> {
    let replayed = DataDirectory::lock(Disk::Real, path).and_then(|mut directory| {
        let had_journal = directory.meta().is_some_and(|meta| meta.journal.is_some());
        let replayed = directory.replay_journal()?;
        directory.checkpoint_absent(&replayed.absent)?;
        Ok((had_journal, replayed))
    });
    let (had_journal, replayed) = replayed.map_err(|error| faults.push(error.to_string())).ok()?;
    let doubt = |doubt| {
        format!(
            "{doubt}: this replica may be missing acknowledged records, and has to copy them from another one"
        )
    };
    faults.extend(replayed.doubts.iter().map(doubt));
    if !replayed.refused.is_empty() {
        faults.extend(replayed.refused.values().cloned());
        return None;
    }
    if let Some(error) = &replayed.guard_error {
        faults.push(format!("{error}: the logs are intact, but other programs still reject the directory"));
        return None;
    }
    let mut outcome = match had_journal {
        true => format!(
            "{} is replayed and removed; segments checked: {}, bytes restored: {}",
            if replayed.doubts.is_empty() { "the journal" } else { "the intact part of the journal" },
            replayed.segments,
            replayed.restored_bytes
        ),
        false => "it has no journal".to_owned(),
    };
    if !replayed.absent.is_empty() {
        let names = Vec::from_iter(replayed.absent.keys().map(String::as_str)).join(", ");
        outcome +=
            &format!("; gone, and copied from other replicas unless their topics are deleted: {names}");
    }
    Some(Value::object([
        ("name", path.display().to_string().into()),
        ("outcome", outcome.into()),
        ("segments", replayed.segments.into()),
        ("restored_bytes", Value::bytes(replayed.restored_bytes)),
    ]))
}
