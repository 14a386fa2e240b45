//! A client of Kafka Connect's REST API, for Java's workers and Milena's. One worker answers for its whole Connect cluster.
//!
//! | file | content |
//! |---|---|
//! | `addresses` | from a command line to workers |
//! | `worker` | one address, its login, and requests with their retries |
//! | `connector`, `plugins` | the routes of a connector, and those of plug-ins |
//! | `status`, `offsets` | what workers say about a connector: pure |
//! | `json` | the members of a worker's JSON, and the items of reports: pure |
//! | `definition` | the files in which people keep connectors: pure |
//! | `topics` | what is hidden in Connect's topics: pure |
//!
//! *Invariant:* traces and errors lose their secrets where they are read from an answer. Settings are shown only through [`Secrets`].
//! *Invariant:* requests go only to the given addresses, whatever an answer says.

mod addresses;
pub mod connector;
mod definition;
pub mod json;
pub mod offsets;
pub mod plugins;
mod program;
pub mod status;
mod topics;
mod worker;

use std::collections::BTreeMap;

pub use connection::secrets::{Secrets, has_placeholder};
use schemas::json::Json;

pub(crate) use self::addresses::KIND;
pub use self::addresses::{WorkerArguments, WorkerSettings, urls_of_shell};
pub use self::definition::Definition;
pub use self::program::{BUILD, program};
pub use self::topics::without_secrets;
pub use self::worker::{MEDIA_TYPE, PAUSE, Worker, if_found, segment};

/// The settings of a connector, with their secrets.
pub type Config = BTreeMap<String, String>;

/// The setting that names the plug-in of a connector.
pub const CLASS: &str = "connector.class";

/// A member of an object; empty unless it is a string.
pub fn text<'a>(json: &'a Json, name: &str) -> &'a str {
    json.get(name).and_then(Json::as_str).unwrap_or_default()
}

/// A member of an object; empty unless it is an array.
pub fn items<'a>(json: &'a Json, name: &str) -> &'a [Json] {
    json.get(name).and_then(Json::as_array).unwrap_or_default()
}

/// A JSON object with these members.
pub fn object(members: &[(&str, Json)]) -> Json {
    Json::Object(members.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect())
}

/// Settings as a JSON object.
pub fn json_of(config: &Config) -> Json {
    Json::Object(config.iter().map(|(key, value)| (key.clone(), value.as_str().into())).collect())
}

/// The beginning of a text that may be too long for a table.
pub fn shortened(text: &str) -> String {
    const LENGTH_MAX: usize = 500;
    text.char_indices()
        .nth(LENGTH_MAX)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}
