//! Message selectors (Jakarta Messaging 3.1, section 3.8.1): a part of SQL's conditions, with three truth values.

mod evaluation;
mod parser;
#[cfg(test)]
mod selector_test;
mod tokens;

use crate::address::hash;
use crate::error::{Condition, Error};
use crate::message::Message;
use parser::Expression;
use tokens::Token;

const TEXT_BYTES_MAX: usize = 32 << 10;
/// Each id costs a look-up in the index whenever a view skips messages.
const CORRELATION_IDS_MAX: usize = 100;
/// Names with a value in ActiveMQ or Artemis, and without one here.
const UNSUPPORTED: [&str; 6] =
    ["AMQAddress", "AMQSize", "JMSActiveMQBrokerInTime", "JMSDeliveryTime", "JMSDestination", "JMSReplyTo"];

/// A checked selector.
#[derive(Clone, Debug)]
pub struct Selector {
    pub(crate) text: String,
    condition: Expression,
    /// The hashes of a few correlation ids, if only messages with one of them can match.
    pub(crate) correlation_ids: Option<Vec<u64>>,
}

impl Selector {
    /// `None` for a text without anything in it, which selects all messages.
    ///
    /// # Errors
    /// If the text is no condition, has more than 32 KiB, or is nested more than 100 levels deep.
    pub fn parse(text: &str) -> Result<Option<Self>, Error> {
        let parsed = match text.trim() {
            "" => return Ok(None),
            _ if text.len() > TEXT_BYTES_MAX => Err("it has more than 32 KiB".to_owned()),
            _ => tokens::split(text).and_then(parser::condition),
        };
        let invalid = |reason| Condition::InvalidField.because(format!("invalid selector: {reason}: {text}"));
        let condition = parsed.map_err(invalid)?;
        let correlation_ids = correlation_ids(&condition).filter(|ids| ids.len() <= CORRELATION_IDS_MAX);
        Ok(Some(Self { text: text.to_owned(), condition, correlation_ids }))
    }

    /// Rejects the selector of a new consumer if one of its names would never have a value. Stored selectors are not checked.
    pub(crate) fn check_names(&self) -> Result<(), Error> {
        for token in tokens::split(&self.text).into_iter().flatten() {
            // For Artemis, `m.` starts the name of an annotation.
            if let Token::Name(name) = token
                && (UNSUPPORTED.contains(&&*name) || name.starts_with("m.x-"))
            {
                let text = format!("invalid selector: this server cannot select by {name}: {}", self.text);
                return Err(Condition::InvalidField.because(text));
            }
        }
        Ok(())
    }

    /// Whether the condition is true for a message that has failed in so many deliveries; and the steps, of a few nanoseconds each.
    ///
    /// # Errors
    /// If the answer takes so many steps that it would hold up other clients.
    pub fn matches(&self, message: &Message, failed_deliveries: u32) -> Result<(bool, i64), Error> {
        evaluation::is_true(&self.condition, message, failed_deliveries).ok_or_else(|| {
            Condition::ResourceLimitExceeded
                .because(format!("the selector takes too long for a message: {}", self.text))
        })
    }
}

/// The hashes of the correlation ids without which a condition cannot be true.
fn correlation_ids(condition: &Expression) -> Option<Vec<u64>> {
    let is_id = |it: &Expression| matches!(it, Expression::Name(name) if name == "JMSCorrelationID");
    match condition {
        Expression::Compare("=", sides) => match &**sides {
            [name, Expression::Text(id)] | [Expression::Text(id), name] if is_id(name) => {
                Some(vec![hash(id)])
            }
            _ => None,
        },
        Expression::In(name, ids) if is_id(name) => Some(ids.iter().map(|id| hash(id)).collect()),
        Expression::And(parts) => parts.iter().find_map(correlation_ids),
        Expression::Or(parts) => {
            Some(parts.iter().map(correlation_ids).collect::<Option<Vec<_>>>()?.concat())
        }
        _ => None,
    }
}
