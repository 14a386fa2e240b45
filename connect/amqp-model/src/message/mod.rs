//! A message (AMQP 1.0, section 3.2). Its sections stay encoded, so that consumers get the bytes of its producer.

mod artemis;
mod record;

use std::ops::Range;

pub use record::{Header, Record, Stored};

use crate::address::{self, Kind};
use crate::codec::{Fields, Value, Writer, check, codes};
use crate::error::{Condition, Error, malformed};

/// The limit for all sections before the body, which selectors search.
const FRONT_BYTES_MAX: usize = 256 << 10;
/// What a message costs in memory besides its bytes.
const OVERHEAD_BYTES: usize = 256;
const EXPIRY_FIELD: usize = 8;

/// The positions of `properties`.
pub(crate) mod field {
    pub(crate) const MESSAGE_ID: usize = 0;
    pub(crate) const USER_ID: usize = 1;
    pub(crate) const TO: usize = 2;
    pub(crate) const SUBJECT: usize = 3;
    pub(crate) const REPLY_TO: usize = 4;
    pub(crate) const CORRELATION_ID: usize = 5;
    pub(crate) const CREATION_TIME: usize = 9;
    pub(crate) const GROUP_ID: usize = 10;
    pub(crate) const GROUP_SEQUENCE: usize = 11;
}

/// A checked message.
#[derive(Clone, Debug, Default)]
pub struct Message {
    /// All sections but the header and the annotations of the delivery.
    bytes: Vec<u8>,
    annotations: Range<usize>,
    properties: Range<usize>,
    application: Range<usize>,
    body: Range<usize>,
    pub(crate) is_durable: bool,
    pub(crate) priority: u8,
    ttl_ms: Option<u32>,
    /// When the server got it; the timestamp of its record.
    pub(crate) arrived_ms: i64,
    pub(crate) expires_ms: Option<i64>,
    /// No consumer gets it earlier.
    pub(crate) due_ms: i64,
    /// A hash of its group, and whether it is the last message of that group.
    pub(crate) group: Option<(u64, bool)>,
    /// `None`: it is for the queue and the subscribers alike.
    pub(crate) kind: Option<Kind>,
    /// A hash of its producer's client id.
    pub(crate) origin: u64,
}

impl Message {
    /// Checks and copies the sections of a message. `arrived_ms` is the time from which its time to live and its delay count.
    ///
    /// # Errors
    /// If a value is damaged or nested too deeply, if sections are out of order, or if it asks to be repeated by a schedule.
    pub fn parse(mut rest: &[u8], arrived_ms: i64) -> Result<Self, Error> {
        let mut message =
            Self { priority: 4, arrived_ms, bytes: Vec::with_capacity(rest.len()), ..Self::default() };
        let (mut last, mut body) = (0, None::<Range<usize>>);
        while !rest.is_empty() {
            let (before, section) = (rest, Value::read(&mut rest)?);
            let Value::Described(code @ codes::HEADER..=codes::FOOTER, inner) = section else {
                return Err(malformed("a message has a value that is no section"));
            };
            let (value, is_body) = (Value::of(inner)?, (codes::DATA..=codes::VALUE).contains(&code));
            check(value, 0)?;
            let has_its_type = match code {
                codes::HEADER | codes::PROPERTIES | codes::SEQUENCE => matches!(value, Value::List(_)),
                codes::DATA => matches!(value, Value::Binary(_) | Value::Null),
                _ => code == codes::VALUE || matches!(value, Value::Map(_) | Value::Null),
            };
            let is_in_order =
                if is_body && body.is_some() { code == last && code != codes::VALUE } else { code > last };
            if !has_its_type || !is_in_order {
                return Err(malformed("a section of a message has a wrong type, or is out of order"));
            }
            last = code;
            let place = message.bytes.len()..message.bytes.len() + before.len() - rest.len();
            match code {
                codes::HEADER => message.read_header(section)?,
                codes::MESSAGE_ANNOTATIONS => message.annotations = place.clone(),
                codes::PROPERTIES => message.properties = place.clone(),
                codes::APPLICATION_PROPERTIES => message.application = place.clone(),
                codes::FOOTER => _ = body.get_or_insert(place.start..place.start),
                _ if is_body => body.get_or_insert(place.clone()).end = place.end,
                _ => {}
            }
            if code > codes::DELIVERY_ANNOTATIONS {
                message.bytes.extend_from_slice(&before[..place.len()]);
            }
        }
        message.body = body.unwrap_or(message.bytes.len()..message.bytes.len());
        if message.body.start > FRONT_BYTES_MAX {
            return Err(
                Condition::MessageSizeExceeded.because("the properties of a message have more than 256 KiB")
            );
        }
        message.read_times_and_group().map(|()| message)
    }

    fn read_header(&mut self, section: Value<'_>) -> Result<(), Error> {
        if let Some(header) = Fields::of(section)? {
            self.is_durable = header.flag(0)?;
            self.priority = header.number(1)?.map_or(4, |it| it.min(255) as u8);
            self.ttl_ms = header.number(2)?;
        }
        Ok(())
    }

    fn read_times_and_group(&mut self) -> Result<(), Error> {
        let mut due_ms = 0;
        for (name, value) in self.annotations().chain(self.application_properties()) {
            let number = || match value {
                Value::Null => Ok(0),
                Value::Double(number) => Ok(number as i64),
                _ => (value.integer().or_else(|| value.text()?.trim().parse().ok())).ok_or_else(|| {
                    Condition::InvalidField.because(format!("{name} must be a number of milliseconds"))
                }),
            };
            // A message that is sent again still has its earlier schedule, so the latest time counts.
            match name {
                "x-opt-delivery-time" | "_AMQ_SCHED_DELIVERY" => due_ms = number()?.max(due_ms),
                "x-opt-delivery-delay" | "AMQ_SCHEDULED_DELAY" => {
                    due_ms = self.arrived_ms.saturating_add(number()?).max(due_ms)
                }
                "AMQ_SCHEDULED_CRON" | "AMQ_SCHEDULED_REPEAT"
                    if !matches!(value, Value::Signed(0) | Value::Text("")) =>
                {
                    return Err(
                        Condition::NotImplemented.because(format!("this server repeats no message: {name}"))
                    );
                }
                _ => {}
            }
        }
        let (mut expires_ms, mut group) = (None, None);
        if let Some(properties) = self.properties() {
            expires_ms = properties.value(EXPIRY_FIELD).integer().filter(|time| *time > 0);
            let is_last = properties.value(field::GROUP_SEQUENCE) == Value::Unsigned(u32::MAX.into());
            group = properties.text(field::GROUP_ID)?.map(|id| (address::hash(id), is_last));
        }
        let of_ttl = self.ttl_ms.filter(|ttl| *ttl > 0).map(|ttl| self.arrived_ms.saturating_add(ttl.into()));
        (self.expires_ms, self.due_ms, self.group) = (expires_ms.or(of_ttl), due_ms, group);
        Ok(())
    }

    /// What it costs in memory, in bytes.
    pub fn weight(&self) -> usize {
        self.bytes.len() + OVERHEAD_BYTES
    }

    pub(crate) fn is_expired(&self, now_ms: i64) -> bool {
        self.expires_ms.is_some_and(|time| time <= now_ms)
    }

    fn section(&self, place: &Range<usize>) -> Value<'_> {
        match Value::of(&self.bytes[place.clone()]) {
            Ok(Value::Described(_, inner)) => Value::of(inner).unwrap_or(Value::Null),
            _ => Value::Null,
        }
    }

    pub(crate) fn annotations(&self) -> impl Iterator<Item = (&str, Value<'_>)> {
        self.section(&self.annotations).entries()
    }

    pub(crate) fn application_properties(&self) -> impl Iterator<Item = (&str, Value<'_>)> {
        self.section(&self.application).entries()
    }

    pub(crate) fn properties(&self) -> Option<Fields<'_>> {
        Fields::of(Value::of(&self.bytes[self.properties.clone()]).ok()?).ok()?
    }

    /// One of [`field`].
    pub(crate) fn property(&self, at: usize) -> Value<'_> {
        self.properties().map_or(Value::Null, |properties| properties.value(at))
    }

    /// `JMSCorrelationID`.
    pub(crate) fn correlation_id(&self) -> Option<std::borrow::Cow<'_, str>> {
        id_text(self.property(field::CORRELATION_ID))
    }

    /// The content of its first section of the body.
    pub(crate) fn body(&self) -> Value<'_> {
        self.section(&self.body)
    }

    /// The header of a delivery, which [`Self::sections`] follow.
    pub(crate) fn write_header(&self, failed_deliveries: u32, bytes: &mut Vec<u8>) {
        Writer::new(bytes).composite(codes::HEADER, &|header| {
            header.flag(self.is_durable).ubyte(self.priority);
            match self.ttl_ms {
                Some(ttl) => header.uint(ttl),
                None => header.nulls(1),
            };
            header.flag(false).uint(failed_deliveries);
        });
    }

    pub(crate) fn sections(&self) -> &[u8] {
        &self.bytes
    }

    /// The same message for a queue of dead letters, where it never expires and is not delayed. Two more properties say where it was,
    /// and why it left.
    pub(crate) fn as_dead_letter(&self, from: &str, reason: &str, now_ms: i64) -> Self {
        let mut bytes = Vec::new();
        Self { is_durable: true, priority: self.priority, ..Self::default() }.write_header(0, &mut bytes);
        let mut sections = Writer::new(&mut bytes);
        if !self.annotations.is_empty() {
            sections.encoded(&self.bytes[self.annotations.clone()]);
        }
        if let Some(properties) = self.properties() {
            sections.composite(codes::PROPERTIES, &|fields| {
                (0..13).for_each(|at| {
                    _ = fields.encoded(if at == EXPIRY_FIELD { &[] } else { properties.encoded(at) })
                });
            });
        }
        let added = [("deadLetterFrom", from), ("deadLetterReason", reason)];
        sections.descriptor(codes::APPLICATION_PROPERTIES).map(&|map| {
            let stays = |name: &str| !is_about_schedule(name) && added.iter().all(|(own, _)| *own != name);
            let entries = self.section(&self.application).encoded_entries().filter(|(name, _)| stays(name));
            entries.for_each(|(name, value)| _ = map.text(name).encoded(value));
            added.iter().for_each(|(name, value)| _ = map.text(name).text(value));
        });
        bytes.extend_from_slice(&self.bytes[self.body.start..]);
        // Only a message at the limit of its properties cannot be parsed again.
        let lasting =
            Self::parse(&bytes, now_ms).unwrap_or_else(|_| Self { expires_ms: None, ..self.clone() });
        Self { kind: Some(Kind::Queue), ..lasting }
    }
}

fn is_about_schedule(name: &str) -> bool {
    ["AMQ_SCHEDULED_", "_AMQ_SCHED_", "x-opt-delivery-"].iter().any(|it| name.starts_with(it))
}

/// A message id or a correlation id as Qpid JMS shows it, except that a string stays as it is.
pub(crate) fn id_text(id: Value<'_>) -> Option<std::borrow::Cow<'_, str>> {
    Some(match id {
        Value::Text(text) => text.into(),
        Value::Unsigned(number) => format!("ID:AMQP_ULONG:{number}").into(),
        Value::Binary(bytes) => format!("ID:AMQP_BINARY:{}", hex::encode_upper(bytes)).into(),
        Value::Uuid(id) => {
            let groups = [0..4, 4..6, 6..8, 8..10, 10..16].map(|group| hex::encode(&id[group]));
            format!("ID:AMQP_UUID:{}", groups.join("-")).into()
        }
        _ => return None,
    })
}
