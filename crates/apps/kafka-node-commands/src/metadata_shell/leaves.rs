//! The parts of an image as Kafka's classes print them.

use std::collections::BTreeMap;
use std::fmt::Display;

use kafka_commands::print::joined;
use metadata::{
    BrokerRegistration, ControllerRegistration, Endpoint, LeaderRecoveryState, PartitionImage, Provenance,
    VersionRange,
};
use security::acl::Acl;
use terminal::output::words;

pub(super) fn broker(it: &BrokerRegistration) -> String {
    // Java compares the halves of an id as signed numbers.
    let mut directories = it.directories.clone();
    directories.sort_by_key(|id| {
        id.as_bytes().as_chunks().0.iter().map(|half| i64::from_be_bytes(*half)).collect::<Vec<_>>()
    });
    format!(
        "BrokerRegistration(id={}, epoch={}, incarnationId={}, {}, rack={}, fenced={}, inControlledShutdown={}, \
         isMigratingZkBroker={}, directories={}, cordonedDirectories={})",
        it.id,
        it.epoch,
        it.incarnation_id,
        offers(&it.listeners, &it.supported_features),
        optional(it.rack.as_deref()),
        it.fenced,
        it.in_controlled_shutdown,
        it.is_migrating_zk_broker,
        list(&directories),
        it.cordoned_directories.as_ref().map_or_else(|| "null".to_owned(), list),
    )
}

pub(super) fn controller(it: &ControllerRegistration) -> String {
    format!(
        "ControllerRegistration(id={}, incarnationId={}, zkMigrationReady={}, {})",
        it.id,
        it.incarnation_id,
        it.zk_migration_ready,
        offers(&it.listeners, &it.supported_features)
    )
}

/// The listeners and features of a node.
fn offers(listeners: &BTreeMap<String, Endpoint>, features: &BTreeMap<String, VersionRange>) -> String {
    let listeners = listeners.iter().map(|(name, Endpoint { host, port, security_protocol })| {
        format!(
            "Endpoint(listenerName='{name}', securityProtocol={}, host='{host}', port={port})",
            security_protocol.name()
        )
    });
    let features = features.iter().map(|(name, &VersionRange { min, max })| match max {
        _ if min == max => format!("{name}: {min}"),
        i16::MAX => format!("{name}: {min}+"),
        _ => format!("{name}: {min}-{max}"),
    });
    format!("listeners={}, supportedFeatures={{{}}}", list(listeners), joined(features, ", "))
}

pub(super) fn partition(it: &PartitionImage) -> String {
    format!(
        "PartitionRegistration(replicas={}, directories={}, isr={}, removingReplicas={}, addingReplicas={}, elr={}, \
         lastKnownElr={}, leader={}, leaderRecoveryState={}, leaderEpoch={}, partitionEpoch={})",
        list(&it.replicas),
        list(&it.directories),
        list(&it.isr),
        list(&it.removing_replicas),
        list(&it.adding_replicas),
        list(&it.eligible_leader_replicas),
        list(&it.last_known_eligible),
        it.leader.map_or(-1, |leader| leader.0),
        match it.leader_recovery_state {
            LeaderRecoveryState::Recovered => "RECOVERED",
            LeaderRecoveryState::Recovering => "RECOVERING",
        },
        it.leader_epoch,
        it.partition_epoch
    )
}

pub(super) fn acl(it: &Acl) -> String {
    format!(
        "StandardAcl[resourceType={}, resourceName={}, patternType={}, principal={}, host={}, operation={}, \
         permissionType={}]",
        it.resource_type.name(),
        it.resource_name,
        it.pattern_type.name(),
        it.principal,
        it.host,
        it.operation.name(),
        it.permission_type.name()
    )
}

pub(super) fn provenance(Provenance { offset, epoch, append_time_ms }: Provenance) -> String {
    let time = if append_time_ms < 0 {
        "1969-12-31T23:59:59.999Z".to_owned()
    } else {
        words::time_ms(append_time_ms)
    };
    // Java omits the zeros at the end of a fraction.
    let time = time.trim_end_matches(['Z', '0']).trim_end_matches('.');
    format!("offset {offset}, epoch {epoch}, time {time}Z[UTC]")
}

pub(super) fn optional(text: Option<&str>) -> String {
    text.map_or_else(|| "Optional.empty".to_owned(), |text| format!("Optional[{text}]"))
}

fn list(items: impl IntoIterator<Item = impl Display>) -> String {
    format!("[{}]", joined(items, ", "))
}

#[test]
fn a_time_has_no_zeros_at_the_end_of_its_fraction() {
    let time = |append_time_ms| provenance(Provenance { append_time_ms, ..Provenance::NONE });
    assert_eq!(time(10_000), "offset -1, epoch -1, time 1970-01-01T00:00:10Z[UTC]");
    assert_eq!(time(10_050), "offset -1, epoch -1, time 1970-01-01T00:00:10.05Z[UTC]");
}
