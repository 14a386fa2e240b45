//! What differs between the HTTP services, and what each of them gets when it starts.

use std::net::TcpListener;

use audit_trail::Trail;
use config::{HttpServiceConfig, NodeConfig, Properties};
use connection::logins::Logins;
use io::BoxFuture;
use terminal::failure::{Failure, with_help};

use crate::start_arguments::StartArguments;

/// Runs a service until [`Serving::stop`]. The error says why the service could not go on.
pub(crate) type Start = Box<dyn FnOnce(Serving) -> BoxFuture<'static, Result<(), String>> + Send>;

/// Checks the file and the settings of the client, which have no address yet. The error names the key.
type Prepare = fn(&Properties, &[(String, String)]) -> Result<Start, String>;

/// A kind of service.
pub(crate) struct Kind {
    /// Its verb, its option of `milena start`, and the word in its keys `milena.NAME.…`.
    pub name: &'static str,
    /// Its name in a sentence, with the article.
    pub title: &'static str,
    /// The logger of its crate.
    pub logger: &'static str,
    pub default_port: u16,
    /// The prefix of its settings among the variables of an image.
    pub variables: &'static str,
    /// The group in its announcement, unless its file names another one.
    pub group: &'static str,
    /// The prefixes of the settings of Kafka's clients in its file; a later prefix wins. The empty prefix stands only for
    /// `bootstrap.servers`.
    pub client_prefixes: &'static [&'static str],
    /// Its settings in a node, and whether the command line asks for it.
    pub of_node: for<'a> fn(&'a NodeConfig, &StartArguments) -> (&'a HttpServiceConfig, bool),
    /// Whether `prepare` reads this key.
    pub knows: fn(&str) -> bool,
    /// Runs before a node starts, and without a runtime.
    pub prepare: Prepare,
}

impl Kind {
    /// The failure for a setting that cannot be used.
    pub(super) fn refusal(&self, reason: impl std::fmt::Display) -> Failure {
        let Self { name, title, variables, .. } = self;
        let help = match terminal::service_variables() {
            Some(_) => format!(
                "correct the variable {variables}… with this key, or the file of milena.{name}.config"
            ),
            None => format!("correct the file of milena.{name}.config, or of milena {name} --config"),
        };
        Failure::usage("config-value", with_help("config-value", &format!("{title}: {reason}"), &help))
    }
}

/// What a service runs with.
pub(crate) struct Serving {
    pub sockets: Vec<TcpListener>,
    pub http: web_api::Settings,
    /// The settings of an admin client, with the service's own login if it has one.
    pub client: Vec<(String, String)>,
    /// The logins of its users.
    pub logins: Logins,
    pub trail: Trail,
    /// Its host for other machines, as a URL has it.
    pub host: String,
    pub port: u16,
    /// The schema registry of the same node.
    pub registry_url: Option<String>,
    /// Returns when the service has to stop.
    pub stop: BoxFuture<'static, ()>,
}
