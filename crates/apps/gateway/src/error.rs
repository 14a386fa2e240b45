//! Errors of all routes, with the codes of Confluent's REST Proxy. The first three digits of a code are the HTTP status.

use std::fmt::Display;

use client::admin::Outcomes;
use client::{ClientError, ErrorCause, ErrorCode};
use web_api::{Refusal, Response, StatusCode};

use crate::json::{Json, object};

/// Messages can quote the input, and a stream holds thousands of them.
const MESSAGE_BYTES_MAX: usize = 1000;

pub(crate) type Result<T, E = ApiError> = std::result::Result<T, E>;

/// The field `error_code`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Code {
    BadRequest = 400,
    RefusedByKafka = 40002,
    LoginEnded = 40101,
    Denied = 40301,
    NotFound = 404,
    UnknownTopic = 40401,
    UnknownPartition = 40402,
    /// A consumer instance in v2, and a topic in v3.
    UnknownResource = 40403,
    OtherFormat = 40601,
    Undecodable = 40801,
    NotLocked = 409,
    InstanceExists = 40902,
    IllegalState = 40903,
    TooLarge = 413,
    UnsupportedType = 415,
    InvalidBody = 422,
    KeySchemaMissing = 42201,
    ValueSchemaMissing = 42202,
    DataMismatch = 42203,
    InvalidConsumer = 42204,
    InvalidSchema = 42205,
    SchemaUnavailable = 42207,
    InvalidBatch = 42208,
    Kafka = 50002,
    Retriable = 50003,
}

impl Code {
    pub(crate) fn because(self, message: impl Display) -> ApiError {
        ApiError::new(self as i32, &message)
    }
}

/// Why a request, or one of its records, has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiError {
    pub(crate) code: i32,
    pub(crate) message: String,
    /// Adds headers such as `Retry-After`.
    refusal: Option<Box<Refusal>>,
}

impl ApiError {
    fn new(code: i32, message: &dyn Display) -> Self {
        let mut message = message.to_string();
        if message.len() > MESSAGE_BYTES_MAX {
            message = format!("{}…", &message[..message.floor_char_boundary(MESSAGE_BYTES_MAX)]);
        }
        Self { code, message, refusal: None }
    }

    pub(crate) fn is(&self, code: Code) -> bool {
        self.code == code as i32
    }

    /// Names the part of the request that has failed.
    pub(crate) fn about(self, subject: impl Display) -> Self {
        Self { message: format!("{subject}: {}", self.message), ..self }
    }

    /// The error with the code that v3 has for it.
    pub(crate) fn in_v3(self) -> Self {
        if self.is(Code::UnknownTopic) { Code::UnknownResource.because(self.message) } else { self }
    }

    pub(crate) fn status(&self) -> StatusCode {
        let status = if self.code < 1000 { self.code } else { self.code / 100 };
        StatusCode::from_u16(status as u16).expect("a code begins with a status")
    }

    pub(crate) fn json(&self) -> Json {
        object! { "error_code": self.code, "message": self.message }
    }

    pub(crate) fn response(&self, media_type: &'static str) -> Response {
        let mut body = self.json().0;
        body.push(b'\n');
        match &self.refusal {
            Some(refusal) => refusal.response(media_type, body),
            None => Response::new(self.status(), media_type, body),
        }
    }
}

impl From<Refusal> for ApiError {
    fn from(refusal: Refusal) -> Self {
        let error = Self::new(refusal.status().as_u16().into(), &refusal);
        Self { refusal: Some(Box::new(refusal)), ..error }
    }
}

impl From<ClientError> for ApiError {
    fn from(error: ClientError) -> Self {
        use ClientError as E;
        let code = match &error {
            E::NoSuchPartition { .. } => Code::UnknownPartition,
            E::RecordTooLarge { .. } => Code::TooLarge,
            E::NotAssigned { .. } | E::NotSubscribed | E::OtherSubscription => Code::IllegalState,
            E::Pattern { .. } | E::Batch { .. } => Code::BadRequest,
            _ if error.known_cause() == Some(ErrorCause::FieldTooLong) => Code::BadRequest,
            E::BufferExhausted { .. } | E::DeliveryTimeout { .. } | E::CallTimeout { .. } => Code::Retriable,
            _ => match error.code().and_then(of_broker) {
                Some(code) => code,
                None if error.is_retriable() => Code::Retriable,
                None => Code::Kafka,
            },
        };
        code.because(error)
    }
}

/// The code for an error that the request has caused.
fn of_broker(code: ErrorCode) -> Option<Code> {
    use ErrorCode as E;
    Some(match code {
        E::SaslAuthenticationFailed => Code::LoginEnded,
        E::TopicAuthorizationFailed | E::GroupAuthorizationFailed | E::ClusterAuthorizationFailed => {
            Code::Denied
        }
        E::UnknownTopicOrPartition => Code::UnknownTopic,
        E::GroupIdNotFound => Code::NotFound,
        E::InvalidRecordState => Code::NotLocked,
        E::MessageTooLarge | E::RecordListTooLarge | E::OffsetMetadataTooLarge => Code::TooLarge,
        E::InvalidConfig
        | E::InvalidGroupId
        | E::InvalidPartitions
        | E::InvalidRecord
        | E::InvalidReplicaAssignment
        | E::InvalidReplicationFactor
        | E::InvalidRequest
        | E::InvalidTimestamp
        | E::InvalidTopicException
        | E::PolicyViolation
        | E::SecurityDisabled
        | E::TopicAlreadyExists
        | E::TopicDeletionDisabled
        | E::UnsupportedVersion => Code::RefusedByKafka,
        _ => return None,
    })
}

/// The result of an admin call about one item.
pub(crate) fn only<K, T>(outcomes: Outcomes<K, T>) -> Result<T> {
    let outcome = outcomes.into_values().next();
    Ok(outcome.ok_or_else(|| Code::Kafka.because("the broker's response lacks the requested data"))??)
}

/// The results of an admin call about the items of a list. Items that were deleted since the listing, or that the user may not see, are
/// left out. Any other error fails the whole list.
pub(crate) fn visible<K, T>(outcomes: Outcomes<K, T>) -> Result<Vec<(K, T)>> {
    let mut items = Vec::new();
    for (key, outcome) in outcomes {
        match outcome.map_err(ApiError::from) {
            Ok(item) => items.push((key, item)),
            Err(error) if matches!(error.status(), StatusCode::NOT_FOUND | StatusCode::FORBIDDEN) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(items)
}
