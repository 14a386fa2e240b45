//! The fields of a rule. They are those of the worker's REST API, so they are in snake case.

use crate::cluster_file::shape::{Field, POSITIVE, Shape, one_of, optional, required};

const DURATION_MS: Shape = Shape::Integer(0, (1 << 53) - 1);
const SETTINGS: Shape = Shape::Map(&Shape::Setting);
pub(super) const NOTES: Field =
    optional("notes", Shape::Setting, "A JSON object as a string, for applications.");

#[rustfmt::skip]
pub(super) const RULE: &[Field] = &[
    required("name", Shape::Name, "The name of the rule."),
    optional("bus", Shape::Name, "Its bus. If omitted, it is default."),
    optional("description", Shape::Text, "A description."),
    optional("enabled", Shape::Flag, "If omitted, it is true."),
    optional("view", Shape::Word(&["cloudevents", "eventbridge"]), "The form in which the rule sees an event."),
    optional("text_attributes", Shape::Flag, "Whether all attributes count as strings. If omitted, it is unchanged."),
    optional("pattern", Shape::Any, "An EventBridge pattern: a mapping, or JSON as a string."),
    optional("condition", Shape::Text, "A CEL expression that must also hold."),
    optional("schedule", Shape::Text, "Such as rate(5 minutes) or cron(0 8 ? * MON-FRI *)."),
    optional("targets", Shape::List(&Shape::Object(TARGET)), "Where the events go."),
    NOTES,
];

#[rustfmt::skip]
const TARGET: &[Field] = &[
    optional("id", Shape::Name, "A webhook keeps its queue and secret while its id is the same. If omitted, the topic or URL identifies the target."),
    one_of("topic", Shape::Name, "A topic. It is created if it is missing."),
    one_of("webhook", Shape::Object(WEBHOOK), "An HTTP endpoint."),
    optional("mode", Shape::Word(&["original", "structured", "binary", "batch"]), "How a whole event is sent."),
    optional("input", Shape::Text, "JSON to send in place of the event."),
    optional("input_path", Shape::Text, "The part of the event to send, such as $.data."),
    optional("template", Shape::Text, "A text to send, with <NAME> for variables."),
    optional("variables", Shape::Map(&Shape::Text), "The path of each variable."),
    optional("empty_if_missing", Shape::Flag, "The template has an empty string for a missing value, and not null."),
    optional("key", Shape::Text, "The key of all records."),
    optional("max_wait_ms", DURATION_MS, "How long records wait for an unavailable topic."),
    optional("dead_letter_topic", Shape::Name, "A topic that gets a copy of each dead letter."),
    NOTES,
];

#[rustfmt::skip]
const WEBHOOK: &[Field] = &[
    required("url", Shape::Setting, "Its path and query can have variables."),
    optional("method", Shape::Name, "If omitted, it is POST."),
    optional("headers", SETTINGS, "Additional headers."),
    optional("encode_headers", Shape::Flag, "Whether variables in headers are percent-encoded."),
    optional("login", Shape::Object(LOGIN), "The credentials for the endpoint."),
    optional(SIGNING_SECRET, Shape::Secret, "The signing secret, whsec_…. If omitted, a new webhook gets a random one."),
    optional("order", Shape::Word(&["none", "key"]), "With key, events with the same key arrive in order."),
    optional("rate", Shape::Number, "The maximum number of requests per second."),
    optional("concurrency", POSITIVE, "The maximum number of concurrent requests."),
    optional("timeout_ms", DURATION_MS, "The response timeout."),
    optional("max_age_ms", DURATION_MS, "The age at which a failing event becomes a dead letter."),
    optional("max_attempts", POSITIVE, "The number of failures after which an event becomes a dead letter."),
];

#[rustfmt::skip]
const LOGIN: &[Field] = &[
    one_of("basic", Shape::Object(&[required("user", Shape::Text, "The user."), required("password", Shape::Secret, "The password.")]), "Basic authentication."),
    one_of("header", Shape::Object(&[required("name", Shape::Name, "The header."), required("value", Shape::Secret, "Its value.")]), "A header with a key."),
    one_of("oauth", Shape::Object(&[
        required("url", Shape::Setting, "The token endpoint."),
        required("client_id", Shape::Text, "The client id."),
        required("client_secret", Shape::Secret, "The client secret."),
        optional("parameters", SETTINGS, "Additional parameters, such as scope."),
        optional("headers", SETTINGS, "Additional headers."),
    ]), "OAuth client credentials."),
];

/// A worker never returns this member, but every webhook has one.
pub(super) const SIGNING_SECRET: &str = "secret";

/// What a worker returns for omitted fields, apart from null.
pub(super) const DEFAULTS: [(&str, &str); 10] = [
    ("description", "\"\""),
    ("enabled", "true"),
    ("view", "\"cloudevents\""),
    ("text_attributes", "false"),
    ("empty_if_missing", "false"),
    ("method", "\"POST\""),
    ("order", "\"none\""),
    ("concurrency", "16"),
    ("timeout_ms", "15000"),
    ("max_age_ms", "86400000"),
];
