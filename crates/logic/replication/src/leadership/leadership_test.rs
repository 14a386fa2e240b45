//! Plays: a line that begins with `>` is an event, the lines under it are what comes of it.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use types::{BrokerEpoch, LeaderEpoch, NodeId, Offset};

use super::*;

/// Node 1 with its log, and what the metadata says of the others.
struct Stage {
    leadership: Leadership,
    log_start: i64,
    high_watermark: i64,
    log_end: i64,
    now: Duration,
    min_insync_replicas: usize,
    brokers: BTreeMap<i32, BrokerState>,
    /// What was proposed last, for answers that come late.
    sent: Option<IsrProposal>,
}

impl Stage {
    fn new() -> Self {
        let active = |id: i32| (id, BrokerState::Active(BrokerEpoch(id.into())));
        Self {
            leadership: Leadership::new(NodeId(1)),
            log_start: 0,
            high_watermark: 0,
            log_end: 0,
            now: Duration::from_secs(100),
            min_insync_replicas: 1,
            brokers: (1..=4).map(active).collect(),
            sent: None,
        }
    }

    fn log(&self) -> LeaderLog {
        LeaderLog {
            log_start: Offset(self.log_start),
            high_watermark: Offset(self.high_watermark),
            replicated_end: Offset(self.log_end),
            log_end: Offset(self.log_end),
        }
    }

    fn play(&mut self, line: &str) -> String {
        let mut words = line.split_whitespace();
        let verb = words.next().expect("an event");
        let arguments: BTreeMap<&str, &str> = words.map(|word| word.split_once('=').expect("k=v")).collect();
        let number = |name: &str| arguments[name].parse::<i64>().expect("a number");
        let nodes = |name: &str| arguments[name].split(',').map(|id| NodeId(id.parse().expect("a node")));
        let mut out = String::new();
        let before = self.leadership.proposal().cloned();
        let brokers = |id: NodeId| self.brokers.get(&id.0).copied().unwrap_or(BrokerState::Fenced);
        let conditions = Conditions {
            now: self.now,
            lag_max: Duration::from_secs(30),
            min_insync_replicas: self.min_insync_replicas,
            brokers: &brokers,
        };
        let log = self.log();
        match verb {
            "metadata" => {
                let change = LeadershipChange {
                    leader: NodeId(number("leader") as i32),
                    leader_epoch: LeaderEpoch(number("epoch") as i32),
                    partition_epoch: number("version") as i32,
                    replicas: nodes("replicas").collect(),
                    isr: nodes("isr").collect(),
                    adding: arguments.get("adding").map_or(0, |it| it.parse().expect("a number")),
                    has_departures: arguments.contains_key("departed"),
                };
                if !self.leadership.apply(change, log.log_end, self.now) {
                    out.push_str("ignored\n");
                }
            }
            "append" => self.log_end += number("records"),
            "delete" => self.log_start = number("below"),
            "wait" => self.now += Duration::from_secs(number("seconds") as u64),
            "fetch" => {
                let fetch = FollowerFetch {
                    follower: NodeId(number("by") as i32),
                    broker_epoch: arguments
                        .get("broker-epoch")
                        .map(|it| BrokerEpoch(it.parse().expect("one"))),
                    leader_epoch: self.leadership.leader_epoch(),
                    fetch_offset: Offset(number("at")),
                    log_start: Offset(arguments.get("from").map_or(0, |it| it.parse().expect("an offset"))),
                    leader_end: log.log_end,
                    gets_records: number("at") < self.log_end,
                };
                let broker = brokers(fetch.follower);
                if let Err(error) = self.leadership.follower_fetched(&fetch, broker, self.now, || log) {
                    writeln!(out, "{error}").expect("written");
                }
            }
            "tick" => drop(self.leadership.propose_shrink(&log, &conditions)),
            "min-isr" => self.min_insync_replicas = number("is") as usize,
            "fence" => drop(self.brokers.insert(number("node") as i32, BrokerState::Fenced)),
            "register" => {
                let state = BrokerState::Active(BrokerEpoch(number("broker-epoch")));
                self.brokers.insert(number("node") as i32, state);
            }
            "leave" => {
                let id = number("node") as i32;
                self.brokers.insert(id, BrokerState::ShuttingDown(BrokerEpoch(id.into())));
            }
            "altered" | "refused" | "outdated" => {
                let sent = self.sent.clone().expect("something was proposed");
                let answer = match verb {
                    "altered" => IsrAnswer::Altered {
                        leader_epoch: sent.leader_epoch,
                        partition_epoch: sent.partition_epoch + 1,
                        isr: sent.isr.iter().map(|member| member.id).collect(),
                    },
                    "refused" => IsrAnswer::Refused,
                    _ => IsrAnswer::Outdated,
                };
                if self.leadership.isr_answered(&sent, answer) {
                    writeln!(out, "in sync: {}", list(self.leadership.isr())).expect("written");
                }
            }
            "low-watermark" => {
                writeln!(out, "{}", self.leadership.low_watermark(log.log_start, brokers)).expect("written");
            }
            "successor" => match self.leadership.order_of_succession(brokers) {
                Some(replicas) => writeln!(out, "{}", list(&replicas)).expect("written"),
                None => out.push_str("nobody\n"),
            },
            "enough" => {
                let is_enough = self.leadership.has_enough_in_sync(self.min_insync_replicas);
                writeln!(out, "{is_enough}").expect("written");
            }
            other => panic!("no event is called {other}"),
        }
        self.look(before.as_ref(), &mut out);
        out
    }

    /// The outcome of the event: a proposal, a higher high watermark.
    fn look(&mut self, before: Option<&IsrProposal>, out: &mut String) {
        if let Some(proposal) = self.leadership.proposal().filter(|now| Some(*now) != before) {
            let ids: Vec<NodeId> = proposal.isr.iter().map(|member| member.id).collect();
            writeln!(out, "proposes {}", list(&ids)).expect("written");
            self.sent = Some(proposal.clone());
        }
        let brokers = |id: NodeId| self.brokers.get(&id.0).copied().unwrap_or(BrokerState::Fenced);
        let conditions = || Conditions {
            now: self.now,
            lag_max: Duration::from_secs(30),
            min_insync_replicas: self.min_insync_replicas,
            brokers: &brokers,
        };
        if let Some(reached) = self.leadership.high_watermark(&self.log(), conditions) {
            writeln!(out, "high watermark {reached}").expect("written");
            self.high_watermark = reached.0;
        }
    }
}

fn list(ids: &[NodeId]) -> String {
    ids.iter().map(NodeId::to_string).collect::<Vec<_>>().join(",")
}

/// Runs `script` and compares its expectations with the outcomes.
fn check(script: &str) {
    let mut stage = Stage::new();
    let (mut expected, mut played) = (String::new(), String::new());
    for line in script.lines().map(str::trim).filter(|line| !line.is_empty()) {
        writeln!(expected, "{line}").expect("written");
        if let Some(event) = line.strip_prefix("> ") {
            writeln!(played, "{line}").expect("written");
            played.push_str(&stage.play(event));
        }
    }
    assert_eq!(played, expected);
}

#[test]
fn a_leader_alone_acknowledges_at_once() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1 isr=1
         > min-isr is=3
         > append records=10
         high watermark 10
         > tick
         > fetch by=2 at=10
         node 2 has no replica of the partition that its leader knows of
         > enough
         true",
    );
}

#[test]
fn the_high_watermark_waits_for_every_replica_in_sync() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1,2,3
         > append records=10
         > fetch by=2 at=10
         > fetch by=3 at=4
         high watermark 4
         > fetch by=3 at=10
         high watermark 10",
    );
}

#[test]
fn a_follower_that_stays_behind_leaves_the_isr_and_holds_nobody_up_then() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1,2,3
         > append records=10
         > fetch by=2 at=10
         > wait seconds=30
         > fetch by=2 at=10
         > tick
         > wait seconds=1
         > tick
         proposes 1,2
         > append records=1
         > fetch by=2 at=11
         > altered
         in sync: 1,2
         high watermark 11",
    );
}

#[test]
fn nothing_is_acknowledged_without_a_fenced_replica_until_the_controller_has_the_confirmation() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2 isr=1,2
         > append records=10
         > fetch by=2 at=10
         high watermark 10
         > fence node=2
         > metadata leader=1 epoch=0 version=1 replicas=1,2 isr=1 departed=2
         proposes 1
         > append records=10
         > refused
         in sync: 1
         > tick
         proposes 1
         > altered
         in sync: 1
         high watermark 20
         > metadata leader=1 epoch=0 version=1 replicas=1,2 isr=1 departed=2
         ignored
         > tick",
    );
}

#[test]
fn a_new_leader_confirms_departures_and_a_heartbeat_may_do_so_first() {
    check(
        "> metadata leader=1 epoch=1 version=1 replicas=3,1,2 isr=1,2 departed=3
         proposes 1,2
         > append records=10
         > fetch by=2 at=10
         > outdated
         > metadata leader=1 epoch=1 version=2 replicas=3,1,2 isr=1,2
         high watermark 10",
    );
}

#[test]
fn a_follower_that_writes_nothing_leaves_the_isr_early_and_returns_when_it_does() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1,2,3
         > append records=10
         > fetch by=2 at=10
         > fetch by=3 at=0
         > wait seconds=1
         > fetch by=3 at=0
         > wait seconds=2
         > fetch by=3 at=0
         > tick
         > wait seconds=1
         > fetch by=3 at=0
         > tick
         proposes 1,2
         > altered
         in sync: 1,2
         high watermark 10
         > fetch by=3 at=10
         proposes 1,2,3",
    );
}

#[test]
fn a_follower_that_always_has_what_there_was_at_its_last_fetch_stays_in_sync() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2 isr=1,2
         > append records=10
         > fetch by=2 at=0
         > wait seconds=20
         > append records=10
         > fetch by=2 at=10
         high watermark 10
         > wait seconds=20
         > append records=10
         > fetch by=2 at=20
         high watermark 20
         > tick
         > wait seconds=31
         > tick
         proposes 1",
    );
}

#[test]
fn a_follower_joins_from_the_high_watermark_and_the_start_of_the_epoch_on() {
    check(
        "> append records=10
         > metadata leader=1 epoch=5 version=7 replicas=1,2 isr=1
         high watermark 10
         > append records=5
         high watermark 15
         > fetch by=2 at=9
         > fetch by=2 at=14
         > append records=1
         high watermark 16
         > fetch by=2 at=16
         proposes 1,2
         > append records=4
         > fetch by=2 at=18
         high watermark 18
         > altered
         in sync: 1,2
         > metadata leader=1 epoch=5 version=8 replicas=1,2 isr=1,2
         ignored
         > fetch by=2 at=20
         high watermark 20",
    );
}

#[test]
fn the_start_of_the_epoch_is_the_bar_where_the_high_watermark_is_below_it() {
    check(
        "> append records=10
         > metadata leader=1 epoch=5 version=7 replicas=1,2,3 isr=1,2
         > fetch by=3 at=9
         > fetch by=3 at=10
         proposes 1,2,3",
    );
}

#[test]
fn a_replica_that_is_proposed_counts_until_the_controller_refuses_it() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2 isr=1
         > min-isr is=2
         > enough
         false
         > append records=3
         > fetch by=2 at=0
         proposes 1,2
         > enough
         true
         > refused
         in sync: 1
         > enough
         false
         > min-isr is=1
         high watermark 3",
    );
}

#[test]
fn while_old_metadata_is_known_nothing_more_is_proposed() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1
         > fetch by=2 at=0
         proposes 1,2
         > outdated
         > fetch by=3 at=0
         > wait seconds=60
         > tick
         > metadata leader=1 epoch=0 version=2 replicas=1,2,3 isr=1
         > fetch by=3 at=0
         proposes 1,3
         > metadata leader=1 epoch=1 version=3 replicas=1,2,3 isr=1
         > altered",
    );
}

#[test]
fn fenced_leaving_and_restarted_brokers_do_not_join() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3,4 isr=1
         > fence node=2
         > fetch by=2 at=0 broker-epoch=2
         > leave node=3
         > fetch by=3 at=0 broker-epoch=3
         > register node=4 broker-epoch=9
         > fetch by=4 at=0 broker-epoch=4
         the fetch of node 4 is of broker epoch 4, it has registered with 9 since
         > fetch by=4 at=0 broker-epoch=9
         proposes 1,4",
    );
}

#[test]
fn with_too_few_in_sync_nothing_is_acknowledged() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1
         > min-isr is=2
         > append records=5
         > fetch by=2 at=5
         proposes 1,2
         > altered
         in sync: 1,2
         high watermark 5",
    );
}

#[test]
fn a_leader_elected_anew_keeps_what_it_knows_of_its_followers() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2 isr=1,2
         > append records=5
         > fetch by=2 at=5
         high watermark 5
         > append records=5
         > metadata leader=1 epoch=1 version=1 replicas=1,2 isr=1,2
         > fetch by=2 at=10
         high watermark 10
         > metadata leader=2 epoch=2 version=2 replicas=1,2 isr=1,2
         > fetch by=2 at=10
         leader epoch 2 has ended
         > metadata leader=1 epoch=1 version=1 replicas=1,2 isr=1,2
         ignored",
    );
}

#[test]
fn records_are_deleted_when_every_live_replica_has_deleted_them() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1,2
         > append records=9
         > fetch by=2 at=9 from=0
         high watermark 9
         > delete below=7
         > low-watermark
         -1
         > fence node=3
         > low-watermark
         0
         > fetch by=2 at=9 from=7
         > low-watermark
         7",
    );
}

#[test]
fn the_successor_of_a_leader_is_in_sync_and_active() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=4,1,2,3 isr=1,2,3
         > successor
         2,4,3,1
         > leave node=2
         > successor
         3,4,2,1
         > fence node=3
         > successor
         nobody
         > metadata leader=2 epoch=1 version=1 replicas=4,1,2,3 isr=1,2,4
         > successor
         nobody",
    );
}

#[test]
fn a_replica_that_is_to_leave_the_isr_succeeds_nobody() {
    check(
        "> metadata leader=1 epoch=0 version=0 replicas=1,2,3 isr=1,2,3
         > append records=10
         > wait seconds=20
         > fetch by=3 at=10
         > wait seconds=20
         > tick
         proposes 1,3
         > successor
         3,2,1",
    );
}

#[test]
fn a_leader_that_is_not_in_sync_does_not_lead() {
    let mut leadership = Leadership::new(NodeId(1));
    for (leader, isr, known) in [(1, 2, NodeId::NONE), (2, 1, NodeId(2)), (1, 1, NodeId(1))] {
        let change = LeadershipChange {
            leader: NodeId(leader),
            leader_epoch: LeaderEpoch(leadership.leader_epoch().0 + 1),
            partition_epoch: leadership.partition_epoch() + 1,
            replicas: vec![NodeId(1), NodeId(2)],
            isr: vec![NodeId(isr)],
            adding: 0,
            has_departures: false,
        };
        assert!(leadership.apply(change, Offset(0), Duration::ZERO));
        assert_eq!((leadership.leader(), leadership.leads()), (known, known == NodeId(1)));
    }
}

/// Another replica led in epoch 6, and this one has not received that metadata: node 2 may have truncated its log.
#[test]
fn a_leader_that_missed_an_epoch_waits_for_its_followers() {
    check(
        "> metadata leader=1 epoch=5 version=0 replicas=1,2,3 isr=1,2,3
         > append records=10
         > fetch by=2 at=10
         > fetch by=3 at=10
         high watermark 10
         > append records=5
         > fetch by=2 at=15
         > metadata leader=1 epoch=7 version=3 replicas=1,2,3 isr=1,2
         > fetch by=2 at=15
         high watermark 15",
    );
}

/// Damaged metadata may have any numbers.
#[test]
fn a_leader_has_an_epoch_and_keeps_the_last_one() {
    let mut leadership = Leadership::new(NodeId(1));
    for (epoch, leads) in [(-1, false), (i32::MAX, true), (i32::MAX, true)] {
        let change = LeadershipChange {
            leader: NodeId(1),
            leader_epoch: LeaderEpoch(epoch),
            partition_epoch: leadership.partition_epoch() + 1,
            replicas: vec![NodeId(1), NodeId(2)],
            isr: vec![NodeId(1)],
            adding: 0,
            has_departures: false,
        };
        assert!(leadership.apply(change, Offset(0), Duration::ZERO));
        assert_eq!(leadership.leads(), leads, "{epoch}");
    }
}

#[test]
fn a_replica_that_is_being_added_is_not_needed_in_sync() {
    let mut leadership = Leadership::new(NodeId(1));
    // The second change only repeats the version, as after the controller's answer.
    for (partition_epoch, adding, needed) in [(1, 1, 1), (1, 0, 2), (0, 1, 2)] {
        let (replicas, isr) = (vec![NodeId(1), NodeId(2)], vec![NodeId(1)]);
        let change = LeadershipChange {
            leader: NodeId(1),
            leader_epoch: LeaderEpoch(0),
            partition_epoch,
            replicas,
            isr,
            adding,
            has_departures: false,
        };
        leadership.apply(change, Offset(0), Duration::ZERO);
        assert_eq!((leadership.needed_in_sync(2), leadership.has_enough_in_sync(2)), (needed, needed == 1));
    }
}

#[test]
fn only_the_sole_replica_makes_acks_1_wait_and_outlasts_a_short_timeout() {
    for (replicas, awaited, timeout) in [("1", [true, false, true], 5), ("1,2", [true, false, false], 0)] {
        let mut stage = Stage::new();
        stage.play(&format!("metadata leader=1 epoch=0 version=0 replicas={replicas} isr={replicas}"));
        assert_eq!([-1, 0, 1].map(|acks| stage.leadership.awaits_high_watermark(acks)), awaited);
        assert_eq!(stage.leadership.produce_timeout(Duration::ZERO), Duration::from_secs(timeout));
    }
}
