//! Errors that librdkafka reports without an answer of a broker, with their cause and what helps. The clients in Python, Go, C# and C show
//! them.

/// An error: its number, its name, and its text.
struct LocalError {
    number: i16,
    name: &'static str,
    text: &'static str,
    meaning: &'static str,
}

const fn error(number: i16, name: &'static str, text: &'static str, meaning: &'static str) -> LocalError {
    LocalError { number, name, text, meaning }
}

#[rustfmt::skip]
const ERRORS: [LocalError; 15] = [
    error(-195, "_TRANSPORT", "Broker transport failure",
        "the client cannot connect to a broker, or has lost the connection. It retries.\nhelps: check that the broker runs, and that \
         its advertised.listeners has an address that the client can reach; milena doctor shows it"),
    error(-193, "_RESOLVE", "Host resolution failure",
        "the name of a broker has no address on the client's machine.\nhelps: correct bootstrap.servers or, if the name comes from the \
         broker, its advertised.listeners"),
    error(-192, "_MSG_TIMED_OUT", "Message timed out",
        "the record was not acknowledged within message.timeout.ms.\nhelps: milena why partition TOPIC-PARTITION shows what the partition \
         waits for; if no broker was reached, check bootstrap.servers and advertised.listeners"),
    error(-191, "_PARTITION_EOF", "No more messages",
        "the consumer has read the last record of a partition, and enable.partition.eof requests this event.\nhelps: \
         nothing to do"),
    error(-190, "_UNKNOWN_PARTITION", "Unknown partition",
        "the topic has no partition with this number.\nhelps: milena topic describe TOPIC shows its partitions"),
    error(-188, "_UNKNOWN_TOPIC", "Unknown topic",
        "the topic does not exist.\nhelps: milena topic list shows the topics; milena topic create creates it"),
    error(-187, "_ALL_BROKERS_DOWN", "All broker connections are down",
        "no broker can be reached. The client retries.\nhelps: check that a broker runs, and that security.protocol matches its \
         listener; milena doctor shows it"),
    error(-185, "_TIMED_OUT", "Timed out",
        "there was no response in time, usually because no broker was reached.\nhelps: check bootstrap.servers and advertised.listeners"),
    error(-184, "_QUEUE_FULL", "Queue full",
        "the producer has more unsent records than queue.buffering.max.messages or queue.buffering.max.kbytes.\nhelps: call poll() while \
         producing, and wait until there is room"),
    error(-181, "_SSL", "SSL error",
        "there is no TLS connection; the log of the client names the cause.\nhelps: set ssl.ca.location to the authority of the broker's \
         certificate; the certificate has to have the name in bootstrap.servers"),
    error(-169, "_AUTHENTICATION", "Authentication failure",
        "the broker rejects the user name, password or token.\nhelps: check sasl.mechanisms, sasl.username and sasl.password; milena user \
         list shows the users"),
    error(-168, "_NO_OFFSET", "No offset stored",
        "there is nothing to commit: the consumer has read no record since the last commit.\nhelps: nothing to do"),
    error(-147, "_MAX_POLL_EXCEEDED", "Maximum application poll interval (max.poll.interval.ms) exceeded",
        "the application took too long between two polls, and its partitions went to other members.\nhelps: raise max.poll.interval.ms, or \
         process fewer records between two polls"),
    error(-144, "_FENCED", "This instance has been fenced by a newer instance",
        "another client with the same transactional.id or group.instance.id has taken over.\nhelps: end this client; \
         if both should work, each needs its own id"),
    error(-140, "_AUTO_OFFSET_RESET", "No offset to automatically reset to",
        "the group has no valid offset for the partition, and auto.offset.reset=error does not choose one.\nhelps: milena group reset \
         GROUP, or auto.offset.reset=earliest"),
];

/// The meaning of an error by its name, number or text, or by all three as Python shows them.
pub(super) fn meaning(shown: &str) -> Option<String> {
    let shown = shown.trim();
    let name = shown.split_once("code=").map_or(shown, |(_, rest)| rest);
    let name = name.split([',', '}']).next().unwrap_or_default().trim_start_matches("RD_KAFKA_RESP_ERR_");
    let text = shown.trim_start_matches("Local: ").trim_start_matches("Broker: ");
    let found = ERRORS.iter().find(|error| {
        error.name.eq_ignore_ascii_case(name)
            || name.parse() == Ok(error.number)
            || error.text.eq_ignore_ascii_case(text)
    })?;
    Some(format!("{} ({}) of librdkafka: {}", found.name, found.number, found.meaning))
}

#[test]
fn an_error_is_known_as_clients_show_it() {
    for shown in [
        "_TRANSPORT",
        "-195",
        "Local: Broker transport failure",
        "RD_KAFKA_RESP_ERR__TRANSPORT",
        "KafkaError{code=_TRANSPORT,val=-195,str=\"Local: Broker transport failure\"}",
    ] {
        assert!(meaning(shown).is_some_and(|text| text.contains("advertised.listeners")), "{shown}");
    }
    for other in ["-1", "TIMED_OUT", "NOT_CONTROLLER", ""] {
        assert_eq!(meaning(other), None, "{other}");
    }
}
