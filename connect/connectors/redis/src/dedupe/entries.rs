//! The keys of dedupe and their values.
//!
//! | key | value |
//! |---|---|
//! | `mark:ID` | the [`Mark`] of the owner |
//! | `verdict:PARTITION@OFFSET:ID` | `copy` or `former`, so that a record that is read again gets the same treatment |
//! | `run:RUN` | the offset that the run has committed |
//! | `wish:RUN` | that offset as a waiting copy has seen it, and the time in ms at which it began to wait |

use super::rule::{Mark, Place, Progress, Stage, Verdict};
use super::store::{Change, Key};

/// A record that asks for an id.
#[derive(Clone, Debug)]
pub struct Claim {
    pub(super) id: Vec<u8>,
    pub(super) mark: Mark,
    /// The offset of the first claim of this id in the same call, if that record has the same partition and content.
    pub(super) twin: Option<i64>,
}

impl Claim {
    /// The claim of the record at this place in the topic of a ledger.
    pub fn new(id: impl Into<Vec<u8>>, partition: i32, offset: i64) -> Self {
        Self::of_run(id.into(), format!("{partition}@{offset}"), Place { partition, offset })
    }

    pub(super) fn of_run(id: Vec<u8>, run: String, place: Place) -> Self {
        Self { id, mark: Mark { stage: Stage::Claimed, run, place }, twin: None }
    }

    /// The keys of the mark and of the kept verdict.
    pub(super) fn keys(&self) -> [Key; 2] {
        [self.mark_key(), self.verdict_key(self.mark.place)]
    }

    /// What has to be written before the record is treated according to a new verdict. `found` is the present mark.
    pub(super) fn changes(&self, verdict: Verdict, found: &str) -> Vec<Change> {
        let keep =
            |place, word: &str| Change { key: self.verdict_key(place), expected: None, value: word.into() };
        let own =
            || Change { key: self.mark_key(), expected: Some(found.into()), value: self.mark.to_string() };
        match (verdict, Mark::parse(found)) {
            (Verdict::Doubt, Some(owner)) => vec![own(), keep(owner.place, "former")],
            (Verdict::New | Verdict::Doubt, _) => vec![own()],
            (Verdict::Copy, _) => vec![keep(self.mark.place, "copy")],
            (Verdict::Repeated | Verdict::Former | Verdict::Behind | Verdict::Wait, _) => Vec::new(),
        }
    }

    /// Takes a granted claim to a later stage. `None` frees the id, also of an owner that was delivered before.
    pub(super) fn ending(&self, stage: Option<Stage>) -> Change {
        let value = stage.map(|stage| Mark { stage, ..self.mark.clone() }.to_string()).unwrap_or_default();
        Change { key: self.mark_key(), expected: stage.map(|_| self.mark.to_string()), value }
    }

    fn mark_key(&self) -> Key {
        [b"mark:", &self.id[..]].concat()
    }

    fn verdict_key(&self, Place { partition, offset }: Place) -> Key {
        [format!("verdict:{partition}@{offset}:").as_bytes(), &self.id].concat()
    }
}

pub(super) fn kept_verdict(value: &str) -> Option<Verdict> {
    match value {
        "copy" => Some(Verdict::Copy),
        "former" => Some(Verdict::Former),
        _ => None,
    }
}

pub(super) fn run_keys(run: &str) -> [Key; 2] {
    ["run", "wish"].map(|kind| format!("{kind}:{run}").into())
}

/// Reads the values of [`run_keys`]. A commit ends the wishes before it.
pub(super) fn progress([committed, wish]: &[String; 2], now_ms: i64) -> Progress {
    let committed = committed.parse().unwrap_or(0);
    let since_ms = wish.strip_prefix(&format!("{committed} ")).and_then(|ms| ms.parse().ok());
    Progress { committed, awaited_ms: since_ms.map(|ms| now_ms.saturating_sub(ms)) }
}

pub(super) fn commit(run: &str, offset: i64) -> Change {
    let [key, _] = run_keys(run);
    Change { key, expected: None, value: offset.to_string() }
}

pub(super) fn wish(run: &str, committed: i64, since_ms: i64) -> Change {
    let [_, key] = run_keys(run);
    Change { key, expected: None, value: format!("{committed} {since_ms}") }
}
