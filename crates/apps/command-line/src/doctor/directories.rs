//! Checks of a node's data directories: the node that they belong to, their owner, and their free space.

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use operations::checks::{Finding, State};
use rustix::fs::{Access, access};
use rustix::io::Errno;
use terminal::output::words;

use crate::storage::directory::{DirectoryState, FoundDirectory};
use crate::storage::info::problems;

/// With less free space, a node may fail soon: this is room for a few segments.
const FREE_NEEDED: u64 = 1 << 30;

/// Belongs to the file system, not to the node.
const LOST_AND_FOUND: &str = "lost+found";

/// Checks the directories that this user may read. A service has a user of its own, so it is normal that others may not.
pub(super) fn check(found: &[FoundDirectory]) -> Vec<Finding> {
    let (private, readable): (Vec<_>, Vec<_>) =
        found.iter().cloned().partition(|directory| is_private(&directory.path));
    let mut findings: Vec<Finding> = private.iter().map(|directory| not_checked(&directory.path)).collect();
    if !readable.is_empty() {
        findings.extend(belongs(&readable));
    }
    let is_formatted = |directory: &&FoundDirectory| matches!(directory.state, DirectoryState::Formatted(_));
    findings.extend(readable.iter().filter(is_formatted).map(ownership));
    findings.extend(readable.iter().filter_map(journal));
    findings.extend(readable.iter().filter_map(space));
    findings.extend(readable.iter().filter_map(leftovers));
    findings
}

/// Whether another user owns the directory, and this one may not read it.
fn is_private(path: &Path) -> bool {
    matches!(access(path, Access::READ_OK | Access::EXEC_OK), Err(Errno::ACCESS))
}

fn not_checked(path: &Path) -> Finding {
    let owner = std::fs::metadata(path).map_or_else(|_| "another user".to_owned(), |it| user(it.uid()));
    let text = format!("{} was not checked: it belongs to {owner}", path.display());
    Finding::new("directories", State::Warning, text).help("run the same command with sudo")
}

fn belongs(found: &[FoundDirectory]) -> Vec<Finding> {
    let problems = problems(found);
    let owner = found.iter().find_map(|directory| match &directory.state {
        DirectoryState::Formatted(meta) => {
            Some(format!("node {} of cluster {}", meta.node_id, meta.cluster_id))
        }
        _ => None,
    });
    match owner {
        Some(owner) if problems.is_empty() => {
            vec![Finding::new("directories", State::Fine, format!("all belong to {owner}"))]
        }
        None if found.iter().all(is_new) => {
            vec![Finding::new("directories", State::Fine, "all are new: the first start formats them")]
        }
        _ => {
            let paths: Vec<String> =
                found.iter().map(|directory| directory.path.display().to_string()).collect();
            let help = format!("milena storage info -o wide {}", paths.join(" "));
            let finding = |problem| Finding::new("directories", State::Problem, problem).help(help.clone());
            problems.into_iter().map(finding).collect()
        }
    }
}

/// A node removes the files of a journal only after it has removed their id from `meta.properties`.
fn journal(directory: &FoundDirectory) -> Option<Finding> {
    let DirectoryState::Formatted(meta) = &directory.state else { return None };
    if meta.journal.is_none() && directory.used_by.is_none() {
        let path = directory.path.clone();
        let journal = ::storage::unguarded_journal(&io::Disk::Real, &path).ok()??;
        let text = ::storage::log_dirs::DataDirectoryError::UnguardedJournal { path, journal }.to_string();
        return Some(
            Finding::new("journal", State::Problem, "a node does not start on this directory").seen([text]),
        );
    }
    let missing = ::storage::JOURNAL_FILES.iter().filter(|name| !directory.path.join(name).exists());
    let missing: Vec<String> = missing.map(|name| format!("{name} is missing")).collect();
    (meta.journal.is_some() && !missing.is_empty()).then(|| {
        let text = format!("{} has lost its journal, and may be missing acknowledged records", directory.path.display());
        let help = "put the files back if you have moved them; else the next start copies the records from other replicas";
        Finding::new("journal", State::Problem, text).seen(missing).help(help)
    })
}

fn is_new(directory: &FoundDirectory) -> bool {
    matches!(directory.state, DirectoryState::NotFormatted) && directory.content.is_empty()
}

/// Whether the user that owns the directory can write everything in it. A node usually runs as this user, and not as the one who
/// asks.
fn ownership(directory: &FoundDirectory) -> Finding {
    let path = directory.path.display();
    let problem = |text: String| Finding::new("ownership", State::Problem, text);
    let metadata = match std::fs::metadata(&directory.path) {
        Ok(metadata) => metadata,
        Err(error) => return problem(format!("{path} cannot be read: {error}")),
    };
    let (owner, mode) = (user(metadata.uid()), metadata.mode() & 0o7777);
    if mode & 0o700 != 0o700 {
        return problem(format!("{path} cannot be written by its owner, {owner}"))
            .seen([format!("its mode is {mode:o}")])
            .help(format!("chmod u+rwx {path}"));
    }
    if matches!(access(&directory.path, Access::WRITE_OK), Err(Errno::ROFS)) {
        return problem(format!("{path} is on a read-only file system"))
            .help(format!("findmnt --target {path}"));
    }
    // A node that runs has no difficulty with its files.
    let foreign =
        if directory.used_by.is_none() { foreign_entry(&directory.path, metadata.uid()) } else { None };
    match foreign {
        Some((name, other)) => Finding::new(
            "ownership",
            State::Warning,
            format!("{path} belongs to {owner}, but contains files of {other}"),
        )
        .seen([name])
        .help(format!(
            "if the node runs as {owner}, which cannot write them: sudo chown -R --reference={path} {path}"
        )),
        None => {
            Finding::new("ownership", State::Fine, format!("{path} belongs to {owner}, who can write it"))
        }
    }
}

/// The first entry of another user, with this user: a node that root has started once leaves such files.
fn foreign_entry(path: &Path, owner: u32) -> Option<(String, String)> {
    const ROOT: u32 = 0;
    let entries = std::fs::read_dir(path).ok()?.flatten();
    let mut foreign = entries.filter_map(|entry| {
        let (name, other) = (entry.file_name().to_string_lossy().into_owned(), entry.metadata().ok()?.uid());
        (owner != ROOT && other != owner && name != LOST_AND_FOUND).then(|| (name, user(other)))
    });
    foreign.next()
}

/// `user milena`, or `user 998` if `/etc/passwd` does not name it.
fn user(id: u32) -> String {
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let name = users.lines().find_map(|line| {
        let fields: Vec<&str> = line.split(':').collect();
        (fields.get(2)?.parse() == Ok(id)).then(|| fields[0].to_owned())
    });
    format!("user {}", name.unwrap_or_else(|| id.to_string()))
}

fn space(directory: &FoundDirectory) -> Option<Finding> {
    let (free, path) = (directory.free_bytes?, directory.path.display());
    let text = format!("{path} has {} of free space", words::bytes(free));
    if free >= FREE_NEEDED {
        return Some(Finding::new("space", State::Fine, text));
    }
    let state = if free < FREE_NEEDED / 16 { State::Problem } else { State::Warning };
    Some(
        Finding::new("space", state, text)
            .seen([format!("its files use {}", words::bytes(directory.content.bytes))])
            .help("a larger disk, or a lower retention.bytes of a large topic, which deletes its oldest records"),
    )
}

fn leftovers(directory: &FoundDirectory) -> Option<Finding> {
    let (count, path) = (directory.content.leftovers, directory.path.display());
    let logs = words::counted(count, "log");
    // A running node deletes these directories itself after a delay.
    (count > 0 && directory.used_by.is_none()).then(|| {
        Finding::new(
            "leftovers",
            State::Warning,
            format!("{path} contains {logs} that belong to no partition"),
        )
        .help(format!(
            "ls -d {path}/*-delete {path}/*-stray; a node deletes the first kind after its start, and \
                 milena storage recover --dry-run {path} shows whether the others can be restored"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::directory::Content;

    fn with_free(free: u64) -> FoundDirectory {
        let (state, content) = (DirectoryState::NotFormatted, Content { leftovers: 1, ..Content::default() });
        FoundDirectory {
            path: "/d".into(),
            state,
            used_by: None,
            was_closed_cleanly: None,
            content,
            free_bytes: Some(free),
        }
    }

    #[test]
    fn little_free_space_is_reported_before_the_disk_is_full() {
        for (free, state) in [(2 << 30, State::Fine), (1 << 29, State::Warning), (1 << 20, State::Problem)] {
            assert_eq!(space(&with_free(free)).expect("it is known").state, state, "{free} bytes");
        }
    }

    #[test]
    fn problems_of_a_directory_are_reported() {
        let found = [with_free(2 << 30)];
        let findings: Vec<String> = check(&found).iter().map(Finding::in_words).collect();
        assert!(findings[0].starts_with("problem  directories  /d is not formatted"), "{findings:?}");
        assert!(findings[2].starts_with("warning  leftovers    /d contains 1 log that"), "{findings:?}");
        assert!(findings[2].contains("milena storage recover --dry-run /d"), "{findings:?}");
    }

    #[test]
    fn a_new_and_empty_directory_is_fine() {
        let found = [FoundDirectory { content: Content::default(), ..with_free(2 << 30) }];
        let findings = check(&found);
        assert!(findings.iter().all(|finding| finding.state == State::Fine), "{findings:?}");
    }

    #[test]
    fn files_of_another_user_are_reported() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path();
        std::fs::write(path.join("meta.properties"), "").expect("written");
        std::fs::create_dir(path.join(LOST_AND_FOUND)).expect("created");
        let own = std::fs::metadata(path).expect("it exists").uid();
        assert_eq!(foreign_entry(path, own), None);
        let other = own + 1;
        assert_eq!(foreign_entry(path, other), Some(("meta.properties".to_owned(), user(own))));
        assert_eq!(user(0), "user root");
    }
}
