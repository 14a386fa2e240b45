//! A schema registry that takes no schemas, or does not answer.

use record_formats::registry::failure;
use registry_client::{RegistryClient, RegistryError, Setting};
use schemas::json::Json;

use super::{Finding, State};
use crate::workers::json::{line, member};
use crate::workers::{items, text};

const CHECK: &str = "registry";

pub(super) async fn check(client: &RegistryClient) -> Finding {
    let url = client.settings().urls().join(",");
    let answer = match client.get_route("/milena/status").await {
        // A registry of another maker.
        Err(RegistryError::Refused { status: 404, .. }) => {
            client.setting(None, Setting::Mode).await.map(|_| None)
        }
        answer => answer.map(Some),
    };
    match answer {
        Ok(Some(status)) => judge(&url, &status),
        Ok(None) => Finding::new(CHECK, State::Fine, format!("{url} responds")),
        Err(error) => Finding::unasked(CHECK, "the schema registry", &failure(error)),
    }
}

fn judge(url: &str, status: &Json) -> Finding {
    let finding =
        |state, what: &str| Finding::new(CHECK, state, format!("the schema registry at {url} {what}"));
    match (text(status, "fault"), member(status, "leader"), items(status, "conflicts").len()) {
        ("", Json::Null, _) => finding(State::Warning, "has no leader, so it takes no schemas")
            .help("if that lasts: milena explain RegistryFault"),
        ("", _, 0) => finding(State::Fine, "has a leader and a sound topic"),
        ("", _, count) => finding(State::Warning, "skips versions that another registry has written")
            .seen([format!("{count} of them, at {url}/milena/status")])
            .help("milena explain RegistryFault"),
        (fault, ..) => {
            finding(State::Problem, "has a corrupt topic, and its memory may be the only copy of the schemas")
                .seen([line(fault)])
                .help("do not restart it; milena explain RegistryFault")
        }
    }
}
