//! The errors of the clients.

use std::time::Duration;

use types::{ErrorCode, Offset, TopicPartition};

/// An error of a client. It can be cloned, because all records of a batch fail with the same error.
///
/// ```
/// use milena_client::ErrorCode;
/// use milena_client::admin::{Admin, Effect, NewTopic};
///
/// #[tokio::main]
/// async fn main() -> Result<(), Box<dyn std::error::Error>> {
///     let servers = "localhost:9092";
///     # let node = embedded::Milena::builder().start()?;
///     # let servers = node.bootstrap();
///     let admin = Admin::builder(servers).build()?;
///     let topic = NewTopic { name: "orders".to_owned(), ..NewTopic::default() };
///     for created in admin.create_topics(&[topic], Effect::Apply).await?.into_values() {
///         match created {
///             Err(error) if error.code() == Some(ErrorCode::TopicAlreadyExists) => println!("it exists"),
///             created => println!("the id is {}", created?.id),
///         }
///     }
///     Ok(())
/// }
/// ```
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClientError {
    /// `bootstrap.servers` is empty.
    #[error("no bootstrap server is given")]
    NoBootstrapServer,
    /// No connection could be opened, so nothing was sent. Retrying does not help if the broker refuses the
    /// login, or if TLS fails with the present certificates and settings (KIP-152): see
    /// [`Self::is_login_refused`] and [`Self::is_tls_failure`].
    #[error("broker {address} {}", obstacle.explain(reason))]
    #[non_exhaustive]
    Unreachable {
        /// The broker, as `host:port`.
        address: String,
        /// The reason: an error of the operating system, of TLS or of the login.
        reason: String,
        /// The step that failed.
        obstacle: Obstacle,
    },
    /// The connection was lost before the response arrived. The broker may have processed the request.
    #[error("the connection to broker {address} was lost: {reason}")]
    #[non_exhaustive]
    Disconnected {
        /// The broker, as `host:port`.
        address: String,
        /// The error of the connection.
        reason: String,
        /// See [`Self::known_cause`].
        cause: Option<ErrorCause<'static>>,
    },
    /// No response arrived in time. The broker may have processed the request. The connection is not used
    /// again.
    #[error("broker {address} did not answer {api} within {} ms", after.as_millis())]
    #[non_exhaustive]
    Timeout {
        /// The broker, as `host:port`.
        address: String,
        /// Kafka's name of the API, such as `Metadata`.
        api: &'static str,
        /// The time limit, `request.timeout.ms`.
        after: Duration,
    },
    /// The broker and this client have no version of the API in common.
    #[error("broker {address} and this client have no version of {api} in common")]
    #[non_exhaustive]
    UnsupportedApi {
        /// The broker, as `host:port`.
        address: String,
        /// Kafka's name of the API.
        api: &'static str,
    },
    /// The node closed the connection after a request that only Milena supports, such as that of
    /// [`Admin::why_group`](crate::admin::Admin::why_group).
    #[error(
        "broker {address} does not support this request: it is Apache Kafka, or another version of Milena"
    )]
    #[non_exhaustive]
    NotMilena {
        /// The broker, as `host:port`.
        address: String,
    },
    /// The response could not be decoded, or the request has a field that the version in use does not
    /// support.
    #[error("{api}: {reason}")]
    #[non_exhaustive]
    Malformed {
        /// Kafka's name of the API.
        api: &'static str,
        /// What is wrong with the request or response.
        reason: String,
        /// See [`Self::known_cause`].
        cause: Option<ErrorCause<'static>>,
    },
    /// The broker answered the whole request with an error.
    #[error("{api}: {code}")]
    #[non_exhaustive]
    Server {
        /// Kafka's name of the API.
        api: &'static str,
        /// The error code in the response.
        code: ErrorCode,
    },
    /// The broker answered with an error for one item of the request, such as a topic, a partition or a
    /// group.
    #[error("{subject}: {code}{}", text(message))]
    #[non_exhaustive]
    Topic {
        /// The item: for example a topic, or a topic and partition.
        subject: String,
        /// The error code in the response.
        code: ErrorCode,
        /// The error message, if there is one.
        message: Option<String>,
        /// See [`Self::known_cause`].
        cause: Option<ErrorCause<'static>>,
    },
    /// The topic has no partition with this index.
    #[error("{topic} has partitions 0 to {}, not {partition}", partitions - 1)]
    #[non_exhaustive]
    NoSuchPartition {
        /// The name of the topic.
        topic: String,
        /// The index of the partition that was requested.
        partition: i32,
        /// The number of partitions that the topic has.
        partitions: i32,
    },
    /// The record is larger than `max.request.size`.
    #[error("a record of {size} bytes is larger than max.request.size, which is {limit}")]
    #[non_exhaustive]
    RecordTooLarge {
        /// Size of the record in bytes, before compression.
        size: usize,
        /// The limit in bytes, `max.request.size`.
        limit: usize,
    },
    /// The records could not be encoded as a batch.
    #[error("records cannot be batched: {reason}")]
    #[non_exhaustive]
    Batch {
        /// Why they could not be encoded.
        reason: String,
    },
    /// A response to a Fetch request contains bytes that are not a record batch, or a batch with a wrong
    /// checksum.
    #[error("{subject}: damaged records at offset {offset}: {reason}")]
    #[non_exhaustive]
    CorruptRecords {
        /// The topic and partition.
        subject: String,
        /// The offset that was requested.
        offset: i64,
        /// What is wrong with the records.
        reason: String,
    },
    /// There was no space for a record in `buffer.memory` within `max.block.ms`.
    #[error(
        "no memory for a record of {size} bytes within {} ms: buffer.memory is used up by records that are not \
         acknowledged yet",
        after.as_millis()
    )]
    #[non_exhaustive]
    BufferExhausted {
        /// Size of the record in bytes.
        size: usize,
        /// The time limit, `max.block.ms`.
        after: Duration,
    },
    /// The serializer returned an error for a key or value.
    #[error("{what}: {reason}")]
    #[non_exhaustive]
    Serialization {
        /// Whether it is the key or the value, and the topic.
        what: String,
        /// The error of the serializer.
        reason: String,
    },
    /// The deserializer returned an error for a key or value (KIP-334).
    #[error("the {part} of {partition} at offset {offset}: {reason}")]
    #[non_exhaustive]
    Deserialization {
        /// Whether it is the key or the value.
        part: &'static str,
        /// The partition of the record.
        partition: TopicPartition,
        /// The offset of the record. The consumer reads this record again unless it seeks past it.
        offset: Offset,
        /// The error of the deserializer.
        reason: String,
    },
    /// The record was not acknowledged within `delivery.timeout.ms`. It may have been written.
    #[error("not acknowledged within {} ms; the last problem: {last}", after.as_millis())]
    #[non_exhaustive]
    DeliveryTimeout {
        /// The time limit, `delivery.timeout.ms`.
        after: Duration,
        /// The last error before the time limit.
        last: String,
    },
    /// The partition has no committed offset, or the offset is out of range, and `auto.offset.reset` is
    /// `none`.
    #[error("no offset to read {partition} from, and auto.offset.reset is none")]
    #[non_exhaustive]
    NoOffset {
        /// The topic and partition.
        partition: String,
    },
    /// The log was truncated after a change of leader: records that the consumer has read are no longer in it
    /// (KIP-320), and `auto.offset.reset` is `none`.
    #[error("{partition} was read up to offset {position}, which its leader no longer has")]
    #[non_exhaustive]
    LogTruncated {
        /// The topic and partition.
        partition: String,
        /// The position of the consumer.
        position: Offset,
        /// The first offset at which the logs of the old and the new leader differ, if it is known.
        diverges_at: Option<Offset>,
    },
    /// The partition is not assigned to this consumer.
    #[error("{partition} is not assigned to this consumer")]
    #[non_exhaustive]
    NotAssigned {
        /// The topic and partition.
        partition: String,
    },
    /// The consumer has neither a subscription nor assigned partitions.
    #[error("the consumer is neither subscribed to a topic nor assigned a partition")]
    NotSubscribed,
    /// A consumer cannot have both a subscription and manually assigned partitions. Unsubscribe before
    /// changing from one to the other.
    #[error("a consumer is either subscribed to topics or assigned partitions; unsubscribe first")]
    OtherSubscription,
    /// The topic pattern is not a valid regular expression.
    #[error("{pattern:?} is not a valid pattern: {reason}")]
    #[non_exhaustive]
    Pattern {
        /// The pattern.
        pattern: String,
        /// The syntax error.
        reason: String,
    },
    /// The call needs a consumer group, and `group.id` is not set.
    #[error("group.id is not set")]
    NoGroup,
    /// The offsets were not committed, because the group has rebalanced and the partitions may belong to
    /// another member.
    #[error("not committed, the group has rebalanced: {code}")]
    #[non_exhaustive]
    CommitFailed {
        /// The error code of the group coordinator, or the one that it would return if the client sent the
        /// commit.
        code: ErrorCode,
    },
    /// The call did not complete within `default.api.timeout.ms`.
    #[error("{what} took longer than {} ms", after.as_millis())]
    #[non_exhaustive]
    CallTimeout {
        /// The operation.
        what: &'static str,
        /// The time limit, `default.api.timeout.ms`.
        after: Duration,
    },
    /// No transaction is open. A producer with `transactional.id` sends records in transactions only: see
    /// [`Producer::init_transactions`](crate::producer::Producer::init_transactions).
    #[error("a producer with transactional.id sends records in transactions only")]
    NotInTransaction,
    /// The call needs transactions, and `transactional.id` is not set.
    #[error("transactional.id is not set")]
    NoTransactionalId,
    /// The transaction of this record was aborted before the record was sent.
    #[error("the transaction was aborted")]
    TransactionAborted,
    /// The producer or consumer is closed.
    #[error("the client is closed")]
    Closed,
}

/// The step at which opening a connection failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Obstacle {
    /// The broker cannot be reached. A retry may succeed.
    Network,
    /// The TLS handshake failed.
    Tls,
    /// The broker rejected the credentials, or the client has no token.
    Credentials,
    /// The listener does not support the SASL mechanism.
    Mechanism,
    /// The client could not get a Kerberos ticket.
    KerberosTicket,
}

impl Obstacle {
    fn explain(self, reason: &str) -> String {
        match self {
            Self::Network => format!("cannot be reached: {reason}"),
            Self::Tls => format!("answers, but TLS fails: {reason}"),
            Self::Credentials | Self::Mechanism => format!("refuses the login: {reason}"),
            Self::KerberosTicket => format!("was not asked: {reason}"),
        }
    }
}

/// A cause that has no variant of its own in [`ClientError`].
///
/// Example: [`ClientError::known_cause`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorCause<'a> {
    /// The broker refuses the login, or the client has no token for it. The text is the reason, for people.
    LoginRefused(&'a str),
    /// The listener does not have the SASL mechanism, so no credentials were sent. The text is the reason,
    /// for people.
    MechanismRefused(&'a str),
    /// The client gets no Kerberos ticket with its settings, so the broker was not asked. The text is the
    /// reason, for people.
    NoKerberosTicket(&'a str),
    /// TLS fails with the present certificates and settings.
    TlsFailed,
    /// The broker closed a connection without TLS before its first response, as a listener with TLS does.
    ClosedWithoutTls,
    /// A field of the request is too long for the protocol, such as a name above 32,767 bytes.
    FieldTooLong,
    /// The user lacks this ACL operation, such as `DESCRIBE`.
    MissingOperation(&'a str),
    /// The batch has a record without a key, and its topic is compacted.
    KeyRequired,
}

impl ClientError {
    /// The cause, if the client knows more than the variant and [`Self::code`] tell. Decide by this, because
    /// the words of a message can change in any release.
    ///
    /// ```
    /// use milena_client::{ClientError, ErrorCause};
    ///
    /// fn setting_to_check(error: &ClientError) -> Option<&'static str> {
    ///     match error.known_cause()? {
    ///         ErrorCause::MechanismRefused(_) => Some("sasl.mechanism"),
    ///         ErrorCause::ClosedWithoutTls => Some("security.protocol"),
    ///         _ => None,
    ///     }
    /// }
    /// ```
    pub fn known_cause(&self) -> Option<ErrorCause<'_>> {
        match self {
            Self::Unreachable { reason, obstacle, .. } => match obstacle {
                Obstacle::Network => None,
                Obstacle::Tls => Some(ErrorCause::TlsFailed),
                Obstacle::Credentials => Some(ErrorCause::LoginRefused(reason)),
                Obstacle::Mechanism => Some(ErrorCause::MechanismRefused(reason)),
                Obstacle::KerberosTicket => Some(ErrorCause::NoKerberosTicket(reason)),
            },
            Self::Disconnected { cause, .. } | Self::Malformed { cause, .. } | Self::Topic { cause, .. } => {
                *cause
            }
            _ => None,
        }
    }

    /// Whether the same request may succeed if it is sent again, to the same broker or to another one.
    pub fn is_retriable(&self) -> bool {
        match self {
            Self::Server { code, .. } | Self::Topic { code, .. } => {
                // These two errors are also worth a retry: after STALE_MEMBER_EPOCH, the next heartbeat
                // returns the new member epoch; after REBOOTSTRAP_REQUIRED, the client connects to its
                // bootstrap servers again.
                code.is_retriable()
                    || matches!(code, ErrorCode::StaleMemberEpoch | ErrorCode::RebootstrapRequired)
            }
            _ => self.is_about_connection(),
        }
    }

    /// Adds the missing ACL operation, such as `DESCRIBE`, to the message of an authorization error;
    /// returns other errors unchanged. Brokers send only an error code, which tells the type of the resource.
    #[must_use]
    pub fn with_missing_operation(mut self, operation: &'static str) -> Self {
        if let Self::Topic { code, message, cause, .. } = &mut self {
            let resource = match code {
                ErrorCode::TopicAuthorizationFailed => "topic",
                ErrorCode::GroupAuthorizationFailed => "group",
                ErrorCode::TransactionalIdAuthorizationFailed => "transactional id",
                ErrorCode::ClusterAuthorizationFailed => "cluster",
                _ => return self,
            };
            *message = Some(format!("this user does not have the right {operation} on the {resource}"));
            *cause = Some(ErrorCause::MissingOperation(operation));
        }
        self
    }

    /// The error code of the broker's response; `None` if the error has another cause. A refused login has
    /// SASL_AUTHENTICATION_FAILED.
    pub fn code(&self) -> Option<ErrorCode> {
        match self {
            Self::Server { code, .. } | Self::Topic { code, .. } | Self::CommitFailed { code } => Some(*code),
            _ if self.is_login_refused() => Some(ErrorCode::SaslAuthenticationFailed),
            _ => None,
        }
    }

    /// Whether the partition may have a new leader, so that the client should refresh its metadata.
    pub(crate) fn is_about_leader(&self) -> bool {
        let code = self.code();
        self.is_about_connection()
            || matches!(code, Some(ErrorCode::NotLeaderOrFollower | ErrorCode::FencedLeaderEpoch))
    }

    /// Whether another broker may answer the same request.
    pub(crate) fn is_of_one_broker(&self) -> bool {
        self.is_about_connection() || self.is_tls_failure()
    }

    /// The error to return after no broker has answered: `self` if it is a TLS failure, which retrying does
    /// not solve, otherwise `last`.
    pub(crate) fn or_last(self, last: Self) -> Self {
        if self.is_tls_failure() { self } else { last }
    }

    /// Whether the broker could not be reached or did not answer, and a later attempt may succeed. False for
    /// refused logins and TLS failures.
    pub fn is_about_connection(&self) -> bool {
        match self {
            Self::Unreachable { obstacle, .. } => *obstacle == Obstacle::Network,
            _ => matches!(self, Self::Disconnected { .. } | Self::Timeout { .. }),
        }
    }

    /// Whether the broker refused the login (SASL_AUTHENTICATION_FAILED).
    pub fn is_login_refused(&self) -> bool {
        matches!(
            self,
            Self::Unreachable {
                obstacle: Obstacle::Credentials | Obstacle::Mechanism | Obstacle::KerberosTicket,
                ..
            }
        )
    }

    /// Whether TLS fails with the present certificates and settings, so that retrying does not help.
    pub fn is_tls_failure(&self) -> bool {
        matches!(self, Self::Unreachable { obstacle: Obstacle::Tls, .. })
    }
}

macro_rules! constructors {
    ($($function:ident => $variant:ident { $($field:ident: $type:ty),+ $(; $fixed:ident: $value:expr)? })+) => {$(
        #[doc = concat!("Creates a [`Self::", stringify!($variant), "`] error.")]
        pub const fn $function($($field: $type),+) -> Self {
            Self::$variant { $($field),+ $(, $fixed: $value)? }
        }
    )+};
}

/// For Milena's own programs, which cannot construct non-exhaustive variants.
#[doc(hidden)]
impl ClientError {
    constructors! {
        batch => Batch { reason: String }
        call_timeout => CallTimeout { what: &'static str, after: Duration }
        corrupt_records => CorruptRecords { subject: String, offset: i64, reason: String }
        delivery_timeout => DeliveryTimeout { after: Duration, last: String }
        disconnected => Disconnected { address: String, reason: String; cause: None }
        malformed => Malformed { api: &'static str, reason: String; cause: None }
        no_offset => NoOffset { partition: String }
        no_such_partition => NoSuchPartition { topic: String, partition: i32, partitions: i32 }
        not_milena => NotMilena { address: String }
        record_too_large => RecordTooLarge { size: usize, limit: usize }
        server => Server { api: &'static str, code: ErrorCode }
        timeout => Timeout { address: String, api: &'static str, after: Duration }
        unreachable => Unreachable { address: String, reason: String; obstacle: Obstacle::Network }
        unsupported_api => UnsupportedApi { address: String, api: &'static str }
    }

    /// Creates a [`Self::Topic`] error. This is the only place that reads a broker's message for a cause.
    pub fn topic(subject: String, code: ErrorCode, message: Option<String>) -> Self {
        // The code is not enough: a record that violates its schema also gets INVALID_RECORD.
        let lacks_key = code == ErrorCode::InvalidRecord
            && message.as_ref().is_some_and(|text| text.to_ascii_lowercase().contains("compacted topic"));
        Self::Topic { subject, code, message, cause: lacks_key.then_some(ErrorCause::KeyRequired) }
    }
}

fn text(message: &Option<String>) -> String {
    message.as_ref().map_or_else(String::new, |message| format!(" ({message})"))
}

/// Converts an error code of the wire protocol. Unknown codes become UNKNOWN_SERVER_ERROR, as in Kafka.
pub(crate) fn error_code(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).unwrap_or(ErrorCode::UnknownServerError)
}
