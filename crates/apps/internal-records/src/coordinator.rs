//! Records of `__consumer_offsets`, `__share_group_state` and `__transaction_state`.

use protocol::FieldValue;
use protocol::layout::{Family, Layout};

use crate::{data, read};

/// The states of a transaction by their numbers in the log.
const STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];

/// Whose log a record is from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Coordinator {
    /// `__consumer_offsets`.
    Group,
    /// `__share_group_state`.
    Share,
    /// `__transaction_state`.
    Transaction,
}

/// A decoded record.
#[derive(Debug, PartialEq)]
pub struct CoordinatorRecord {
    /// The number of its type.
    pub record_type: i16,
    /// The fields of the key.
    pub key: FieldValue,
    /// The version and the fields of the value; `None` for a tombstone.
    pub value: Option<(i16, FieldValue)>,
}

/// Why a record is not decoded.
#[derive(Debug, PartialEq, Eq)]
pub enum Unreadable {
    /// The coordinator has no type with this number.
    UnknownType(i16),
    /// Any other reason, in Kafka's words.
    Damaged(String),
}

impl Coordinator {
    /// Decodes a record of its log. The state of a transaction is given by its name.
    ///
    /// # Errors
    /// If key or value are not those of such a record.
    pub fn decode(self, key: &[u8], value: Option<&[u8]>) -> Result<CoordinatorRecord, Unreadable> {
        let (of_keys, of_values) = match self {
            Self::Group => (Family::GroupKey, Family::GroupValue),
            Self::Share => (Family::ShareKey, Family::ShareValue),
            Self::Transaction => (Family::TransactionKey, Family::TransactionValue),
        };
        let (record_type, key) = numbered(key, "key")?;
        let layout = |family| Layout::find(family, record_type).ok_or(Unreadable::UnknownType(record_type));
        let key = fields(layout(of_keys)?, key, record_type, "key")?;
        let Some(value) = value else { return Ok(CoordinatorRecord { record_type, key, value: None }) };
        let (layout, (version, value)) = (layout(of_values)?, numbered(value, "value")?);
        if !(0..=layout.version_max).contains(&version) {
            let reason = format!("Found an unknown record version {version} for {record_type} type");
            return Err(Unreadable::Damaged(reason));
        }
        let mut value = fields(layout, value, version, "value")?;
        if let Some(status) = value.field_mut("transactionStatus")
            && let FieldValue::Integer(number) = *status
        {
            let name = usize::try_from(number).ok().and_then(|at| STATES.get(at));
            *status = FieldValue::Text(name.map_or_else(|| number.to_string(), |name| (*name).to_owned()));
        }
        Ok(CoordinatorRecord { record_type, key, value: Some((version, value)) })
    }
}

impl CoordinatorRecord {
    /// In a classic group of consumers, replaces the bytes of subscriptions and assignments by their fields, where they
    /// can be read.
    pub fn decode_members(&mut self) {
        let Some((_, value)) = &mut self.value else { return };
        if !matches!(value.field_mut("protocolType"), Some(FieldValue::Text(protocol)) if protocol == "consumer")
        {
            return;
        }
        let Some(FieldValue::List(members)) = value.field_mut("members") else { return };
        for member in members {
            for (field, layout) in [
                ("subscription", "ConsumerProtocolSubscription"),
                ("assignment", "ConsumerProtocolAssignment"),
            ] {
                if let Some(value) = member.field_mut(field)
                    && let FieldValue::Bytes(bytes) = value
                    && let Ok((version, bytes)) = numbered(bytes, field)
                    && let Ok(fields) = data(layout, bytes, version)
                {
                    *value = fields;
                }
            }
        }
    }
}

/// The number that keys and values begin with, and the rest.
fn numbered<'a>(bytes: &'a [u8], part: &str) -> Result<(i16, &'a [u8]), Unreadable> {
    let short = || Unreadable::Damaged(format!("Could not read version from {part}'s buffer."));
    bytes.split_first_chunk().map(|(number, rest)| (i16::from_be_bytes(*number), rest)).ok_or_else(short)
}

fn fields(layout: &Layout, bytes: &[u8], version: i16, part: &str) -> Result<FieldValue, Unreadable> {
    read(layout, bytes, version).map_err(|reason| {
        Unreadable::Damaged(format!(
            "Could not read record with version {version} from {part}'s buffer due to: {reason}."
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_type_is_not_damage() {
        assert_eq!(
            Coordinator::Transaction.decode(b"\x00\x02\x00\x01g", None),
            Err(Unreadable::UnknownType(2))
        );
        assert!(
            Coordinator::Group.decode(b"\x00\x02\x00\x01g", None).is_ok_and(|record| record.value.is_none())
        );
        let reason = "Could not read record with version 2 from key's buffer due to: Error reading byte array of 2 \
                      byte(s): only 1 byte(s) available.";
        assert_eq!(
            Coordinator::Group.decode(b"\x00\x02\x00\x02g", None),
            Err(Unreadable::Damaged(reason.to_owned()))
        );
    }
}
