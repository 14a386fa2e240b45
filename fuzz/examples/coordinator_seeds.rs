//! Fills `corpus/coordinator_records` and `corpus/transaction_records` from what Apache Kafka wrote:
//! `crates/logic/group-coordinator/testdata`, with commits, and `crates/logic/transaction-coordinator/testdata`.
//! The shards themselves write the seeds for share groups and streams groups, there and in `corpus/share_records`.

use std::fs;
use std::path::Path;

use coordinator::{Ask, Now, Shard, Token};
use fuzz::logs::encode;
use fuzz::shards::{NOW, group_shard, of_partition, share_group_life, share_shard, streams_group_life};
use share_coordinator::{DeleteState, InitializeState, ShareRequest, ShareState, StateBatch, WriteState};
use types::Offset;

/// A commit of the group `g`, and one under the key of older logs.
const COMMITS: [(&str, &str); 2] = [
    ("00010001670001740000 0003", "0003000000000000002a0000000700000000018bcfe56800"),
    ("0000000167000174 00000003", "0000000000000000002a00000000018bcfe56800"),
];

fn main() -> std::io::Result<()> {
    groups()?;
    let lives = share_group_life("queue").into_iter().chain(streams_group_life("app"));
    written("coordinator_records", group_shard(), lives)?;
    written("share_records", share_shard(), share_partition_life())?;
    transactions()
}

/// A file with the log after each request.
fn written<S: Shard>(
    target: &str,
    mut shard: S,
    requests: impl IntoIterator<Item = S::Request>,
) -> std::io::Result<()> {
    let (folder, mut log) = (Path::new("corpus").join(target), Vec::new());
    fs::create_dir_all(&folder)?;
    requests.into_iter().enumerate().try_for_each(|(number, request)| {
        // The delays of assignments pass.
        let uptime_ms = 5_000 * number as i64;
        for record in
            shard.handle(Token(1), request, Now { clock_ms: NOW.clock_ms + uptime_ms, uptime_ms }).records
        {
            log.extend(encode(0, &record.key, record.value.as_deref()).expect("a short record"));
        }
        fs::write(folder.join(format!("written-{number}")), &log)
    })
}

/// Snapshots, updates with every state, and a tombstone.
fn share_partition_life() -> impl Iterator<Item = ShareRequest> {
    let updates = (0..=StateBatch::ARCHIVED).map(|delivery_state| {
        let first_offset = 10 * i64::from(delivery_state);
        let batch =
            StateBatch { first_offset, last_offset: first_offset + 5, delivery_state, delivery_count: 3 };
        of_partition(WriteState(ShareState { batches: vec![batch], ..ShareState::NONE })).request()
    });
    let initialize = of_partition(InitializeState { state_epoch: 0, start_offset: Offset(2) }).request();
    [initialize].into_iter().chain(updates).chain([of_partition(DeleteState).request()])
}

/// A file for each record, and one with all of them.
fn transactions() -> std::io::Result<()> {
    let folder = Path::new("corpus/transaction_records");
    fs::create_dir_all(folder)?;
    let text =
        fs::read_to_string("../crates/logic/transaction-coordinator/testdata/transaction-records.tsv")?;
    let mut log = vec![1];
    for (number, line) in text.lines().enumerate() {
        let mut columns = line.split('\t').skip(1);
        let mut column = || columns.next().expect("a key and a value");
        let key = fuzz::hex(column()).expect("hexadecimal digits");
        let value = fuzz::hex(column()).unwrap_or_default();
        // One transactional id is too long for this form.
        let Some(record) = encode(0, &key, (!value.is_empty()).then_some(&value)) else { continue };
        fs::write(folder.join(format!("{number}")), [&[number as u8 & 3], &record[..]].concat())?;
        log.extend(record);
    }
    fs::write(folder.join("all"), log)
}

fn groups() -> std::io::Result<()> {
    let folder = Path::new("corpus/coordinator_records");
    fs::create_dir_all(folder)?;
    let text = fs::read_to_string("../crates/logic/group-coordinator/testdata/group-metadata.hex")?;
    let consumer = fs::read_to_string("../crates/logic/group-coordinator/testdata/consumer-records.hex")?;
    let lines = text.lines().chain(consumer.lines()).filter_map(|line| line.split_once(' ')).chain(COMMITS);
    let mut log = Vec::new();
    for (number, (key, value)) in lines.enumerate() {
        let key = fuzz::hex(&key.replace(' ', "")).expect("hexadecimal digits");
        let value = (value != "-").then(|| fuzz::hex(value).expect("hexadecimal digits"));
        let record = encode((number as u8 & 3) << 1, &key, value.as_deref()).expect("a short record");
        fs::write(folder.join(format!("{number}")), &record)?;
        log.extend(record);
    }
    fs::write(folder.join("all"), log)
}
