//! The SQL sink and the SQL source, with the class names of Confluent, Debezium and Aiven.
//!
//! Statements and rows are text for all three databases, so only `database` knows their drivers. `dialect` quotes every name and
//! every text that enters a statement.

/// The keys of a class of Confluent or Aiven, after those of the connection.
macro_rules! keys {
    ($($key:expr,)*) => {
        &[
            crate::url::URL,
            Key::string("connection.user", "The user, unless the URL has one."),
            crate::url::PASSWORD,
            Key::password("connection.", "Additional parameters of the URL."),
            Key::string("dialect.name", "It must agree with the URL."),
            Key::string("db.timezone", crate::times::ZONE_DOC).default("UTC"),
            $($key,)*
            Key::long("connection.backoff.ms", crate::BACKOFF).range(0, 3_600_000),
            Key::int("connection.attempts", crate::ENDLESS).idle(),
        ]
    };
}

mod database;
mod dialect;
mod sink;
mod source;
mod times;
mod url;

use connector::Class;

/// The connectors of this crate.
pub static CLASSES: [&Class; 5] =
    [&sink::CONFLUENT, &sink::DEBEZIUM, &sink::AIVEN, &source::CONFLUENT, &source::AIVEN];

const BACKOFF: &str = "The pause after the first transient failure.";
const ENDLESS: &str = "A task waits for its database without end.";
const QUOTING: &str = "Whether names keep their case. They are quoted in either case.";

/// The settings of a class, from `KEY=VALUE` between spaces.
#[cfg(test)]
fn settings(class: &Class, text: &str) -> connect_model::settings::Settings {
    let pairs = text.split_whitespace().map(|pair| pair.split_once('=').unwrap());
    let config = pairs.map(|(key, value)| (key.into(), value.into())).collect();
    connect_model::settings::Settings::read(class.plugin.keys, &config).unwrap()
}
