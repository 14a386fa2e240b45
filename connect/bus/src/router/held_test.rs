//! Results on their way through outages, with a list in place of `_bus.BUS.held`.

use io::Entropy;
use serde_json::json;

use super::*;
use crate::event::Ticket;
use crate::fixtures::{event, mark, rule_set};
use crate::rule_set::{Output, RuleSet};
use crate::store::BusStatus;

/// Each commit has a new ledger, as after a restart. Events are known by the times of their routing.
struct Run {
    rules: RuleSet,
    status: BusStatus,
    log: Vec<Message>,
    log_start: i64,
    /// The topic that fails within each transaction.
    failing: &'static str,
    arrived: BTreeMap<String, Vec<i64>>,
}

impl Run {
    fn new() -> Self {
        let hasty = json!({ "targets": [{ "id": "1", "topic": "a", "max_wait_ms": 10 }] });
        let rules = rule_set(&[("hasty", &[(0, hasty)])]);
        Self {
            rules,
            status: BusStatus::default(),
            log: Vec::new(),
            log_start: 0,
            failing: "",
            arrived: BTreeMap::new(),
        }
    }

    /// `new` has a rule and a topic. The review reads at most `records_max`.
    fn commit(&mut self, now_ms: i64, new: Option<(&str, &str)>, down: &[&str], records_max: usize) {
        let mut ledger = Ledger::new(&self.rules.bus, &self.status);
        let outages = down.iter().map(|topic| (topic.to_string(), "no leader".into())).collect();
        let end = mark(self.log.len() as i64);
        let message = |ms: i64| event(0, "key", &ms.to_string()).message.with(TOPIC, "of the producer");
        if let Some((rule, topic)) = new {
            let ticket = Ticket { route: Route::new(rule, "1"), routed_ms: now_ms, ..Ticket::default() };
            ledger.add(Output::Topic(topic.into(), message(now_ms), Event { message: message(-1), ticket }));
        }
        if let Some(mut review) = Review::new(&mut ledger, &self.rules.bus, &outages, now_ms) {
            let is_at_end =
                (review.start(&end).max(self.log_start)..end.offsets[0]).enumerate().all(|(count, at)| {
                    count < records_max
                        && review.visit(Event { message: self.log[at as usize].clone(), ..event(at, "", "") })
                });
            review.finish(is_at_end);
        }
        ledger.hold(&outages, &end);
        let late = Outages::from([(self.failing.into(), "no leader".into())]);
        assert!(ledger.take_back(&late));
        ledger.hold(&late, &end);
        for (result, event) in ledger.results {
            assert!(!down.contains(&&*result.topic) && result.topic != self.failing);
            assert_eq!(result.message, message(event.ticket.routed_ms));
            self.arrived.entry(result.topic).or_default().push(event.ticket.routed_ms);
        }
        self.log
            .extend(ledger.own.into_iter().filter(|it| it.topic == names::held("shop")).map(|it| it.message));
        self.status = ledger.status;
    }
}

#[test]
fn with_any_outages_each_topic_gets_its_results_once_and_in_order() {
    for seed in 0..50 {
        let random = Entropy::from_seed(seed);
        let either = |both: [&'static str; 2]| both[random.below(2) as usize];
        let mut run = Run::new();
        let mut sent = BTreeMap::<String, Vec<i64>>::new();
        for now_ms in 0..60 {
            let topic = either(["a", "b"]);
            sent.entry(topic.into()).or_default().push(now_ms);
            let down = [either(["a", ""]), either(["b", ""])];
            run.failing = either([either(["a", "b"]), ""]);
            run.commit(now_ms, Some((either(["x", "y"]), topic)), &down, random.below(12) as usize);
        }
        run.failing = "";
        run.commit(60, None, &[], usize::MAX);
        assert_eq!(run.arrived, sent, "seed {seed}");
        assert!(run.status.routes.values().all(|it| it.held.is_empty() && it.lost == 0), "seed {seed}");
    }
}

#[test]
fn an_outage_delays_only_its_topic_and_each_target_waits_for_its_own_time() {
    let mut run = Run::new();
    for (now_ms, new) in [(0, ("x", "a")), (1, ("hasty", "a")), (5, ("hasty", "a")), (12, ("x", "b"))] {
        run.commit(now_ms, Some(new), &["a"], usize::MAX);
    }
    let tally = run.status.tally(&Route::new("hasty", "1"));
    assert_eq!((tally.letters, tally.waiting(), &*tally.outage().unwrap().error), (1, 1, "no leader"));
    assert_eq!(run.arrived["b"], [12]);
    run.commit(13, None, &[], usize::MAX);
    assert_eq!(run.arrived["a"], [0, 5]);
}

#[test]
fn deleted_results_are_counted() {
    let mut run = Run::new();
    (0..3).for_each(|now_ms| run.commit(now_ms, Some(("x", "a")), &["a"], usize::MAX));
    run.log_start = 3;
    run.commit(3, Some(("x", "a")), &[], usize::MAX);
    assert_eq!((&run.arrived["a"][..], run.status.tally(&Route::new("x", "1")).lost), (&[2, 3][..], 2));
}
