//! Detects a start from a backup of the disks.
//!
//! A snapshot of a running broker looks like its disks after a power cut, and so claims to have every acknowledged record. Only the
//! cluster can know better. So while its replicated logs grow, a broker writes a new progress mark to its directories, and then amends its
//! registration with that mark. A directory with an older mark than the registration is a copy from before.

use std::sync::Arc;
use std::time::Duration;

use metadata::{BrokerRegistration, VersionRange};
use storage::log_dirs::LogDirs;
use tokio::time::sleep;

use crate::Broker;
use crate::lifecycle::{Registration, register};

/// The feature whose highest level is the mark. Its lowest level is 0, so every controller accepts and stores it.
const FEATURE: &str = "milena.progress";
/// How often there may be a new mark. Each is one record in the metadata log.
const INTERVAL: Duration = Duration::from_secs(60);
/// How long the report of a mark may take.
const REGISTRATION_TIMEOUT: Duration = Duration::from_secs(5);

/// Whether the directories are older than the last progress mark of this registration.
pub fn is_from_backup(registered: &BrokerRegistration, log_dirs: &LogDirs) -> bool {
    // The broker may have ended between the write of a mark and its report.
    mark(registered).is_some_and(|mark| !log_dirs.has_progress(registered.epoch, &[mark, after(mark)]))
}

/// Amends the registration `of` the running `broker` with new progress marks. Never ends.
#[io::boxed]
pub async fn report_progress(broker: Arc<Broker>, of: Registration) {
    let mut reported = 0;
    loop {
        sleep(INTERVAL).await;
        let position = replicated_position(&broker);
        if position != reported && report(&broker, &of).await {
            reported = position;
        }
    }
}

/// A number that changes when a log with other replicas grows.
fn replicated_position(broker: &Broker) -> i64 {
    let partitions = broker.partitions().all();
    let replicated = partitions.iter().filter(|it| it.leadership().replicas().len() > 1);
    replicated.fold(0, |sum, it| sum.wrapping_add(it.log().log_end_offset().0))
}

/// Writes and reports the next mark. Returns whether the controller has it.
async fn report(broker: &Broker, of: &Registration) -> bool {
    let (epoch, log_dirs) = (broker.identity().epoch, broker.partitions().log_dirs().clone());
    // An amendment would bring back failed directories, and lift cordons until the next heartbeat.
    let may_amend = |known: &BrokerRegistration| {
        known.epoch == epoch
            && known.is_active()
            && known.cordoned_directories.as_ref().is_none_or(Vec::is_empty)
            && log_dirs.online_ids() == of.directories
    };
    let next_mark = || {
        let image = broker.metadata().image();
        let known = image.cluster.broker(of.id).filter(|known| may_amend(known))?;
        Some(after(mark(known).unwrap_or(0)))
    };
    let Some(next) = next_mark() else { return false };
    let writing = log_dirs.clone();
    if let Err(error) = broker.partitions().blocking().run(move || writing.write_progress(epoch, next)).await
    {
        tracing::debug!(%error, "the progress mark was not written, and is retried");
        return false;
    }
    let mut amended = of.clone();
    amended.features.insert(FEATURE.to_owned(), VersionRange { min: 0, max: next });
    // The write may have taken long.
    next_mark() == Some(next)
        && register(broker.controller(), &amended, REGISTRATION_TIMEOUT, config::TakenId::Await).await.is_ok()
}

fn mark(registered: &BrokerRegistration) -> Option<i16> {
    registered.supported_features.get(FEATURE).map(|range| range.max)
}

fn after(mark: i16) -> i16 {
    mark.checked_add(1).unwrap_or(1)
}
