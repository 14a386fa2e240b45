//! The newest values that clients have reported.

use std::collections::BTreeMap;

use types::Uuid;

use crate::ClientTraits;
use crate::names::{label_name, metric_name};
use crate::otlp::{self, Malformed, Point, Reader};

/// Series of all clients together. What exceeds the limits is counted and left out.
const SERIES_MAX: usize = 20_000;
/// Series of one client.
const CLIENT_SERIES_MAX: usize = 2_000;
/// With more clients, the one whose values expire first is forgotten.
const CLIENTS_MAX: usize = 16_384;
/// Bytes of the labels of a series.
const LABELS_MAX: usize = 1_000;
/// Properties of a client that are kept, by their names in KIP-714.
const PROPERTIES: [&str; 5] =
    ["client_rack", "group_id", "group_instance_id", "group_member_id", "transactional_id"];
/// Bytes of a property.
const PROPERTY_MAX: usize = 249;
/// Labels that say which client a series belongs to. A client cannot set them.
const OWN_LABELS: [&str; 2] = ["client_id", "client_instance_id"];

/// The values of every client that has reported.
#[derive(Debug, Default)]
pub struct ClientMetrics {
    clients: BTreeMap<Uuid, Client>,
    series: usize,
    dropped: u64,
}

/// The name of a series, and its labels by name.
type SeriesKey = (String, Vec<(String, String)>);

#[derive(Debug)]
struct Client {
    traits: ClientTraits,
    /// In the order of [`PROPERTIES`]; empty if the client does not have it.
    properties: [String; PROPERTIES.len()],
    series: BTreeMap<SeriesKey, (SeriesKind, f64)>,
    expires_ms: i64,
}

/// A value of a client.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Series<'a> {
    /// The name, for Prometheus.
    pub name: &'a str,
    /// How the value moves.
    pub kind: SeriesKind,
    /// What the client has said about the value, by names that are unique. `client_id` and `client_instance_id` are not among them.
    pub labels: &'a [(String, String)],
    /// The client id; empty if it has none.
    pub client_id: &'a str,
    /// The client instance id.
    pub instance_id: Uuid,
    /// The value.
    pub value: f64,
}

/// How the values of a series move.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SeriesKind {
    /// Up and down.
    Gauge,
    /// Only up, from the first report on.
    Counter,
}

impl ClientMetrics {
    /// Takes over the values in a report, which are kept for `keep_ms`. Increases are added to the value that is known.
    ///
    /// # Errors
    /// If the bytes are no report. Nothing has changed then.
    pub fn record(
        &mut self,
        id: Uuid,
        client: &ClientTraits,
        report: &[u8],
        now_ms: i64,
        keep_ms: i64,
    ) -> Result<(), Malformed> {
        otlp::check(report)?;
        self.expire(now_ms);
        if self.clients.len() >= CLIENTS_MAX && !self.clients.contains_key(&id) {
            let first = self.clients.iter().min_by_key(|(_, client)| client.expires_ms).map(|(id, _)| *id);
            let gone = first.and_then(|id| self.clients.remove(&id));
            self.series -= gone.map_or(0, |client| client.series.len());
        }
        let (others, mut dropped) = (self.series, 0);
        let client = self.clients.entry(id).or_insert_with(|| Client {
            traits: client.clone(),
            properties: Default::default(),
            series: BTreeMap::new(),
            expires_ms: 0,
        });
        client.expires_ms = now_ms.saturating_add(keep_ms);
        let others = others - client.series.len();
        let series_max = CLIENT_SERIES_MAX.min(SERIES_MAX.saturating_sub(others));
        otlp::read(report, &mut Recording { client, series_max, dropped: &mut dropped })?;
        self.series = others + client.series.len();
        self.dropped += dropped;
        Ok(())
    }

    /// Forgets clients that have not reported for long.
    pub fn expire(&mut self, now_ms: i64) {
        self.clients.retain(|_, client| client.expires_ms > now_ms);
        self.series = self.clients.values().map(|client| client.series.len()).sum();
    }

    /// Every value, ordered by client.
    pub fn series(&self) -> impl Iterator<Item = Series<'_>> {
        self.clients.iter().flat_map(|(id, client)| {
            client.series.iter().map(|((name, labels), (kind, value))| Series {
                name,
                kind: *kind,
                labels,
                client_id: client.traits.client_id.as_deref().unwrap_or_default(),
                instance_id: *id,
                value: *value,
            })
        })
    }

    /// Every client with its properties in the order of [`Self::property_names`].
    pub fn clients(&self) -> impl Iterator<Item = (Uuid, &ClientTraits, &[String])> {
        self.clients.iter().map(|(id, client)| (*id, &client.traits, &client.properties[..]))
    }

    /// How many values of reports were left out since the start, because there are too many.
    pub fn dropped(&self) -> u64 {
        self.dropped
    }
}

/// Changes the values of a client.
struct Recording<'a> {
    client: &'a mut Client,
    series_max: usize,
    dropped: &'a mut u64,
}

impl Reader for Recording<'_> {
    fn resource(&mut self, name: &str, value: &str) {
        let place = PROPERTIES.iter().position(|known| *known == name);
        if let Some(place) = place.filter(|_| value.len() <= PROPERTY_MAX) {
            value.clone_into(&mut self.client.properties[place]);
        }
    }

    fn point(&mut self, point: &Point<'_>) {
        let kind = if point.movement.is_monotonic { SeriesKind::Counter } else { SeriesKind::Gauge };
        let mut labels = BTreeMap::new();
        let mut bytes = 0;
        for (name, value) in point.attributes.iter() {
            let name = label_name(name);
            bytes += name.len() + value.len();
            if bytes > LABELS_MAX {
                *self.dropped += 1;
                return;
            }
            if !OWN_LABELS.contains(&name.as_str()) {
                labels.insert(name, value.into_owned());
            }
        }
        let name = metric_name(point.metric, point.suffix, kind == SeriesKind::Counter);
        let key = (name, labels.into_iter().collect());
        let is_full = self.client.series.len() >= self.series_max;
        match self.client.series.get_mut(&key) {
            Some((_, value)) if point.movement.is_delta => *value += point.value,
            Some(known) => *known = (kind, point.value),
            None if is_full => *self.dropped += 1,
            None => {
                self.client.series.insert(key, (kind, point.value));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::otlp::{MetricsWriter, Shape, Times};

    fn report(names: impl Iterator<Item = String>, value: f64) -> Vec<u8> {
        let times = Times { started_ns: 0, now_ns: 0 };
        let mut writer = MetricsWriter::new(&[("group_id", "g"), ("other", "x")], times);
        let labels = [("topic", "t"), ("client_id", "forged"), ("a.b", "1"), ("a_b", "2")];
        for name in names {
            let mut points = writer.points();
            points.number(&labels, value);
            writer.add(&name, "", Shape::Gauge, points);
        }
        writer.finish()
    }

    #[test]
    fn the_newest_value_is_kept_until_the_client_is_silent() {
        let (mut metrics, id) = (ClientMetrics::default(), Uuid::from_halves(0, 9));
        let client = ClientTraits { client_id: Some("orders".to_owned()), ..Default::default() };
        for value in [1.0, 2.5] {
            let report = report(["x".to_owned()].into_iter(), value);
            metrics.record(id, &client, &report, 0, 10).expect("a report");
        }
        let found: Vec<_> = metrics.series().collect();
        assert_eq!(found.len(), 1);
        assert_eq!((found[0].name, found[0].value, found[0].client_id), ("client_x", 2.5, "orders"));
        let labels: Vec<_> = found[0].labels.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(labels, ["a_b=2", "topic=t"], "each name is there once, and nobody forges a client");
        assert_eq!(metrics.clients().next().expect("a client").2[1], "g");
        metrics.expire(10);
        assert_eq!((metrics.series().count(), metrics.series), (0, 0));
    }

    #[test]
    fn the_number_of_series_is_bounded() {
        let mut metrics = ClientMetrics::default();
        for client in 0..12 {
            let report = report((0..2_100).map(|number| format!("m{number}")), 1.0);
            let id = Uuid::from_halves(0, client);
            metrics.record(id, &ClientTraits::default(), &report, 0, 10).expect("a report");
        }
        assert_eq!((metrics.series().count(), metrics.dropped()), (20_000, 12 * 2_100 - 20_000));
    }

    #[test]
    fn bytes_that_are_no_report_change_nothing() {
        let mut metrics = ClientMetrics::default();
        let mut report = report(["x".to_owned()].into_iter(), 1.0);
        report.push(10);
        let refused = metrics.record(Uuid::ZERO, &ClientTraits::default(), &report, 0, 10);
        assert_eq!((refused, metrics.clients().count()), (Err(Malformed), 0));
    }
}
