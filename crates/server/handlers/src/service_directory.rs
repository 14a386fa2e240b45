//! The schema registries, HTTP APIs and workers that a broker knows. Nothing is stored: a service repeats its announcement.

use std::time::Duration;

use metrics::{Page, items};
use net::tls::ServerTls;
use protocol::service_tags::{self, LEASE, ListedService};
use tokio::time::Instant;
use types::Mutex;

const SERVICES_MAX: usize = 512;
const TEXT_BYTES_MAX: usize = 300;
/// How long a silent service is listed if another of its group is alive, which may be its successor at another address.
const KEPT_BESIDE_OTHERS: Duration = Duration::from_secs(600);
/// The same if the whole group is silent.
const KEPT_ALONE: Duration = Duration::from_secs(24 * 3600);

/// The services that a broker knows.
#[derive(Debug, Default)]
pub struct ServiceDirectory(Mutex<Vec<Entry>>);

#[derive(Debug)]
struct Entry {
    service: ListedService,
    source: Source,
}

#[derive(Debug)]
enum Source {
    /// The service runs in this process.
    Own(Option<ServerTls>),
    Heard(Instant),
}

impl Entry {
    fn silence(&self, now: Instant) -> Duration {
        match self.source {
            Source::Own(_) => Duration::ZERO,
            Source::Heard(at) => now.saturating_duration_since(at),
        }
    }

    fn is_replaced_by(&self, other: &ListedService) -> bool {
        matches!(self.source, Source::Heard(_))
            && (&self.service.kind, &self.service.url) == (&other.kind, &other.url)
    }
}

impl ServiceDirectory {
    /// Lists a service of this process until the process ends. `tls` has its certificate.
    pub fn add_own(&self, service: ListedService, tls: Option<ServerTls>) {
        self.0.lock().push(Entry { service, source: Source::Own(tls) });
    }

    /// Lists a child of this process that has not announced itself yet. Unless it does, it counts as silent.
    pub fn expect(&self, service: ListedService) {
        let mut entries = self.0.lock();
        if !entries.iter().any(|entry| entry.is_replaced_by(&service)) {
            entries.push(Entry { service, source: Source::Heard(Instant::now()) });
        }
    }

    /// Notes an announcement. Returns whether it is the first of this process; `None` if the directory is full or a text is unusable.
    pub(crate) fn announce(&self, service: ListedService, now: Instant) -> Option<bool> {
        let is_usable = |text: &&String| text.len() <= TEXT_BYTES_MAX && !text.contains(char::is_control);
        let texts = [&service.kind, &service.group, &service.url, &service.instance, &service.topic];
        if !texts.iter().all(is_usable) || !service.unknown_tagged_fields.is_empty() {
            return None;
        }
        let mut entries = self.0.lock();
        let is_new = entries.iter().all(|entry| entry.service.instance != service.instance);
        entries.retain(|entry| !entry.is_replaced_by(&service));
        forget_silent(&mut entries, now);
        (entries.len() < SERVICES_MAX)
            .then(|| entries.push(Entry { service, source: Source::Heard(now) }))?;
        Some(is_new)
    }

    /// Forgets a service that stops, unless its successor is listed already.
    pub(crate) fn withdraw(&self, service: &ListedService) {
        self.0
            .lock()
            .retain(|entry| !entry.is_replaced_by(service) || entry.service.instance != service.instance);
    }

    pub(crate) fn list(&self, now: Instant) -> Vec<ListedService> {
        let mut entries = self.0.lock();
        forget_silent(&mut entries, now);
        let listed = |entry: &Entry| {
            let mut service = entry.service.clone();
            service.silent_ms = entry.silence(now).as_millis() as i64;
            if let Source::Own(tls) = &entry.source {
                service.certificate_end_ms =
                    tls.as_ref().and_then(ServerTls::certificate_expires_at_ms).unwrap_or(-1);
            }
            service
        };
        entries.iter().map(listed).collect()
    }

    /// Writes the services onto the page of metrics.
    pub fn write_metrics(&self, page: &mut Page) {
        for service in self.list(Instant::now()) {
            let labels = [&*service.kind, &service.group, &service.url];
            page.add(&items::services::UP, &labels, service_tags::is_alive(&service));
            if service.certificate_end_ms >= 0 {
                page.add(&items::services::CERTIFICATE_EXPIRY, &labels, service.certificate_end_ms / 1000);
            }
        }
    }
}

fn forget_silent(entries: &mut Vec<Entry>, now: Instant) {
    let is_forgotten = |entry: &Entry| {
        let ListedService { kind, group, .. } = &entry.service;
        let stands_in = |other: &Entry| {
            (&other.service.kind, &other.service.group) == (kind, group) && other.silence(now) < LEASE
        };
        entry.silence(now) > KEPT_ALONE
            || entry.silence(now) > KEPT_BESIDE_OTHERS && entries.iter().any(stands_in)
    };
    let mut verdicts = Vec::from_iter(entries.iter().map(is_forgotten)).into_iter();
    entries.retain(|_| verdicts.next() != Some(true));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn worker(group: &str, url: &str, instance: &str) -> ListedService {
        let [kind, group, url, instance] = ["connect", group, url, instance].map(str::to_owned);
        ListedService { kind, group, url, instance, ..Default::default() }
    }

    fn urls(directory: &ServiceDirectory, now: Instant) -> Vec<(String, bool)> {
        directory.list(now).iter().map(|it| (it.url.clone(), service_tags::is_alive(it))).collect()
    }

    #[test]
    fn a_silent_service_is_listed_for_a_day_unless_another_has_its_work() {
        let (directory, start) = (ServiceDirectory::default(), Instant::now());
        directory.announce(worker("a", "old", "1"), start);
        directory.announce(worker("b", "alone", "2"), start);
        let later = start + 2 * KEPT_BESIDE_OTHERS;
        directory.announce(worker("a", "new", "3"), later);
        assert_eq!(urls(&directory, later), [("alone".into(), false), ("new".into(), true)]);
        assert_eq!(urls(&directory, later + KEPT_ALONE), [("new".into(), false)]);
    }

    #[test]
    fn neither_a_predecessor_nor_a_client_removes_what_is_not_theirs() {
        let (directory, now) = (ServiceDirectory::default(), Instant::now());
        directory.add_own(worker("a", "own", "0"), None);
        let announced = ["1", "1", "2"].map(|instance| directory.announce(worker("a", "url", instance), now));
        assert_eq!(announced, [Some(true), Some(false), Some(true)]);
        [worker("a", "url", "1"), worker("a", "own", "0")].iter().for_each(|it| directory.withdraw(it));
        assert_eq!(directory.list(now).len(), 2);
        directory.withdraw(&worker("a", "url", "2"));
        assert_eq!(urls(&directory, now), [("own".into(), true)]);
    }

    #[test]
    fn announcements_cost_bounded_memory() {
        let (directory, now) = (ServiceDirectory::default(), Instant::now());
        assert_eq!(directory.announce(worker("a", &"u".repeat(TEXT_BYTES_MAX + 1), ""), now), None);
        let taken =
            (0..2 * SERVICES_MAX).filter_map(|it| directory.announce(worker("a", &it.to_string(), ""), now));
        assert_eq!(taken.count(), SERVICES_MAX);
    }
}
