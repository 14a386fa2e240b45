//! The groups of a user: a tagged field in `DefaultPrincipalData` and `DelegationTokenRecord` (KIP-482).
//!
//! Apache Kafka skips it (`docs/decisions/0037-tokens-and-groups.md`).

use bytes::Bytes;

use crate::TaggedFields;

/// The number of the field. Those of Kafka begin at 0.
const TAG: u32 = 22_002;

/// The field with these encoded groups; no field for `None`.
pub fn field(groups: Option<Vec<u8>>) -> TaggedFields {
    groups.map(|groups| TaggedFields::of(TAG, &groups)).unwrap_or_default()
}

/// The encoded groups, if the field is there.
pub fn value(fields: &TaggedFields) -> Option<Bytes> {
    fields.iter().find(|(tag, _)| *tag == TAG).map(|(_, value)| value)
}
