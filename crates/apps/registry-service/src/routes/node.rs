//! The routes below `/v1/metadata`, and Milena's own routes for operators.

use client::admin::acls::AclOperation::AlterConfigs;
use registry::{Registry, RegistryError, Subject, SubjectVersion, object};
use schemas::json::Json;

use super::{Decided, without_content};
use crate::call::Call;
use crate::store::{Store, Table};

/// What a node knows about itself.
pub(crate) struct About<'a> {
    pub url: &'a str,
    pub leader: Option<&'a str>,
    pub group: &'a str,
    pub store: &'a Store,
    pub table: &'a Table,
}

pub(super) fn id(_: &Call, about: &About<'_>) -> Json {
    let clusters =
        object(&[("kafka-cluster", &about.store.cluster_id), ("schema-registry-cluster", &about.group)]);
    object(&[("scope", &object(&[("path", &Json::Array(Vec::new())), ("clusters", &clusters)])), ("id", &"")])
}

pub(super) fn version(_: &Call, _: &About<'_>) -> Json {
    object(&[("version", &env!("CARGO_PKG_VERSION")), ("commitId", &"milena")])
}

pub(super) fn deployment(_: &Call, _: &About<'_>) -> Json {
    object(&[("attributes", &Json::Array(Vec::new()))])
}

pub(super) fn status(call: &Call, About { url, leader, store, table, .. }: &About<'_>) -> Json {
    let mut conflicts = table.registry.conflicts();
    conflicts.retain(|place| call.rights.sees(&place.subject));
    object(&[
        ("url", url),
        ("leader", leader),
        ("offset", &Json::from(table.position.offset.0)),
        ("anomalies", &Json::from(table.anomalies)),
        ("conflicts", &conflicts),
        ("fault", &store.fault()),
    ])
}

pub(super) fn discard_conflict(call: &Call, registry: &Registry) -> Decided {
    call.rights.require(AlterConfigs, &Subject::default())?;
    let version = call.version()?.number().unwrap_or(-1);
    let place = SubjectVersion { subject: call.qualified(call.path.text("subject")), version };
    if !registry.conflicts().contains(&&place) {
        return Err(RegistryError::VersionNotFound(version).into());
    }
    without_content(registry.decide_discard_conflict(&place)?)
}
