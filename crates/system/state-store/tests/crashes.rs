//! A writer is killed.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use state_store::Database;
use topology::runtime::{Keyspace, MemoryKeyspace, Write};

use crate::{LARGE, MEMORY_BYTES, all, batch, task};

/// With this variable, the test is the writer in that folder.
const FOLDER: &str = "STATE_STORE_WRITER_FOLDER";

#[test]
fn a_kill_leaves_whole_batches_without_gaps() {
    if let Some(folder) = std::env::var_os(FOLDER) {
        return write_until_killed(folder.as_ref());
    }
    let folder = tempfile::tempdir().unwrap();
    for batches in 1..9 {
        let mut writer = Command::new(std::env::current_exe().unwrap())
            .args(["a_kill_leaves_whole_batches", "--nocapture"])
            .env(FOLDER, folder.path())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(writer.stdout.as_mut().unwrap()).lines();
        let reported = lines.filter_map(|line| line.unwrap().parse::<u32>().ok()).nth(batches);
        let second = Database::open(folder.path(), MEMORY_BYTES);
        writer.kill().unwrap();
        writer.wait().unwrap();
        assert!(second.err().unwrap().to_string().contains("in use by another instance"));

        let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
        assert!(latest(&*keyspace) >= reported.unwrap());
        let model = MemoryKeyspace::default();
        (1..=latest(&*keyspace)).for_each(|number| model.write(numbered(number)).unwrap());
        assert_eq!(all(&*keyspace).unwrap(), all(&model).unwrap());
    }
}

fn write_until_killed(folder: &Path) {
    let keyspace = Database::open(folder, MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
    for number in latest(&*keyspace) + 1..u32::MAX {
        keyspace.write(numbered(number)).unwrap();
        println!("{number}");
    }
}

/// Each batch has a key of its own, and each third is a bulk load.
fn numbered(number: u32) -> Vec<Write> {
    let mut rows = batch(if number.is_multiple_of(3) { LARGE } else { 100 }, number);
    rows.push(((LARGE + number).to_be_bytes().into(), Some(vec![])));
    rows
}

fn latest(keyspace: &dyn Keyspace) -> u32 {
    let mut value = Vec::new();
    keyspace.get(&[0; 4], &mut value).unwrap();
    value.try_into().map_or(0, u32::from_be_bytes)
}
