use std::collections::BTreeMap;

use io::Entropy;

use super::AcknowledgeType::{Accept, Reject, Release, Renew};
use super::*;

const LIMITS: Limits =
    Limits { deliveries_max: 5, locks_max: 40, lock_ms: 100, may_renew: true, has_dead_letters: false };

fn starting_at(start: i64, limits: &Limits) -> SharePartition {
    SharePartition::new(
        ShareState { start_offset: Offset(start), ..ShareState::NONE },
        LeaderEpoch(0),
        limits,
    )
}

fn request(member: &str, records_max: i64, is_exact: bool) -> AcquireRequest {
    AcquireRequest { member: member.into(), records_max, batch_records: records_max, is_exact }
}

/// Reads the log from the next offset on, and locks records.
fn fetch(
    partition: &mut SharePartition,
    log: &[LogBatch],
    request: &AcquireRequest,
    limits: &Limits,
    now_ms: i64,
) -> Vec<AcquiredRecords> {
    let Some(from) = partition.next_offset(limits) else { return Vec::new() };
    let first = log.partition_point(|batch| batch.offsets.end <= from.0);
    partition.acquire(from, &log[first..], request, limits, now_ms)
}

fn batches_of_ten() -> Vec<LogBatch> {
    (0..10)
        .map(|number| LogBatch { offsets: number * 10..number * 10 + 10, is_aborted: false, is_empty: false })
        .collect()
}

fn one(offsets: Range<i64>, kind: AcknowledgeType) -> Acknowledgement {
    Acknowledgement { offsets: offsets.start..=offsets.end - 1, kind }
}

fn acquired(offsets: Range<i64>, delivery_count: i16) -> Vec<AcquiredRecords> {
    vec![AcquiredRecords { offsets, delivery_count }]
}

#[test]
fn deliveries_wait_until_the_start_is_written() {
    let mut partition = starting_at(0, &LIMITS);
    let log = batches_of_ten();
    let all = request("a", 100, false);
    assert_eq!(fetch(&mut partition, &log, &all, &LIMITS, 0), acquired(0..40, 1));
    partition.acknowledge("a", &[one(0..20, Accept)], &LIMITS, 0).unwrap();
    assert_eq!(partition.next_offset(&LIMITS), None);
    let (change, ticket) = partition.next_write().unwrap();
    partition.written(change.start_offset, ticket);
    assert_eq!(fetch(&mut partition, &log, &all, &LIMITS, 0), acquired(40..60, 1));
}

#[test]
fn markers_are_delivered_only_after_records() {
    let records = |offsets, is_aborted| LogBatch { offsets, is_aborted, is_empty: false };
    let marker = |offsets| LogBatch { offsets, is_aborted: false, is_empty: true };
    let log = [marker(0..1), records(1..4, true), marker(4..5), records(5..8, false), marker(8..9)];
    let mut partition = starting_at(0, &LIMITS);
    let all = request("a", 100, false);
    assert!(fetch(&mut partition, &log[..3], &all, &LIMITS, 0).is_empty());
    assert_eq!(partition.next_offset(&LIMITS), Some(Offset(5)));
    assert_eq!(fetch(&mut partition, &log, &all, &LIMITS, 0), acquired(5..9, 1));
}

#[test]
fn a_refused_acknowledgement_changes_nothing() {
    let mut partition = starting_at(0, &LIMITS);
    let log = batches_of_ten();
    fetch(&mut partition, &log, &request("a", 10, false), &LIMITS, 0);
    fetch(&mut partition, &log, &request("b", 10, false), &LIMITS, 0);
    let mut refused =
        |second, limits| partition.acknowledge("a", &[one(0..5, Accept), second], limits, 0).unwrap_err();
    assert_eq!(refused(one(9..11, Accept), &LIMITS), AcknowledgeError::NotAcquired);
    assert_eq!(refused(one(20..21, Accept), &LIMITS), AcknowledgeError::NotDelivered);
    assert_eq!(
        refused(one(5..6, Renew), &Limits { may_renew: false, ..LIMITS }),
        AcknowledgeError::RenewalIsOff
    );
    assert!(partition.is_fully_written());
}

#[test]
fn a_renewed_lock_outlasts_the_others() {
    let mut partition = starting_at(0, &LIMITS);
    let log = batches_of_ten()[..1].to_vec();
    fetch(&mut partition, &log, &request("a", 10, false), &LIMITS, 0);
    partition.acknowledge("a", &[one(0..4, Renew)], &LIMITS, 60).unwrap();
    partition.expire(&LIMITS, 100);
    assert_eq!(partition.next_deadline_ms(), Some(160));
    assert_eq!(fetch(&mut partition, &log, &request("b", 10, false), &LIMITS, 100), acquired(4..10, 2));
}

#[test]
fn the_last_delivery_of_a_record_is_alone() {
    let mut partition = starting_at(0, &LIMITS);
    let log = batches_of_ten()[..1].to_vec();
    let mut deliveries = Vec::new();
    for _ in 0..6 {
        deliveries.extend(fetch(&mut partition, &log, &request("a", 10, false), &LIMITS, 0));
        partition.release("a", &LIMITS);
    }
    let sizes: Vec<_> = deliveries.iter().map(|it| (it.offsets.clone(), it.delivery_count)).collect();
    assert_eq!(sizes, [(0..10, 1), (0..10, 2), (0..10, 3), (0..5, 4), (0..1, 5), (1..2, 5)]);
}

/// A simulated queue: members, a log with gaps and empty batches, and a share coordinator. A change of leader loses unwritten changes.
struct World {
    dice: Entropy,
    limits: Limits,
    log: Vec<LogBatch>,
    log_start: i64,
    partition: SharePartition,
    durable: ShareState,
    now_ms: i64,
    /// For each locked record, the member that holds the lock, and the time at which the lock expires.
    locks: BTreeMap<i64, (&'static str, i64)>,
    /// Records that were accepted or rejected, with the ticket that their member waits for.
    pending: Vec<(i64, Ticket)>,
    /// Records whose acceptance or rejection was confirmed to the member.
    confirmed: Vec<i64>,
    /// Records that were accepted, rejected, or delivered for the last time.
    ended: Vec<i64>,
}

impl World {
    fn new(seed: u64) -> Self {
        let dice = Entropy::from_seed(seed);
        let mut log = Vec::new();
        let mut end = 0;
        for _ in 0..40 {
            let first = end + if dice.below(6) == 0 { dice.below(100) as i64 } else { 0 };
            end = first + 1 + dice.below(12) as i64;
            log.push(LogBatch {
                offsets: first..end,
                is_aborted: dice.below(6) == 0,
                is_empty: dice.below(4) == 0,
            });
        }
        let limits = Limits {
            deliveries_max: 2 + dice.below(9) as i16,
            has_dead_letters: dice.below(2) == 0,
            ..LIMITS
        };
        Self {
            dice,
            limits,
            log,
            log_start: 0,
            partition: starting_at(0, &limits),
            durable: ShareState { start_offset: Offset(0), ..ShareState::NONE },
            now_ms: 0,
            locks: BTreeMap::new(),
            pending: Vec::new(),
            confirmed: Vec::new(),
            ended: Vec::new(),
        }
    }

    fn step(&mut self) {
        let member = ["a", "b", "c"][self.dice.below(3) as usize];
        match self.dice.below(100) {
            0..35 => self.fetch(member),
            35..65 => self.acknowledge(member, &[Accept, Accept, Release, Release, Reject, Renew]),
            65..85 => self.write(),
            85..93 => self.pass(self.dice.below(80) as i64),
            93..96 => {
                self.partition.release(member, &self.limits);
                self.locks.retain(|_, (holder, _)| *holder != member);
            }
            96..99 => {
                self.partition = SharePartition::new(self.durable.clone(), LeaderEpoch(0), &self.limits);
                self.locks.clear();
                self.pending.clear();
            }
            _ => self.log_start = self.end().min(self.log_start + self.dice.below(30) as i64),
        }
    }

    fn fetch(&mut self, member: &'static str) {
        self.partition.skip(0..self.log_start);
        let request = request(member, 1 + self.dice.below(20) as i64, self.dice.below(2) == 0);
        let all = fetch(&mut self.partition, &self.log, &request, &self.limits, self.now_ms);
        let count: i64 = all.iter().map(|it| it.offsets.end - it.offsets.start).sum();
        assert!(!request.is_exact || count <= request.records_max, "the limit is exact");
        assert!(all.first().is_none_or(|it| self.has_record(it.offsets.start)), "a record comes first");
        for AcquiredRecords { offsets, delivery_count } in all {
            assert!(delivery_count <= self.limits.deliveries_max, "no record is delivered too often");
            for offset in offsets {
                let before = self.locks.insert(offset, (member, self.now_ms + self.limits.lock_ms));
                assert_eq!(before, None, "record {offset} has one holder");
                assert!(!self.confirmed.contains(&offset), "record {offset} does not return");
                assert!(self.batch_at(offset).is_some(), "offset {offset} may be delivered");
                self.ended.extend((delivery_count == self.limits.deliveries_max).then_some(offset));
            }
        }
    }

    fn acknowledge(&mut self, member: &str, kinds: &[AcknowledgeType]) {
        let held = self.locks.iter().filter(|(_, (holder, _))| *holder == member && self.dice.below(4) > 0);
        let kind = || kinds[self.dice.below(kinds.len() as u64) as usize];
        let all: Vec<_> = held.map(|(offset, _)| one(*offset..offset + 1, kind())).collect();
        self.partition
            .acknowledge(member, &all, &self.limits, self.now_ms)
            .expect("the holder may acknowledge");
        for Acknowledgement { offsets, kind } in all {
            let (holder, _) = self.locks.remove(offsets.start()).unwrap();
            if kind == Renew {
                self.locks.insert(*offsets.start(), (holder, self.now_ms + self.limits.lock_ms));
            } else if kind != Release {
                self.pending.push((*offsets.start(), self.partition.ticket()));
                self.ended.push(*offsets.start());
            }
        }
    }

    fn write(&mut self) {
        if let Some((change, ticket)) = self.partition.next_write() {
            let batches =
                combine(self.durable.batches.iter().chain(&change.batches).copied(), change.start_offset);
            self.partition.written(change.start_offset, ticket);
            self.durable = ShareState { batches, ..change };
            self.confirmed
                .extend(self.pending.extract_if(.., |(_, it)| *it <= ticket).map(|(offset, _)| offset));
        } else if let Some(letters) = self.partition.dead_letters() {
            self.partition.archive(letters.offsets);
        }
    }

    fn pass(&mut self, ms: i64) {
        self.now_ms += ms;
        self.partition.expire(&self.limits, self.now_ms);
        self.locks.retain(|_, (_, until_ms)| *until_ms > self.now_ms);
    }

    /// The batch of an offset that a member may get.
    fn batch_at(&self, offset: i64) -> Option<&LogBatch> {
        self.log.iter().find(|it| it.offsets.contains(&offset) && !it.is_aborted && offset >= self.log_start)
    }

    fn has_record(&self, offset: i64) -> bool {
        self.batch_at(offset).is_some_and(|batch| !batch.is_empty)
    }

    fn end(&self) -> i64 {
        self.log.last().unwrap().offsets.end
    }
}

#[test]
fn every_record_has_one_holder_and_one_end_whatever_happens() {
    testkit::seeds::each(60, |seed| {
        let mut world = World::new(seed);
        (0..400).for_each(|_| world.step());
        world.pass(LIMITS.lock_ms);
        for _ in 0..1_000 {
            world.fetch("a");
            world.acknowledge("a", &[Accept]);
            world.write();
        }
        assert_eq!(world.durable.lag(Offset(world.end())), Some(0), "nothing blocks the queue");
        let lost: Vec<_> = (0..world.end())
            .filter(|offset| world.has_record(*offset) && !world.ended.contains(offset))
            .collect();
        assert!(lost.is_empty(), "{lost:?} are neither accepted, rejected nor counted out");
    });
}
