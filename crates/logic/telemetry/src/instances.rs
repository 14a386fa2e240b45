//! The clients that report metrics: what each of them has to report, and whether its report is accepted.
//!
//! The answers are those of Kafka's ClientMetricsManager, with a receiver of metrics configured. Times are milliseconds since an
//! origin that the caller chooses.

use std::collections::BTreeMap;
use std::sync::Arc;

use types::Uuid;
use types::java_order::hash_of_id;

use crate::java_order::{place_in_map, sort_as_grown_set};
use crate::{ClientTraits, Subscription};

/// The clients that are remembered; the one that was silent for the longest time is forgotten first.
const INSTANCES_MAX: usize = 16_384;
/// The time between two reports of a client without a subscription.
const INTERVAL_MS: i32 = 300_000;
/// The prefix that stands for all metrics.
const ALL_METRICS: &str = "*";
/// Ids of compression types that exist, from none to Zstandard.
const COMPRESSION_TYPES: std::ops::RangeInclusive<i8> = 0..=4;
/// Earlier than every request.
const NEVER: i64 = i64::MIN / 2;

/// The limits of reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TelemetrySettings {
    /// `telemetry.max.bytes`: the largest report.
    pub report_bytes_max: usize,
    /// A client is forgotten after this time without a request, or after three intervals if they are longer.
    pub idle_ms: i64,
}

/// The connection of a client. When it has ended, the client is forgotten.
pub trait Connection {
    /// Whether it still exists.
    fn is_open(&self) -> bool;
}

/// What a client has to report.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Assigned {
    /// Changes if the metrics or the interval change.
    pub subscription_id: i32,
    /// Prefixes of the names of metrics; `*` means all. Empty: the client does not report.
    pub metrics: Arc<[String]>,
    /// The time between two reports.
    pub interval_ms: i32,
}

/// A report as its request describes it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Report {
    /// The id that the client has received with its subscription.
    pub instance_id: Uuid,
    /// The subscription that the report follows.
    pub subscription_id: i32,
    /// The id of its compression type.
    pub compression_type: i8,
    /// Whether the client ends.
    pub is_terminating: bool,
    /// Its length, compressed.
    pub bytes: usize,
}

/// Why a request is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The id is reserved, or the client has said that it ends.
    #[error("the client instance id cannot report")]
    Invalid,
    /// The interval has not passed since the last request.
    #[error("the request came before the next interval")]
    TooEarly,
    /// The client has to ask for its subscription again.
    #[error("the subscription has changed")]
    UnknownSubscription,
    /// There is no such compression type.
    #[error("the compression type does not exist")]
    UnsupportedCompression,
    /// The report is larger than `telemetry.max.bytes`.
    #[error("the report is too large")]
    TooLarge,
}

/// The clients that report metrics, and the subscriptions of the cluster.
#[derive(Debug)]
pub struct Instances<C> {
    settings: TelemetrySettings,
    subscriptions: BTreeMap<String, Subscription>,
    /// Increases with every change of `subscriptions`.
    version: u64,
    instances: BTreeMap<Uuid, Instance<C>>,
    /// The ids of `instances` by their last use.
    by_use: BTreeMap<u64, Uuid>,
    uses: u64,
}

#[derive(Debug)]
struct Instance<C> {
    client: Arc<ClientTraits>,
    connection: C,
    /// The version of the subscriptions that `assigned` follows.
    version: u64,
    assigned: Assigned,
    asked_ms: i64,
    reported_ms: i64,
    has_ended: bool,
    /// Whether the last report was refused because of something that the client learns by asking again.
    may_ask_at_once: bool,
    expires_ms: i64,
    used: u64,
}

impl<C: Connection> Instances<C> {
    /// No clients, and no subscriptions.
    pub fn new(settings: TelemetrySettings) -> Self {
        Self {
            settings,
            subscriptions: BTreeMap::new(),
            version: 0,
            instances: BTreeMap::new(),
            by_use: BTreeMap::new(),
            uses: 0,
        }
    }

    /// Sets, replaces or removes a subscription.
    pub fn subscribe(&mut self, name: &str, subscription: Option<Subscription>) {
        let has_changed = match subscription {
            Some(subscription) => {
                self.subscriptions.insert(name.to_owned(), subscription);
                true
            }
            None => self.subscriptions.remove(name).is_some(),
        };
        self.version += u64::from(has_changed);
    }

    /// The limits of reports.
    pub fn settings(&self) -> TelemetrySettings {
        self.settings
    }

    /// The number of clients.
    pub fn count(&mut self, now_ms: i64) -> usize {
        let gone = self.instances.iter().filter(|(_, instance)| instance.is_gone(now_ms));
        let gone: Vec<Uuid> = gone.map(|(id, _)| *id).collect();
        gone.into_iter().for_each(|id| self.forget(id));
        self.instances.len()
    }

    /// What the client `id` has to report. A client that has no id yet gets a random one from the caller.
    ///
    /// # Errors
    /// [`Refusal::TooEarly`].
    pub fn ask(
        &mut self,
        id: Uuid,
        client: &ClientTraits,
        connection: C,
        now_ms: i64,
    ) -> Result<Assigned, Refusal> {
        let instance = self.instance(id, client, connection, now_ms);
        if now_ms - instance.asked_ms.max(instance.reported_ms) >= instance.assigned.interval_ms.into() {
            instance.asked_ms = now_ms;
        } else if !instance.may_ask_at_once {
            return Err(Refusal::TooEarly);
        }
        instance.may_ask_at_once = false;
        Ok(instance.assigned.clone())
    }

    /// Accepts or refuses a report, and returns the time until the next one.
    ///
    /// # Errors
    /// See [`Refusal`].
    pub fn report(
        &mut self,
        report: &Report,
        client: &ClientTraits,
        connection: C,
        now_ms: i64,
    ) -> Result<i32, Refusal> {
        if [Uuid::ZERO, Uuid::METADATA_TOPIC].contains(&report.instance_id) {
            return Err(Refusal::Invalid);
        }
        let report_bytes_max = self.settings.report_bytes_max;
        let instance = self.instance(report.instance_id, client, connection, now_ms);
        let accepted = instance.accept(report, report_bytes_max, now_ms);
        // As in Kafka, a report that is refused because the client has ended takes this back.
        instance.has_ended = report.is_terminating;
        instance.may_ask_at_once =
            matches!(accepted, Err(Refusal::UnknownSubscription | Refusal::UnsupportedCompression));
        accepted.map(|()| instance.assigned.interval_ms)
    }

    /// The client's instance, with the subscriptions of now.
    fn instance(&mut self, id: Uuid, client: &ClientTraits, connection: C, now_ms: i64) -> &mut Instance<C> {
        if self.instances.get(&id).is_some_and(|instance| instance.is_gone(now_ms)) {
            self.forget(id);
        }
        let known = self.instances.get(&id);
        let is_current = known.is_some_and(|instance| instance.version == self.version);
        if !is_current {
            let client = known.map_or_else(|| Arc::new(client.clone()), |known| known.client.clone());
            let assigned = self.assign(id, &client);
            self.forget(id);
            if self.instances.len() >= INSTANCES_MAX
                && let Some((_, oldest)) = self.by_use.first_key_value()
            {
                self.forget(*oldest);
            }
            let instance = Instance {
                client,
                connection,
                version: self.version,
                assigned,
                asked_ms: NEVER,
                reported_ms: NEVER,
                has_ended: false,
                may_ask_at_once: false,
                expires_ms: 0,
                used: 0,
            };
            self.instances.insert(id, instance);
        }
        self.uses += 1;
        let instance = self.instances.get_mut(&id).expect("it is there, or was inserted");
        self.by_use.remove(&instance.used);
        self.by_use.insert(self.uses, id);
        instance.used = self.uses;
        let idle_ms = self.settings.idle_ms.max(3 * i64::from(instance.assigned.interval_ms));
        instance.expires_ms = now_ms.saturating_add(idle_ms);
        instance
    }

    fn forget(&mut self, id: Uuid) {
        if let Some(instance) = self.instances.remove(&id) {
            self.by_use.remove(&instance.used);
        }
    }

    /// What the subscriptions ask of a client together.
    fn assign(&self, id: Uuid, client: &ClientTraits) -> Assigned {
        let mut subscriptions: Vec<_> = self.subscriptions.iter().collect();
        subscriptions.sort_by_cached_key(|(name, _)| place_in_map(name, self.subscriptions.len()));
        let (mut metrics, mut interval_ms) = (Vec::new(), INTERVAL_MS);
        for (_, subscription) in subscriptions {
            if subscription.applies_to(id, client) {
                interval_ms = interval_ms.min(subscription.interval_ms);
                for prefix in &subscription.metrics {
                    if !metrics.contains(prefix) {
                        metrics.push(prefix.clone());
                    }
                }
            }
        }
        if metrics.iter().any(|prefix| prefix == ALL_METRICS) {
            metrics = vec![ALL_METRICS.to_owned()];
        }
        sort_as_grown_set(&mut metrics);
        let text = format!("[{}]{interval_ms}", metrics.join(", "));
        let subscription_id = crc_fast::crc32_iscsi(text.as_bytes()).cast_signed() ^ hash_of_id(id);
        Assigned { subscription_id, metrics: metrics.into(), interval_ms }
    }
}

impl<C: Connection> Instance<C> {
    fn is_gone(&self, now_ms: i64) -> bool {
        now_ms >= self.expires_ms || !self.connection.is_open()
    }

    fn accept(&mut self, report: &Report, report_bytes_max: usize, now_ms: i64) -> Result<(), Refusal> {
        if self.has_ended {
            return Err(Refusal::Invalid);
        }
        // Clients wait for 0.5 to 1.5 intervals before the first report of a subscription.
        let is_first = self.asked_ms > self.reported_ms;
        let waited_ms = now_ms - self.asked_ms.max(self.reported_ms);
        if is_first || waited_ms >= self.assigned.interval_ms.into() {
            self.reported_ms = now_ms;
        } else if !report.is_terminating {
            return Err(Refusal::TooEarly);
        }
        if report.subscription_id != self.assigned.subscription_id {
            return Err(Refusal::UnknownSubscription);
        }
        if !COMPRESSION_TYPES.contains(&report.compression_type) {
            return Err(Refusal::UnsupportedCompression);
        }
        if report.bytes > report_bytes_max {
            return Err(Refusal::TooLarge);
        }
        Ok(())
    }
}
