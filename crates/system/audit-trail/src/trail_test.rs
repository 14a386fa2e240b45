//! The trail with a real file, and a topic that fails.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use audit::{Counters, Destination, Entry, Event, Kind, Kinds, SettingError, Settings};
use io::{Blocking, BoxFuture, Clock, Entropy};

use crate::{Setup, TrailDriver, Writer};

const INTERVAL: Duration = Duration::from_secs(10);

/// Fails so many times.
struct Failing(u32);

impl Writer for Failing {
    fn write<'a>(&'a mut self, _: &'a [String]) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(async {
            self.0.checked_sub(1).map_or(Ok(()), |left| {
                self.0 = left;
                Err("no leader".to_owned())
            })
        })
    }
}

fn start(file: &Path, data_directories: &[PathBuf]) -> Result<TrailDriver, SettingError> {
    let (kinds, entropy) = (Kinds::parse("all").unwrap(), &Entropy::from_seed(1));
    let settings = Settings { kinds, topic: Some("t".into()), file: Some(file.into()), interval: INTERVAL };
    let (clock, blocking) = (Clock::simulated(0), Blocking::Inline);
    TrailDriver::start(&settings, Setup { node: None, data_directories, clock, entropy, blocking })
}

fn counts(file: &Path) -> Vec<u64> {
    let text = fs::read_to_string(file).unwrap();
    text.lines().map(|line| Entry::parse(line.as_bytes()).map_or(0, |entry| entry.stamp.count)).collect()
}

#[tokio::test(start_paused = true)]
async fn a_stop_writes_the_sums_after_a_torn_line_whatever_the_topic_does() {
    for (failures, written, waiting) in [(3, 5, 0), (u32::MAX, 0, 5)] {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, "{\"ti").unwrap();
        let mut driver = start(file.path(), &[]).unwrap();
        driver.connect_topic(Box::new(Failing(failures)));
        let trail = driver.trail().clone();
        (0..5).for_each(|_| trail.record(Event::new(Kind::Produce, false)));
        driver.stop(INTERVAL).await;
        assert_eq!(counts(file.path()), [0, 1, 1, 4, 1]);
        assert_eq!(trail.counters(Destination::Topic), Some(Counters { written, waiting, missing: 0 }));
    }
}

#[tokio::test(start_paused = true)]
async fn an_access_is_noted_once_in_each_interval_also_after_a_rotation() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("audit");
    let driver = start(&file, &[]).unwrap();
    for lines in [2, 1] {
        driver.trail().note(Kind::Produce, "alice", &Event::default);
        driver.trail().note(Kind::Produce, "alice", &|| panic!("a repeat builds no event"));
        tokio::time::sleep(2 * INTERVAL).await;
        assert_eq!(counts(&file).len(), lines);
        assert_eq!(file.metadata().unwrap().permissions().mode() & 0o077, 0);
        fs::rename(&file, folder.path().join("audit.1")).unwrap();
    }
}

#[tokio::test]
async fn a_file_in_a_data_directory_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("audit");
    assert!(
        start(&file, &[folder.path().into()]).is_err_and(|error| error.reason.contains("data directory"))
    );
    assert!(!file.exists());
}
