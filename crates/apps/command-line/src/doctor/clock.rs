//! A check of this machine's clock: it is compared with the files of a node.

use std::fs::{self, DirEntry};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use operations::checks::{CLOCK_SLACK, Finding, State};
use quorum::METADATA_LOG_DIRECTORY;

/// Times of files are rounded by the file system.
const FILE_SLACK: Duration = Duration::from_secs(2);

/// Something that a node wrote.
#[derive(Debug, PartialEq)]
struct Written {
    what: String,
    at: SystemTime,
    /// How far it may be ahead of a correct clock.
    slack: Duration,
}

/// Whether the clock was set back after a node has written into its `directories`.
pub(super) fn check_files(directories: &[PathBuf]) -> Finding {
    let written = |directory: &PathBuf| [newest_file(directory), newest_record(directory)];
    let newest: Vec<Written> = directories.iter().flat_map(written).flatten().collect();
    let now_ms = u64::try_from(io::Clock::System.now_ms()).unwrap_or(0);
    against_files(SystemTime::UNIX_EPOCH + Duration::from_millis(now_ms), &newest)
}

fn against_files(now: SystemTime, newest: &[Written]) -> Finding {
    if newest.is_empty() {
        return Finding::new("clock", State::Skipped, "there are no files of a node to compare it with");
    }
    let ahead = |written: &Written| written.at.duration_since(now).ok().filter(|by| *by > written.slack);
    let from_the_future = newest.iter().filter_map(|written| Some((ahead(written)?, &written.what)));
    match from_the_future.max() {
        Some((ahead, what)) => Finding::new(
            "clock",
            State::Warning,
            "the clock was set back: retention and timestamps depend on it",
        )
        .seen([format!("{what} was written {} s in the future", ahead.as_secs())])
        .help("timedatectl status"),
        None => Finding::new("clock", State::Fine, "no file of the node is from the future"),
    }
}

/// The file of a data directory or of its logs that was written last.
fn newest_file(directory: &Path) -> Option<Written> {
    let files = entries(directory).flat_map(|entry| match entry.path() {
        path if path.is_dir() => entries(&path).collect::<Vec<_>>(),
        _ => vec![entry],
    });
    let written = |file: DirEntry| Some((file.path(), file.metadata().ok()?.modified().ok()?));
    let (path, at) = files.filter_map(written).max_by_key(|(_, at)| *at)?;
    Some(Written { what: path.display().to_string(), at, slack: FILE_SLACK })
}

/// The last record in the time indexes of the metadata log. Its time is that of the active controller, which may be another node.
/// Unlike the times of files, it does not change when the files are copied.
fn newest_record(directory: &Path) -> Option<Written> {
    let log = directory.join(METADATA_LOG_DIRECTORY);
    let indexes =
        entries(&log).map(|entry| entry.path()).filter(|path| path.extension() == Some("timeindex".as_ref()));
    // Each entry is a time and an offset; the rest of the file is zeros.
    let times = |index: Vec<u8>| {
        let (entries, _) = index.as_chunks::<12>();
        let time = |entry: &[u8; 12]| entry.first_chunk().map(|time| u64::from_be_bytes(*time));
        entries.iter().filter_map(time).max()
    };
    let newest_ms = indexes.filter_map(|path| times(fs::read(path).ok()?)).max()?;
    let at = SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(newest_ms))?;
    Some(Written { what: format!("the last record in {}", log.display()), at, slack: CLOCK_SLACK })
}

fn entries(directory: &Path) -> impl Iterator<Item = DirEntry> + use<> {
    fs::read_dir(directory).into_iter().flatten().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_that_went_back_shows_in_the_files() {
        let now = SystemTime::UNIX_EPOCH + Duration::from_secs(1000);
        let against = |at: u64| {
            let at = SystemTime::UNIX_EPOCH + Duration::from_secs(at);
            against_files(now, &[Written { what: "/d/t-0/0.log".to_owned(), at, slack: FILE_SLACK }])
        };
        assert_eq!(against(900).state, State::Fine);
        assert_eq!(against(1001).state, State::Fine);
        assert_eq!(against_files(now, &[]).state, State::Skipped);
        let found = against(1060);
        assert_eq!(
            (found.state, &found.evidence[0][..]),
            (State::Warning, "/d/t-0/0.log was written 60 s in the future")
        );
    }

    #[test]
    fn the_last_record_counts_where_files_were_copied() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let log = directory.path().join(METADATA_LOG_DIRECTORY);
        assert_eq!(newest_record(directory.path()), None);
        fs::create_dir(&log).expect("made");
        // As Kafka leaves it when it is killed: two entries, and room for more.
        let entry = |ms: u64| [&ms.to_be_bytes()[..], &[0, 0, 0, 9]].concat();
        let index = [entry(4_000), entry(5_000), vec![0; 24]].concat();
        fs::write(log.join("00000000000000000000.timeindex"), index).expect("written");
        let newest = newest_record(directory.path()).expect("there is one");
        let Written { what, at, .. } = &newest;
        assert_eq!(*at, SystemTime::UNIX_EPOCH + Duration::from_secs(5));
        assert!(what.starts_with("the last record in /") && what.ends_with(METADATA_LOG_DIRECTORY), "{what}");
        // Another node may have written it, whose clock is a little ahead.
        let ahead = |by| against_files(*at - Duration::from_secs(by), std::slice::from_ref(&newest)).state;
        assert_eq!([4, 6].map(ahead), [State::Fine, State::Warning]);
    }
}
