//! What a backup outlasts: lost disks and objects, copies of a node, and mistakes of operators. The store is a directory.

mod archive;
mod batches;
mod checks;
mod contents;
mod lost_logs;
mod owners;
mod repairs;

use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::node::Node;
use super::restore::{extents, node_command, report};
use super::tiers::{wait_until, words};

const ARCHIVE_ALL: &str = "milena.backup.topics=*";
const BACKUP: &str = "backup --require-all";
const FEATURES: &str = "feature set milena.tiering=1 milena.diskless=1";
const LOCAL: &str = "topic create t -p 1";
const TIERED: &str = "topic create t -p 1 -c remote.storage.enable=true";
const DISKLESS: &str = "topic create t -p 1 -c remote.storage.enable=true -c milena.diskless.enable=true";

/// The bucket, and the directories of the nodes.
struct Site(tempfile::TempDir);

impl Site {
    fn new() -> Self {
        Self(tempfile::tempdir().expect("a temporary directory"))
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    /// A node whose store is the bucket.
    fn start(&self, name: &str, settings: &[&str]) -> Node {
        let quick = [
            "remote.log.manager.task.interval.ms=100",
            "remote.log.manager.task.retry.backoff.max.ms=500",
            "log.retention.check.interval.ms=100",
            "log.initial.task.delay.ms=0",
            "milena.http.listener=127.0.0.1:0",
        ];
        Node::start_by(&mut node_command(self.0.path(), name, "bucket", &[&quick, settings].concat()))
    }

    /// A node with another store. It copies from the bucket, and need not wait for an answer of the source.
    fn standby(&self) -> Node {
        Node::start_by(&mut node_command(self.0.path(), "standby", "other", &[]))
    }

    /// The command that restores from the bucket.
    fn restore(&self, options: &str) -> String {
        format!("restore --from file://{} {options}", self.path("bucket").display()).trim_end().to_owned()
    }

    /// The objects whose keys begin with `prefix`, in their order.
    fn objects(&self, prefix: &str) -> Vec<PathBuf> {
        let bucket = self.path("bucket");
        let mut objects = files(&bucket);
        objects
            .retain(|it| it.strip_prefix(&bucket).is_ok_and(|key| key.to_string_lossy().starts_with(prefix)));
        objects.sort();
        objects
    }

    /// The objects with the batches of the segments of `t`.
    fn segments(&self) -> Vec<PathBuf> {
        self.objects("t-").into_iter().filter(|it| it.extension().is_some_and(|it| it == "log")).collect()
    }

    fn packs(&self) -> Vec<PathBuf> {
        self.objects("milena/archive/")
    }

    /// Waits until a restore would have `t`, the only topic, up to `end`.
    fn await_saved(&self, node: &Node, end: u32) {
        let dry_run = self.restore("--dry-run");
        wait_until("the records are saved", &|| extents(node, &dry_run)[0][2] == end);
    }
}

/// All files below a directory, which a node may be changing.
fn files(directory: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten().map(|it| it.path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

fn all_done(node: &Node, lines: &[&str]) {
    for line in lines {
        node.done(&words(line));
    }
}

fn lines(numbers: Range<u32>) -> String {
    numbers.map(|number| number.to_string() + "\n").collect()
}

/// Writes a record for each number. `target` is the topic, and further options.
fn put(node: &Node, target: &str, numbers: Range<u32>) {
    let told =
        node.ask_with_input(&words(&format!("produce {target} --timeout 2m")), lines(numbers).as_bytes());
    assert_eq!(told.code, Some(0), "{told:?}");
}

fn read(node: &Node, topic: &str) -> String {
    node.done(&words(&format!("consume {topic} --exit-at-end --timeout 2m")))
}

/// Waits until `doctor` fails because of a fault.
fn await_fault(node: &Node) {
    wait_until("doctor reports the fault", &|| {
        let told = node.ask(&["doctor"]);
        told.code != Some(0) && told.out.contains("a failure stops the backup")
    });
}
