//! The registry or the workers of a command for which nobody has named any: those that the cluster knows, or a guess at the usual port.
//!
//! *Invariant:* a guess that names another cluster is never used.

use std::time::Duration;

use client::ClientConfig;
use client::admin::Admin;
use client::settings::{ClientKind, ConfigKey};
use connection::services::{self, ListedService, Presence, Survey, Surveyed};
use connection::{block_on, librdkafka, no_threads};
use schemas::json::{Comments, Json};
use terminal::failure::Failure;
use terminal::log_output;
use web::client::HttpAddress;

use crate::arguments::ClusterArguments;
use crate::connect;

/// How long the brokers may take. The commands for a service also work without them.
const SURVEY_TIME: Duration = Duration::from_secs(3);

/// What differs between registries and workers.
pub(crate) struct ServiceKind {
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    pub(crate) code: &'static str,
    pub(crate) option: &'static str,
    pub(crate) default_port: u16,
    /// The default name of a topic that such a service creates.
    pub(crate) topic: &'static str,
    /// The route with the id of the Kafka cluster, and the way to it in the answer.
    pub(crate) cluster_id: (&'static str, &'static [&'static str]),
    /// A route that such a service of any maker has.
    pub(crate) sign: &'static str,
}

/// Where a command sends its requests.
#[derive(Debug, PartialEq)]
pub(crate) enum Choice {
    /// The nodes of each group, of which there is at least one.
    Announced(Vec<Vec<ListedService>>),
    /// The usual port at the bootstrap servers, with a warning unless it has named this cluster.
    Guess(Option<String>),
}

/// What is at the usual port.
#[derive(Debug)]
pub(crate) enum AtGuess {
    Nothing,
    /// A program that refuses the question, or is something else.
    Unknown,
    /// Such a service, which names no cluster.
    Nameless,
    OfCluster(String),
}

/// [`choose`] for a caller that has no client of the cluster, and may be inside a runtime.
pub(crate) fn choose_apart(
    cluster: &ClusterArguments,
    typed: &[(String, String)],
    kind: &ServiceKind,
) -> Result<Choice, Failure> {
    apart(cluster, typed, async |admin| choose(admin, &connect::addresses(cluster)?, kind).await)
}

/// Sends requests from a thread of its own. `question` gets no client if the settings of the cluster cannot be used.
pub(crate) fn apart<T: Send>(
    cluster: &ClusterArguments,
    typed: &[(String, String)],
    question: impl AsyncFnOnce(Option<&Admin>) -> Result<T, Failure> + Send,
) -> Result<T, Failure> {
    let work = || {
        let runtime =
            tokio::runtime::Builder::new_current_thread().enable_all().build().map_err(no_threads)?;
        let typed = typed.iter().filter(|(key, _)| !registry_client::Settings::knows(key)).cloned().collect();
        let mut typed = librdkafka::renamed(typed).map_err(|error| Failure::usage("setting", error))?;
        typed.retain(|(key, _)| ConfigKey::by_name(ClientKind::Admin, key).is_some());
        let parse = |all: &[(&str, &str)]| {
            ClientConfig::from_settings(all.iter().copied()).map(|config| (config, ()))
        };
        block_on(&runtime, async {
            let client = connect::client_with(
                cluster,
                ClientKind::Admin,
                "milena",
                &Vec::from_iter(connect::borrowed(&typed)),
                parse,
            );
            question(client.ok().map(|(client, ())| Admin::new(client)).as_ref()).await
        })
    };
    std::thread::scope(|threads| {
        let thread = std::thread::Builder::new().spawn_scoped(threads, work).map_err(no_threads)?;
        thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// Checks the addresses in a variable of the shell against the cluster that the command line names.
///
/// # Errors
/// If a service at one of them belongs to another cluster.
#[io::boxed]
pub(crate) async fn expect_same_cluster(
    admin: Option<&Admin>,
    cluster: &ClusterArguments,
    kind: &ServiceKind,
    variable: &str,
    urls: &[String],
) -> Result<(), Failure> {
    let is_named =
        !cluster.bootstrap_server.is_empty() || cluster.context.is_some() || cluster.command_config.is_some();
    let Some(admin) = admin.filter(|_| is_named) else { return Ok(()) };
    for url in urls {
        let url = url.trim().trim_end_matches('/');
        let url = if url.contains("://") { url.to_owned() } else { format!("http://{url}") };
        let AtGuess::OfCluster(id) = kind.look_at(&url).await else { continue };
        let Ok(survey) = Survey::take(&connect::with_timeouts(admin, SURVEY_TIME, SURVEY_TIME)).await else {
            break;
        };
        if survey.cluster_id != id {
            let ServiceKind { title, code, option, .. } = kind;
            let (id, own) = (id.escape_debug(), survey.cluster_id);
            let reason = format!(
                "{title} in {variable} belongs to the cluster {id:.60}, but the options name the cluster {own}"
            );
            return Err(Failure::usage(code, reason)
                .with(format!("unset {variable}, or name the address with {option} URL")));
        }
    }
    Ok(())
}

/// Asks the cluster and the usual port. Prints the warning of a guess.
#[io::boxed]
pub(crate) async fn choose(
    admin: Option<&Admin>,
    servers: &[String],
    kind: &ServiceKind,
) -> Result<Choice, Failure> {
    let survey = match admin {
        Some(admin) => {
            Survey::take(&crate::connect::with_timeouts(admin, SURVEY_TIME, SURVEY_TIME)).await.ok()
        }
        None => None,
    };
    let guesses = Vec::from_iter(kind.guesses(servers));
    let groups = survey.as_ref().map(|survey| kind.groups(survey)).unwrap_or_default();
    // A script that has worked with the usual port goes on with it, whatever else the cluster has.
    if let Some(usual) = groups.iter().find(|nodes| nodes.iter().any(|node| is_among(&node.url, &guesses))) {
        return Ok(Choice::Announced(vec![usual.clone()]));
    }
    let mut seen = Vec::new();
    for url in guesses {
        seen.push((kind.look_at(&url).await, url));
    }
    let choice = decide(kind, survey.as_ref(), groups, seen)?;
    if let Choice::Guess(Some(warning)) = &choice {
        log_output::print(format_args!("warning: {warning}"));
    }
    Ok(choice)
}

fn is_among(url: &str, guesses: &[String]) -> bool {
    guesses.iter().any(|guess| {
        guess.replace("//localhost:", "//127.0.0.1:") == url.replace("//localhost:", "//127.0.0.1:")
    })
}

fn decide(
    kind: &ServiceKind,
    survey: Option<&Survey>,
    groups: Vec<Vec<ListedService>>,
    seen: Vec<(AtGuess, String)>,
) -> Result<Choice, Failure> {
    let ServiceKind { title, code, option, .. } = kind;
    let own = survey.map(|survey| &survey.cluster_id);
    let foreign = seen.iter().find_map(|(seen, url)| match seen {
        AtGuess::OfCluster(id) if own.is_some_and(|own| own != id) => Some((url, id)),
        _ => None,
    });
    let first = seen.iter().find(|(seen, _)| !matches!(seen, AtGuess::Nothing));
    let is_usable =
        foreign.is_none() && matches!(first, Some((AtGuess::OfCluster(_) | AtGuess::Nameless, _)));
    if !is_usable && !groups.is_empty() {
        return Ok(Choice::Announced(groups));
    }
    let is_absent = |it: &&Surveyed| it.listed.kind == kind.name && it.presence != Presence::Found;
    let absent = survey
        .and_then(|survey| survey.services.iter().find(is_absent))
        .map(|it| format!("; the cluster's own is at {}", absence(it)));
    if let Some(((url, id), own)) = foreign.zip(own) {
        let (id, absent) = (id.escape_debug(), absent.unwrap_or_default());
        let reason = format!("{title} at {url} belongs to the cluster {id:.60}, and not to {own}{absent}");
        return Err(Failure::usage(code, reason).with(format!("{option} URL names the right one")));
    }
    Ok(Choice::Guess(match (first, own) {
        (None, _) => absent.map(|absent| format!("nothing responds at the usual port of {title}{absent}")),
        (Some((AtGuess::OfCluster(_), _)), Some(_)) => None,
        (Some((_, url)), Some(_)) => Some(format!(
            "{url} is only a guess for {title}, and does not say which cluster it serves; {option} URL names it"
        )),
        (Some((_, url)), None) => Some(format!(
            "{url} is only a guess for {title}, and no broker confirms its cluster; {option} URL names it"
        )),
    }))
}

/// The address of a service that was not found, with the reason.
pub(crate) fn absence(service: &Surveyed) -> String {
    let ListedService { url, silent_ms, .. } = &service.listed;
    match &service.presence {
        Presence::Unreached(reason) => format!("{url}, which this machine cannot use: {reason}"),
        _ => format!("{url}, which has been silent for {}", terminal::output::words::duration_ms(*silent_ms)),
    }
}

impl ServiceKind {
    pub(crate) fn guesses(&self, servers: &[String]) -> impl Iterator<Item = String> {
        servers
            .iter()
            .filter_map(|server| Some(format!("http://{}:{}", server.rsplit_once(':')?.0, self.default_port)))
    }

    /// A command uses one registry, but all Connect clusters.
    pub(crate) fn groups(&self, survey: &Survey) -> Vec<Vec<ListedService>> {
        match self.name {
            services::REGISTRY => Vec::from_iter(Some(survey.registry()).filter(|nodes| !nodes.is_empty())),
            name => survey.groups(name),
        }
    }

    /// Asks without a login.
    #[io::boxed]
    pub(crate) async fn look_at(&self, url: &str) -> AtGuess {
        let get = async |path: &str| {
            let text =
                services::get(&HttpAddress::parse(&format!("{url}{path}")).map_err(|it| it.to_string())?)
                    .await?;
            Ok::<_, String>(text.and_then(|text| Json::parse(&text, Comments::Refused).ok()))
        };
        let (path, way) = self.cluster_id;
        let Ok(answer) = get(path).await else { return AtGuess::Nothing };
        let id = answer
            .as_ref()
            .and_then(|answer| way.iter().try_fold(answer, |json, name| json.get(name))?.as_str());
        match id.filter(|id| !id.is_empty()) {
            Some(id) => AtGuess::OfCluster(id.to_owned()),
            None if matches!(get(self.sign).await, Ok(Some(_))) => AtGuess::Nameless,
            None => AtGuess::Unknown,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::registry::KIND;

    #[test]
    fn the_usual_port_comes_first_unless_it_is_of_another_cluster() {
        let survey = Survey { cluster_id: "own".into(), services: Vec::new() };
        let of = |id: &str| AtGuess::OfCluster(id.into());
        for (seen, has_brokers, is_announced, wanted) in [
            (of("own"), true, true, "guess"),
            (of("other"), true, true, "announced"),
            (of("other"), true, false, "refused"),
            (of("other"), false, false, "warned"),
            (AtGuess::Nameless, true, true, "warned"),
            (AtGuess::Unknown, true, true, "announced"),
            (AtGuess::Unknown, true, false, "warned"),
            (AtGuess::Nothing, true, true, "announced"),
            (AtGuess::Nothing, true, false, "guess"),
        ] {
            let (groups, case) =
                (Vec::from_iter(is_announced.then(|| vec![ListedService::default()])), format!("{seen:?}"));
            let found =
                match decide(&KIND, has_brokers.then_some(&survey), groups, vec![(seen, "url".into())]) {
                    Ok(Choice::Announced(_)) => "announced",
                    Ok(Choice::Guess(None)) => "guess",
                    Ok(Choice::Guess(Some(_))) => "warned",
                    Err(_) => "refused",
                };
            assert_eq!(found, wanted, "{case} {has_brokers} {is_announced}");
        }
    }
}
