//! How services are announced and listed: a tagged field in the requests and responses of DescribeCluster (KIP-482).
//!
//! Apache Kafka skips the field, and so knows no services (`docs/decisions/0049-the-cluster-knows-its-services.md`).

use std::time::Duration;

pub use crate::private_messages::service_list::{ListedService, ServiceList};
use crate::{Reader, TaggedFields, Writer};

/// The number of the field. Those of Kafka begin at 0.
const TAG: u32 = 22_004;
/// The size of a field beyond which it is not read.
const BYTES_MAX: usize = 1 << 20;

/// How often a service announces itself.
pub const INTERVAL: Duration = Duration::from_secs(5);
/// After this silence, a service counts as down.
pub const LEASE: Duration = Duration::from_secs(20);

/// The field. In a request, the list has the sender's own service or none; in a response, all that the broker knows.
pub fn field(list: &ServiceList) -> TaggedFields {
    let mut writer = Writer::new();
    list.encode(&mut writer, 0).map(|()| TaggedFields::of(TAG, writer.as_slice())).unwrap_or_default()
}

/// The list, if the field is there and can be read.
pub fn list(fields: &TaggedFields) -> Option<ServiceList> {
    let (_, value) = fields.iter().find(|(tag, value)| *tag == TAG && value.len() <= BYTES_MAX)?;
    ServiceList::decode(&mut Reader::new(value), 0).ok()
}

/// Whether the service has announced itself within [`LEASE`].
pub fn is_alive(service: &ListedService) -> bool {
    service.silent_ms < LEASE.as_millis() as i64
}
