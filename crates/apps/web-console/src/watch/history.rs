//! The history of a cluster's figures: one mean for each minute of the last six hours. The history takes at most about 5 MB.

use std::collections::{BTreeMap, VecDeque};

use types::TopicName;

use super::{Flow, Sample};

pub(crate) const MINUTE_MS: i64 = 60_000;
const MINUTES: usize = 360;
const TOPICS_MAX: usize = 500;
const GROUPS_MAX: usize = 1000;

/// A cluster, node, topic or group that has a history.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Cluster,
    Node(i32),
    Topic(TopicName),
    Group(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Measure {
    Records,
    Bytes,
    Lag,
    Latency,
}

/// The histories of one cluster.
#[derive(Debug, Default)]
pub(crate) struct History(BTreeMap<Subject, [Series; 4]>);

/// The per-minute means of one measure, for consecutive minutes. The mean of a minute without a sample is NaN.
#[derive(Debug, Default)]
struct Series {
    means: VecDeque<f32>,
    /// The minute that the newest entry of `means` covers, counted in minutes since 1970.
    minute: i64,
    /// The number of samples that are averaged in the newest entry of `means`.
    samples: f32,
}

impl History {
    pub(super) fn add(&mut self, now_ms: i64, sample: &Sample) {
        let Ok(figures) = &sample.figures else { return };
        let minute = now_ms / MINUTE_MS;
        self.0.retain(|_, all| all.iter().any(|series| minute - series.minute < MINUTES as i64));
        self.put(Subject::Cluster, minute, &figures.flow);
        if let Some(cluster) = self.0.get_mut(&Subject::Cluster) {
            cluster[Measure::Latency as usize].add(minute, sample.latency_ms);
        }
        for (id, (_, flow)) in &figures.nodes {
            self.put(Subject::Node(*id), minute, flow);
        }
        // Further idle topics without a history would get none, so they are not even sorted.
        let topics = figures.topics.iter().enumerate().filter_map(|(at, topic)| {
            let subject = Subject::Topic(topic.name.clone());
            (at < TOPICS_MAX || topic.flow.records > Some(0.0) || self.0.contains_key(&subject))
                .then_some((subject, topic.flow))
        });
        let topics = topics.collect();
        self.keep(TOPICS_MAX, Measure::Records, minute, topics, |it| matches!(it, Subject::Topic(_)));
        let groups = figures.groups.iter().map(|(name, it)| (Subject::Group(name.clone()), it.flow));
        self.keep(GROUPS_MAX, Measure::Lag, minute, groups.collect(), |it| matches!(it, Subject::Group(_)));
    }

    /// The points of a chart, as pairs of a minute (counted since 1970) and that minute's mean. Minutes without a sample are left out.
    pub(crate) fn points(&self, subject: &Subject, measure: Measure) -> Vec<(i64, f64)> {
        let Some(all) = self.0.get(subject) else { return Vec::new() };
        let series = &all[measure as usize];
        let minutes = (series.minute + 1 - series.means.len() as i64..).zip(&series.means);
        minutes.filter(|(_, mean)| !mean.is_nan()).map(|(minute, mean)| (minute, f64::from(*mean))).collect()
    }

    /// Adds a sample's `flows` to the histories of one kind of subject, such as topics. Only the `max` subjects of this kind with the
    /// highest weight keep a history. A subject's weight is the sum of its values for `measure`: all values in its history, plus the value
    /// in this sample.
    fn keep(
        &mut self,
        max: usize,
        measure: Measure,
        minute: i64,
        mut flows: Vec<(Subject, Flow)>,
        is_of_kind: fn(&Subject) -> bool,
    ) {
        let weight = |(subject, flow): &(Subject, Flow)| {
            let earlier = self.0.get(subject).map(|all| all[measure as usize].sum());
            let weight = earlier.unwrap_or(0.0) + value(flow, measure).unwrap_or(0.0);
            // `f64` is not `Ord`, so the sort key uses the weight's bits, which for positive numbers sort like the numbers. Among equal
            // weights, a subject that already has a history comes first.
            std::cmp::Reverse((weight.to_bits(), earlier.is_some()))
        };
        flows.sort_by_cached_key(weight);
        flows.truncate(max);
        let kept: BTreeMap<Subject, Flow> = flows.into_iter().collect();
        // Subjects that are missing from this sample keep their histories while fewer than `max` are kept, because they may return soon.
        // For example, groups are missing while their coordinator restarts.
        let mut room = max - kept.len();
        self.0.retain(|subject, _| {
            !is_of_kind(subject)
                || kept.contains_key(subject)
                || room.checked_sub(1).map(|it| room = it).is_some()
        });
        for (subject, flow) in kept {
            self.put(subject, minute, &flow);
        }
    }

    fn put(&mut self, subject: Subject, minute: i64, flow: &Flow) {
        let all = self.0.entry(subject).or_default();
        for measure in [Measure::Records, Measure::Bytes, Measure::Lag] {
            all[measure as usize].add(minute, value(flow, measure));
        }
    }
}

fn value(flow: &Flow, measure: Measure) -> Option<f64> {
    match measure {
        Measure::Records => flow.records,
        Measure::Bytes => flow.bytes,
        Measure::Lag => flow.lag.map(|lag| lag as f64),
        Measure::Latency => None,
    }
}

impl Series {
    fn add(&mut self, minute: i64, value: Option<f64>) {
        let Some(value) = value else { return };
        // The series is reset after six hours without a sample, or if the clock was set back by more than a minute.
        if !(-1..MINUTES as i64).contains(&(minute - self.minute)) {
            *self = Self { minute: minute - 1, ..Self::default() };
        }
        while self.minute < minute {
            if self.means.len() == MINUTES {
                self.means.pop_front();
            } else if self.means.len() == self.means.capacity() {
                self.means.reserve_exact(MINUTES / 12);
            }
            self.means.push_back(f32::NAN);
            self.minute += 1;
            self.samples = 0.0;
        }
        if let Some(mean) = self.means.back_mut() {
            self.samples += 1.0;
            *mean = if mean.is_nan() { value as f32 } else { *mean + (value as f32 - *mean) / self.samples };
        }
    }

    fn sum(&self) -> f64 {
        self.means.iter().filter(|mean| !mean.is_nan()).map(|mean| f64::from(*mean)).fold(0.0, |a, b| a + b)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use tokio::time::Instant;

    use super::*;
    use crate::watch::{Figures, TopicFigures};

    const START: i64 = 29_000_000;

    /// Adds a sample with one topic for each rate. The topics are named `0`, `1` and so on.
    fn add(history: &mut History, minute: i64, rates: impl IntoIterator<Item = f64>) {
        let topic = |(number, rate): (usize, f64)| {
            let flow = Flow { records: Some(rate), ..Flow::default() };
            TopicFigures { name: number.to_string().into(), flow, ..TopicFigures::default() }
        };
        let figures =
            Figures { topics: rates.into_iter().enumerate().map(topic).collect(), ..Figures::default() };
        let figures = Ok(Arc::new(figures));
        let sample = Sample {
            begun_at: Instant::now(),
            figures,
            findings: None,
            checked_at: Instant::now(),
            latency_ms: None,
            node: None,
        };
        history.add((START + minute) * MINUTE_MS, &sample);
    }

    fn points(history: &History, topic: usize) -> Vec<(i64, f64)> {
        history.points(&Subject::Topic(topic.to_string().into()), Measure::Records)
    }

    #[test]
    fn a_minute_has_the_mean_of_its_samples_for_six_hours() {
        let mut history = History::default();
        for (minute, rate) in [(0, 1.0), (0, 2.0), (0, 6.0), (2, 5.0)] {
            add(&mut history, minute, [rate]);
        }
        assert_eq!(points(&history, 0), [(START, 3.0), (START + 2, 5.0)]);
        (3..400).for_each(|minute| add(&mut history, minute, [1.0]));
        assert_eq!((points(&history, 0).len(), points(&history, 0)[0].0), (360, START + 40));
        assert!(history.0.values().flatten().all(|series| series.means.capacity() <= MINUTES));
    }

    #[test]
    fn only_the_busiest_topics_have_a_history() {
        let mut history = History::default();
        add(&mut history, 0, (0..600).map(f64::from));
        assert!(points(&history, 99).is_empty() && !points(&history, 100).is_empty());
        add(&mut history, 1, (0..600).map(|number| if number == 0 { 1000.0 } else { 0.0 }));
        assert_eq!([0, 100, 101].map(|topic| points(&history, topic).len()), [1, 0, 2]);
        assert_eq!(history.0.len(), TOPICS_MAX + 1);
    }
}
