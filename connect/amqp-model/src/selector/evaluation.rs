//! A selector applied to a message. A missing property is unknown, and each comparison of different types is false.

use std::borrow::Cow;
use std::cmp::Ordering;

use super::parser::{Expression, Wanted};
use crate::codec::Value;
use crate::message::{Message, field, id_text};

/// About a millisecond. A step looks at a property, or at a few letters.
const STEPS_MAX: i64 = 300_000;

#[derive(Clone, Debug, PartialEq)]
enum Found<'a> {
    Unknown,
    Bool(bool),
    Integer(i64),
    Decimal(f64),
    Text(Cow<'a, str>),
    /// Of a type that JMS does not have.
    Other,
}

/// The answer, and the steps for it; `None` if those are too many.
pub(super) fn is_true(
    condition: &Expression,
    message: &Message,
    failed_deliveries: u32,
) -> Option<(bool, i64)> {
    let mut evaluation = Evaluation { message, failed_deliveries, steps_left: STEPS_MAX };
    let is_true = evaluation.truth(condition) == Some(true);
    (evaluation.steps_left >= 0).then_some((is_true, STEPS_MAX - evaluation.steps_left))
}

struct Evaluation<'a> {
    message: &'a Message,
    failed_deliveries: u32,
    steps_left: i64,
}

impl<'a> Evaluation<'a> {
    /// `None` is unknown.
    fn truth(&mut self, expression: &'a Expression) -> Option<bool> {
        match self.value(expression) {
            Found::Bool(truth) => Some(truth),
            _ => None,
        }
    }

    fn value(&mut self, expression: &'a Expression) -> Found<'a> {
        self.steps_left -= 2;
        let truth = match expression {
            _ if self.steps_left < 0 => None,
            Expression::Null => None,
            Expression::Bool(truth) => Some(*truth),
            Expression::Integer(number) => return Found::Integer(*number),
            Expression::Decimal(number) => return Found::Decimal(*number),
            Expression::Text(text) => return Found::Text(text.into()),
            Expression::Name(name) => return self.named(name),
            Expression::Negative(inner) => return calculate("*", self.value(inner), Found::Integer(-1)),
            Expression::Calculate(operator, sides) => {
                return calculate(operator, self.value(&sides[0]), self.value(&sides[1]));
            }
            Expression::Not(inner) => self.truth(inner).map(|truth| !truth),
            Expression::And(parts) => junction(false, &mut parts.iter().map(|it| self.truth(it))),
            Expression::Or(parts) => junction(true, &mut parts.iter().map(|it| self.truth(it))),
            Expression::Compare(operator, sides) => {
                compare(operator, &self.value(&sides[0]), &self.value(&sides[1]))
            }
            Expression::Between(parts) => {
                let [value, low, high] = parts.each_ref().map(|it| self.value(it));
                junction(false, &mut [compare(">=", &value, &low), compare("<=", &value, &high)].into_iter())
            }
            Expression::IsNull(inner) => Some(self.value(inner) == Found::Unknown),
            Expression::In(inner, texts) => match self.value(inner) {
                Found::Unknown => None,
                found => Some(matches!(found, Found::Text(text) if texts.contains(&*text))),
            },
            Expression::Like(inner, pattern) => match self.value(inner) {
                Found::Unknown => None,
                found => Some(matches!(found, Found::Text(text) if self.is_like(&text, pattern))),
            },
        };
        truth.map_or(Found::Unknown, Found::Bool)
    }

    fn named(&mut self, name: &str) -> Found<'a> {
        let message = self.message;
        let text = |text: Option<Cow<'a, str>>| text.map_or(Found::Unknown, Found::Text);
        let mut property = |at| {
            self.steps_left -= 20 + message.weight().min(256 << 10) as i64 / 256;
            message.property(at)
        };
        let value = match name {
            "JMSDeliveryMode" => {
                Value::Text(if message.is_durable { "PERSISTENT" } else { "NON_PERSISTENT" })
            }
            "AMQDurable" => Value::Text(if message.is_durable { "DURABLE" } else { "NON_DURABLE" }),
            "JMSPriority" | "AMQPriority" => Value::Signed(message.priority.min(9).into()),
            "JMSExpiration" | "AMQExpiration" => Value::Signed(message.expires_ms.unwrap_or(0)),
            "JMSRedelivered" => Value::Bool(self.failed_deliveries > 0),
            "JMSXDeliveryCount" => Value::Signed(i64::from(self.failed_deliveries) + 1),
            "JMSTimestamp" | "AMQTimestamp" => {
                Value::Signed(property(field::CREATION_TIME).integer().unwrap_or(0))
            }
            "JMSType" => property(field::SUBJECT),
            "JMSXGroupID" | "AMQGroupID" => property(field::GROUP_ID),
            "JMSXGroupSeq" => property(field::GROUP_SEQUENCE),
            "JMSCorrelationID" => return text(id_text(property(field::CORRELATION_ID))),
            "JMSMessageID" | "AMQUserID" => {
                let shown = |id: Cow<'a, str>| {
                    if id.starts_with("ID:") { id } else { format!("ID:AMQP_NO_PREFIX:{id}").into() }
                };
                return text(id_text(property(field::MESSAGE_ID)).map(shown));
            }
            "JMSXUserID" if let Value::Binary(user) = property(field::USER_ID) => {
                return Found::Text(String::from_utf8_lossy(user));
            }
            _ => {
                let mut properties = message.application_properties().inspect(|(known, value)| {
                    self.steps_left -= 4 + (known.len() + value.text().map_or(0, str::len)) as i64 / 64;
                });
                properties.find(|(known, _)| *known == name).map_or(Value::Null, |(_, value)| value)
            }
        };
        match value {
            Value::Null => Found::Unknown,
            Value::Bool(truth) => Found::Bool(truth),
            Value::Float(number) => Found::Decimal(number.into()),
            Value::Double(number) => Found::Decimal(number),
            Value::Text(text) | Value::Symbol(text) => Found::Text(text.into()),
            other => other.integer().map_or(Found::Other, Found::Integer),
        }
    }

    /// After a mismatch, the last `%` takes one more letter.
    fn is_like(&mut self, text: &str, mut pattern: &[Wanted]) -> bool {
        let (mut letters, mut retry) = (text.chars(), None);
        while self.steps_left >= 0 {
            self.steps_left -= 1;
            let wanted = pattern.split_off_first();
            if wanted == Some(&Wanted::AnyMany) {
                if pattern.is_empty() {
                    return true;
                }
                retry = Some((letters.clone(), pattern));
                continue;
            }
            match (wanted, letters.next(), &mut retry) {
                (None, None, _) => return true,
                (Some(Wanted::AnyOne), Some(_), _) => {}
                (Some(Wanted::This(wanted)), Some(letter), _) if *wanted == letter => {}
                (_, Some(_), Some((from, behind))) => {
                    (_, letters, pattern) = (from.next(), from.clone(), *behind)
                }
                _ => return false,
            }
        }
        false
    }
}

/// `decisive` is the value of a part that is the value of all: false for AND, true for OR.
fn junction(decisive: bool, parts: &mut dyn Iterator<Item = Option<bool>>) -> Option<bool> {
    let mut result = Some(!decisive);
    for part in parts {
        match part {
            Some(truth) if truth == decisive => return part,
            Some(_) => {}
            None => result = None,
        }
    }
    result
}

fn decimal(found: &Found<'_>) -> Option<f64> {
    match found {
        Found::Integer(number) => Some(*number as f64),
        Found::Decimal(number) => Some(*number),
        _ => None,
    }
}

fn compare(operator: &str, left: &Found<'_>, right: &Found<'_>) -> Option<bool> {
    let order = match (left, right) {
        (Found::Unknown, _) | (_, Found::Unknown) => return None,
        (Found::Integer(left), Found::Integer(right)) => Some(left.cmp(right)),
        (Found::Text(left), Found::Text(right)) => Some(left.cmp(right)),
        (Found::Bool(left), Found::Bool(right)) => Some(left.cmp(right)),
        _ => match decimal(left).zip(decimal(right)) {
            Some((left, right)) => left.partial_cmp(&right),
            None => return Some(false),
        },
    };
    Some(match operator {
        "=" => order.is_some_and(Ordering::is_eq),
        "<>" => order.is_none_or(Ordering::is_ne),
        "<" => order.is_some_and(Ordering::is_lt),
        "<=" => order.is_some_and(Ordering::is_le),
        ">" => order.is_some_and(Ordering::is_gt),
        _ => order.is_some_and(Ordering::is_ge),
    })
}

/// A quotient keeps its fraction, as in ActiveMQ and Artemis.
fn calculate<'a>(operator: &str, left: Found<'_>, right: Found<'_>) -> Found<'a> {
    match (operator, &left, &right) {
        ("+", Found::Integer(left), Found::Integer(right)) => Found::Integer(left.wrapping_add(*right)),
        ("-", Found::Integer(left), Found::Integer(right)) => Found::Integer(left.wrapping_sub(*right)),
        ("*", Found::Integer(left), Found::Integer(right)) => Found::Integer(left.wrapping_mul(*right)),
        _ => decimal(&left).zip(decimal(&right)).map_or(Found::Unknown, |(left, right)| {
            Found::Decimal(match operator {
                "+" => left + right,
                "-" => left - right,
                "*" => left * right,
                "/" => left / right,
                _ => left % right,
            })
        }),
    }
}
