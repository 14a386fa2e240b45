//! Reading past damage, and the conversion of old formats.

use std::fs;
use std::io::Read;
use std::os::unix::fs::FileExt;

use bytes::Bytes;
use record::{AnyBatch, BatchBuilder, BatchOptions, Batches, Limits};
use replication::LeaderEpochs;
use types::{LeaderEpoch, Offset};

use super::fixture::*;
use crate::{IntactBatches, IntactRead, Log, TailBuilder};

const SEGMENT: &str = "00000000000000000000.log";

/// All intact batches, and the start and the end of each damage.
fn copy(log: &Log, bytes_max: usize) -> (Vec<u8>, Vec<(i64, i64)>) {
    let mut content = Vec::new();
    let mut lost = Vec::new();
    let mut from = Offset(0);
    while from < log.log_end_offset() {
        let end = match log.read_intact(from..log.log_end_offset(), bytes_max).expect("read") {
            IntactRead::Batches(batches) => {
                content.extend_from_slice(&batches.content);
                batches.offsets.end
            }
            IntactRead::DamagedUntil(end) => {
                lost.push((from.0, end.0));
                end
            }
            IntactRead::Elsewhere => panic!("the log is local"),
        };
        assert!(end > from);
        from = end;
    }
    (content, lost)
}

fn overwrite(place: &Place, position: usize, bytes: &[u8]) {
    let file = fs::File::options().write(true).open(place.file(SEGMENT)).expect("opened");
    file.write_all_at(bytes, position as u64).expect("written");
}

fn at(offset: i64) -> BatchOptions {
    BatchOptions { base_offset: Offset(offset), partition_leader_epoch: LeaderEpoch(0), ..Default::default() }
}

fn log_of(place: &Place, batches: &[Bytes]) -> Log {
    let log = place.open();
    for batch in batches {
        log.append_as_follower(batch.clone(), LeaderEpoch(0), NOW_MS).expect("appended");
    }
    log
}

#[test]
fn any_flipped_bit_costs_at_most_its_batch() {
    for (count, index_interval_bytes, bytes_max) in [(1, 4096, 4096), (2, 1, 1), (3, 100, 200)] {
        let mut place = real();
        place.configure(|it| it.index_interval_bytes = index_interval_bytes);
        let batches = [0, 1, 2, 3, 4].map(|number| records(at(number * count), NOW_MS, count, 1));
        let log = log_of(&place, &batches);
        let size = batches[0].len();
        for (position, byte) in batches.concat().into_iter().enumerate() {
            let number = position / size;
            let mut kept = batches.to_vec();
            let mut lost = Vec::new();
            let is_in_epoch = (12..16).contains(&(position % size));
            if !is_in_epoch {
                kept.remove(number);
                lost.push((number as i64 * count, (number as i64 + 1) * count));
            }
            let expected = (kept.concat(), lost);
            for bit in 0..8 {
                overwrite(&place, position, &[byte ^ (1 << bit)]);
                assert_eq!(copy(&log, bytes_max), expected, "{count} records, byte {position}, bit {bit}");
            }
            overwrite(&place, position, &[byte]);
        }
    }
}

#[test]
fn gaps_are_no_damage_but_zeros_are() {
    let place = real();
    let batches = [3, 10, 20, 30, 40].map(|offset| records(at(offset), NOW_MS, 2, 5000));
    let log = log_of(&place, &batches);
    assert_eq!(copy(&log, 25_000), (batches.concat(), vec![]));
    overwrite(&place, 2 * batches[0].len() - 100, &[0; 4096]);
    assert_eq!(copy(&log, 25_000), ([&batches[..1], &batches[3..]].concat().concat(), vec![(5, 30)]));
}

#[test]
fn a_batch_in_the_value_of_a_damaged_one_is_not_taken() {
    let place = real();
    let mut outer = BatchBuilder::new(at(0)).expect("no codec");
    outer.append(NOW_MS, None, Some(&records(at(0), NOW_MS, 1, 9)), &[]).expect("appended");
    let batches = [outer.build().expect("built").expect("not empty"), records(at(1), NOW_MS, 1, 1)];
    let log = log_of(&place, &batches);
    overwrite(&place, 0, &[0; 20]);
    assert_eq!(copy(&log, 4096), (batches[1].to_vec(), vec![(0, 1)]));
}

type Listed = (Offset, i64, [Option<Vec<u8>>; 2]);

fn listed(content: Bytes) -> Vec<Listed> {
    let mut all = Vec::new();
    for batch in Batches::new(content).map(|it| it.expect("a batch")) {
        let mut records = batch.records(Limits::default()).expect("readable");
        while let Some(it) = records.next().expect("readable") {
            all.push((it.offset, it.timestamp, [it.key, it.value].map(|it| it.map(<[u8]>::to_vec))));
        }
    }
    all
}

#[test]
fn kafkas_old_formats_keep_their_records_and_get_an_epoch_in_a_restore() {
    let golden = include_bytes!("../../../../model/record/testdata/batches.txt.gz");
    let mut text = String::new();
    flate2::read::GzDecoder::new(&golden[..]).read_to_string(&mut text).expect("unpacked");
    let cases: Vec<_> = text.split("name magic").filter(|it| it.starts_with(['0', '1'])).collect();
    assert_eq!(cases.len(), 28);
    for case in cases {
        let hex = case.lines().find_map(|it| it.strip_prefix("bytes ")).expect("its bytes");
        let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).expect("hexadecimal");
        let old: Bytes = (0..hex.len()).step_by(2).map(byte).collect();
        let new =
            IntactBatches::of(&old, Offset(0)..Offset(i64::MAX), &LeaderEpochs::default()).expect("intact");
        let mut restored = TailBuilder::new(new.offsets.start, LeaderEpochs::default(), Vec::new());
        for batch in Batches::new(new.content) {
            let Ok(AnyBatch::Batch(batch)) = batch else { panic!("not in format 2") };
            assert!(restored.add(batch.header(), batch.body()));
        }
        let segment = restored.take(NOW_MS).expect("not empty");
        assert_eq!(segment.epochs, [(LeaderEpoch(0), new.offsets.start)]);
        assert!(listed(segment.batches) == listed(old), "{:?}", case.lines().next());
    }
}
