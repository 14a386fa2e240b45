//! The names under which Kafka's errors appear: the protocol's, those of the exceptions of Java's clients, older ones, and those of
//! librdkafka.

use types::ErrorCode;

/// Names that do not follow from the code's own, in the form of [`folded`].
const OTHERS: &[(&str, ErrorCode)] = &[
    ("unknown", ErrorCode::UnknownServerError),
    ("corruptrecord", ErrorCode::CorruptMessage),
    ("invalidmessage", ErrorCode::CorruptMessage),
    ("invalidmsg", ErrorCode::CorruptMessage),
    ("unknowntopicorpart", ErrorCode::UnknownTopicOrPartition),
    ("invalidmsgsize", ErrorCode::InvalidFetchSize),
    ("notleaderforpartition", ErrorCode::NotLeaderOrFollower),
    ("recordtoolarge", ErrorCode::MessageTooLarge),
    ("messagesizetoolarge", ErrorCode::MessageTooLarge),
    ("msgsizetoolarge", ErrorCode::MessageTooLarge),
    ("controllermoved", ErrorCode::StaleControllerEpoch),
    ("stalectrlepoch", ErrorCode::StaleControllerEpoch),
    ("groupload", ErrorCode::CoordinatorLoadInProgress),
    ("grouploadinprogress", ErrorCode::CoordinatorLoadInProgress),
    ("groupcoordinatornotavailable", ErrorCode::CoordinatorNotAvailable),
    ("notcoordinatorforgroup", ErrorCode::NotCoordinator),
    ("topic", ErrorCode::InvalidTopicException),
    ("recordbatchtoolarge", ErrorCode::RecordListTooLarge),
    ("topicexists", ErrorCode::TopicAlreadyExists),
    ("invalidconfiguration", ErrorCode::InvalidConfig),
    ("outofordersequence", ErrorCode::OutOfOrderSequenceNumber),
    ("duplicatesequence", ErrorCode::DuplicateSequenceNumber),
    ("invalidpidmapping", ErrorCode::InvalidProducerIdMapping),
    ("invalidtxntimeout", ErrorCode::InvalidTransactionTimeout),
    ("delegationtokendisabled", ErrorCode::DelegationTokenAuthDisabled),
    ("unsupportedbyauthentication", ErrorCode::DelegationTokenRequestNotAllowed),
    ("groupnotempty", ErrorCode::NonEmptyGroup),
    ("principaldeserialization", ErrorCode::PrincipalDeserializationFailure),
];

/// Exceptions of Java's clients that no broker sends, with their cause and what helps.
const OF_CLIENTS: &[(&str, &str)] = &[
    (
        "TimeoutException",
        "the client got no response in time, or the broker did not finish (REQUEST_TIMED_OUT). \"not present in metadata\": the topic \
         does not exist, or no broker was reached. \"Expiring ... record(s)\": the leader did not acknowledge within \
         delivery.timeout.ms.\nhelps: check bootstrap.servers and advertised.listeners; milena why partition TOPIC-PARTITION shows what \
         requests wait for",
    ),
    (
        "DisconnectException",
        "the connection closed before the response. Clients retry.\nhelps: if it happens often, compare security.protocol with the \
         listener's, and look into the log of the broker",
    ),
    (
        "CommitFailedException",
        "the group gave the partitions to another member, because this one took too long between two polls.\nhelps: lower \
         max.poll.records, or raise max.poll.interval.ms; the records are read again",
    ),
    (
        "RetriableCommitFailedException",
        "the offsets were not committed, and can be committed again.\nhelps: the next commit",
    ),
    (
        "NoOffsetForPartitionException",
        "the group has no offset for the partition, and auto.offset.reset=none does not choose one.\nhelps: milena group reset GROUP, or \
         auto.offset.reset=earliest",
    ),
    (
        "LogTruncationException",
        "records that the consumer has read are not in the log any more: an unclean election has removed them.\nhelps: milena group reset \
         GROUP chooses where to continue",
    ),
    (
        "InvalidOffsetException",
        "the partition has no record at this offset, or the group has no offset.\nhelps: milena group reset GROUP, or \
         auto.offset.reset=earliest",
    ),
    (
        "BufferExhaustedException",
        "the producer has more unsent records than buffer.memory.\nhelps: send more slowly, or find out why the brokers are slow, with \
         milena doctor",
    ),
    (
        "SerializationException",
        "a key or value does not have the form that the serializer or deserializer of the client expects.\nhelps: compare the classes of \
         producer and consumer; milena consume TOPIC --json shows the records",
    ),
    (
        "RecordDeserializationException",
        "the deserializer of the consumer cannot read a record; the message names its partition and offset.\nhelps: milena consume TOPIC \
         --partition NUMBER --offset OFFSET --count 1 --json shows it; seek to the next offset to skip it",
    ),
    (
        "SslAuthenticationException",
        "client and broker do not accept each other's certificates.\nhelps: check that ssl.truststore of the client has the authority of \
         the broker's certificate, and that the certificate has the name in bootstrap.servers",
    ),
    ("WakeupException", "the application has called wakeup() to end a poll.\nhelps: nothing to do"),
    (
        "InterruptException",
        "the thread of the client was interrupted by the application.\nhelps: nothing to do, or find out why the \
         application does this",
    ),
    (
        "ConfigException",
        "a setting of the client is wrong; the message names it.\nhelps: correct the setting",
    ),
    (
        "TransactionAbortedException",
        "the application aborted the transaction before this record was sent.\nhelps: nothing to do",
    ),
    (
        "AuthorizerNotReadyException",
        "the node is starting, and does not know the ACLs yet. Clients retry.\nhelps: wait a moment",
    ),
];

/// The code of this name: with or without package, in any case, with or without underscores and spaces.
pub(super) fn code(name: &str) -> Option<ErrorCode> {
    let name = folded(name);
    codes()
        .find(|code| folded(code.name()) == name)
        .or_else(|| OTHERS.iter().find(|(other, _)| *other == name).map(|(_, code)| *code))
}

/// The meaning of an exception that only clients throw.
pub(super) fn of_clients(name: &str) -> Option<String> {
    let name = folded(name);
    let (name, text) = OF_CLIENTS.iter().find(|(known, _)| folded(known) == name)?;
    Some(format!("{name}: {text}"))
}

/// Every name that can be suggested.
pub(super) fn names() -> impl Iterator<Item = &'static str> {
    codes().map(ErrorCode::name).chain(OF_CLIENTS.iter().map(|(name, _)| *name))
}

pub(super) fn codes() -> impl Iterator<Item = ErrorCode> {
    (-1..i16::from(u8::MAX)).filter_map(ErrorCode::from_code)
}

/// The name without package, prefix, ending, underscores and case: the same for `TOPIC_AUTHORIZATION_FAILED` and
/// `org.apache.kafka.common.errors.TopicAuthorizationException`.
fn folded(name: &str) -> String {
    // In a log, words before and after the name are separated from it by colons.
    let name = name.trim().trim_start_matches("Caused by: ").trim_start_matches("Broker: ");
    let name = name.split(':').next().unwrap_or_default().trim_end_matches('.');
    let name = name.rsplit(['.', '$']).next().unwrap_or_default();
    let name = name.trim_start_matches("RD_KAFKA_RESP_ERR_").trim_start_matches("ERR_");
    let mut name = name.replace(['_', ' ', '-'], "").to_lowercase();
    for ending in ["exception", "failed", "error"] {
        if let Some(start) = name.strip_suffix(ending).filter(|start| !start.is_empty()) {
            name.truncate(start.len());
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_has_the_names_of_all_clients() {
        for (name, expected) in [
            ("NOT_ENOUGH_REPLICAS", 19),
            ("org.apache.kafka.common.errors.NotEnoughReplicasException: Messages are rejected.", 19),
            ("Broker: Not leader for partition", 6),
            ("NotLeaderOrFollowerException", 6),
            ("NOT_LEADER_FOR_PARTITION", 6),
            ("not leader for partition", 6),
            ("RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART", 3),
            ("TopicAuthorizationException", 29),
            ("SaslAuthenticationException", 58),
            ("KafkaStorageException", 56),
            ("InvalidTopicException", 17),
            ("FetchSessionTopicIdException", 106),
            ("NetworkException", 13),
            ("RecordTooLargeException", 10),
            ("GROUP_COORDINATOR_NOT_AVAILABLE", 15),
            ("FeatureUpdateFailedException", 96),
            ("org.apache.kafka.common.errors.OffsetMetadataTooLarge", 12),
        ] {
            assert_eq!(code(name).map(|code| code.code()), Some(expected), "{name}");
        }
        assert_eq!(code("Exception"), None);
        assert!(of_clients("o.a.k.clients.consumer.CommitFailedException").is_some());
    }

    #[test]
    fn no_name_stands_for_two_codes() {
        let names: Vec<String> = codes().map(|code| folded(code.name())).collect();
        let others = OTHERS.iter().map(|(name, _)| (*name).to_owned());
        let mut all: Vec<String> = names.into_iter().chain(others).collect();
        let count = all.len();
        all.sort_unstable();
        all.dedup();
        assert_eq!(all.len(), count);
    }
}
