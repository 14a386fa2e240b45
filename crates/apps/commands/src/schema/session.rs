//! The registry of one command, and the questions that several verbs ask it.

use std::pin::Pin;

use client::admin::Admin;
use operations::arguments::AskArguments;
use operations::caller::{Caller, RegistryLogin};
use operations::connect;
use operations::registry::RegistryArguments;
use operations::rights::{self, Right};
use record_formats::registry::failure;
use registry_client::{Deleted, Registered, RegistryClient, RegistryError, Setting, Version};
use terminal::failure::{Failure, FailureClass};
use terminal::logging;
use terminal::output::Report;
use terminal::output::suggest::{nearest, or_nearest};

pub(super) struct Session<'a> {
    pub(super) client: RegistryClient,
    pub(super) caller: &'a Caller<'a>,
    has_cluster_login: bool,
    ask: &'a AskArguments,
}

type Work<'a> = Pin<Box<dyn Future<Output = Result<(), Failure>> + 'a>>;

/// Runs a verb. No broker is needed.
pub(super) fn run<'a>(
    caller: &'a Caller<'a>,
    ask: &'a AskArguments,
    registry: &RegistryArguments,
    verb: &dyn Fn(Session<'a>) -> Work<'a>,
) -> Result<(), Failure> {
    let work = |RegistryLogin { client, is_of_cluster }| {
        verb(Session { client, caller, has_cluster_login: is_of_cluster, ask })
    };
    if let Caller::Program(program) = caller {
        let missing = || Failure::not_found("schema-registry", "this cluster has no schema registry");
        return connection::block_in(program.runtime, work(program.registry.ok_or_else(missing)?.clone()));
    }
    logging::start(&ask.log, "warn")?;
    let registry = registry.find(&ask.cluster, &[])?;
    let login = RegistryLogin { client: registry.client()?, is_of_cluster: registry.has_cluster_login };
    connection::block_on(&connection::runtime()?, work(login))
}

/// `None` for what the registry does not have.
pub(super) fn if_found<T>(answer: Result<T, RegistryError>) -> Result<Option<T>, Failure> {
    match answer {
        Err(error) if error.is_not_found() => Ok(None),
        answer => answer.map(Some).map_err(failure),
    }
}

/// `None` for what the user may not read. Other registries have a separate right for reading settings.
pub(super) fn if_allowed<T>(answer: Result<T, RegistryError>) -> Result<Option<T>, Failure> {
    match answer.map_err(failure) {
        Err(failure) if failure.is_denied() => Ok(None),
        answer => answer.map(Some),
    }
}

/// A refusal that the registry would give.
pub(super) fn refusal(reason: String) -> Failure {
    Failure::new(FailureClass::Refused, "schema-registry", reason)
}

/// An empty name, as from an unset variable, would turn the route of a subject into that of the whole registry.
pub(super) fn parse_subject(name: &str) -> Result<String, &'static str> {
    if name.trim().is_empty() { Err("the name of a subject cannot be empty") } else { Ok(name.to_owned()) }
}

/// Like [`parse_subject`], without whitespace around the name, which would make an invisible twin. Commands that read or delete take exact
/// names.
pub(super) fn parse_trimmed_subject(name: &str) -> Result<String, &'static str> {
    parse_subject(name.trim())
}

pub(super) fn listed(numbers: &[i32]) -> String {
    Vec::from_iter(numbers.iter().map(i32::to_string)).join(", ")
}

impl Session<'_> {
    pub(super) fn show(&self, report: Report) -> Result<(), Failure> {
        self.caller.show(self.ask, report)
    }

    pub(super) fn warn(&self, warning: String) {
        self.caller.warn(warning);
    }

    /// Has the registry normalize the schemas of all later calls.
    pub(super) fn normalize(&mut self) -> Result<(), Failure> {
        let mut settings = self.client.settings();
        settings.normalizes = true;
        self.client = RegistryClient::with_settings(settings).map_err(failure)?;
        Ok(())
    }

    /// The versions of a subject; none if there is no such subject.
    #[io::boxed]
    pub(super) async fn versions(&self, subject: &str, deleted: Deleted) -> Result<Vec<i32>, Failure> {
        Ok(if_found(self.client.versions(subject, deleted).await)?.unwrap_or_default())
    }

    #[io::boxed]
    pub(super) async fn version(
        &self,
        subject: &str,
        version: Version,
        deleted: Deleted,
    ) -> Result<Registered, Failure> {
        match if_found(self.client.version(subject, version, deleted).await)? {
            Some(found) => Ok(found),
            None => Err(self.missing(subject, version, deleted).await),
        }
    }

    /// The error for a missing subject or version, with what exists instead.
    #[io::boxed]
    pub(super) async fn missing(&self, subject: &str, version: Version, deleted: Deleted) -> Failure {
        let versions = self.versions(subject, deleted).await.unwrap_or_default();
        if !versions.is_empty() {
            return Failure::not_found(
                "no-schema",
                format!("subject {subject} has no version {version}, only {}", listed(&versions)),
            );
        }
        let known = self.client.subjects(Deleted::Included).await.unwrap_or_default();
        let mut names = known.iter().map(String::as_str);
        if names.clone().any(|name| name == subject) {
            return Failure::not_found("no-schema", format!("subject {subject} is deleted"));
        }
        let similar = nearest(subject, names.clone());
        let meant = or_nearest(names.find(|name| name.strip_suffix("-value") == Some(subject)).or(similar));
        Failure::not_found("no-schema", format!("there is no subject {subject}{meant}"))
    }

    /// Fails if the mode of a subject is one of `refusing`. A mode that cannot be read causes no refusal.
    #[io::boxed]
    pub(super) async fn check_mode(&self, subject: Option<&str>, refusing: &[&str]) -> Result<(), Failure> {
        match self.client.setting(subject, Setting::Mode).await {
            Ok(mode) if refusing.iter().any(|name| mode.starts_with(name)) => {
                let (scope, word) =
                    subject.map_or(("the registry", "--global"), |subject| (subject, subject));
                Err(refusal(format!(
                    "{scope} has the mode {mode}; to change that: milena schema set {word} --mode readwrite"
                )))
            }
            _ => Ok(()),
        }
    }

    /// For a dry run. The API of a registry tells no rights, so they are known only where the registry demands the login of the cluster:
    /// there, the ACLs of a topic guard its subjects.
    #[io::boxed]
    pub(super) async fn check_right(&self, subject: Option<&str>, right: Right) -> Result<(), Failure> {
        if !self.has_cluster_login {
            return Ok(());
        }
        let mut anonymous = self.client.settings();
        anonymous.login = None;
        let answer =
            RegistryClient::with_settings(anonymous).map_err(failure)?.setting(None, Setting::Mode).await;
        if !matches!(answer, Err(RegistryError::Refused { status: 401, .. })) {
            return Ok(());
        }
        let admin = connect::with_short_timeouts(&match self.caller {
            Caller::Shell => Admin::new(connect::client(&self.ask.cluster, "milena")?),
            Caller::Program(program) => program.admin.clone(),
        });
        Ok(match subject.and_then(topic_of) {
            Some(topic) => rights::on_name(&admin, topic, right).await,
            None => rights::on_cluster(&admin, right).await,
        }?)
    }
}

/// `None` for a whole context.
fn topic_of(subject: &str) -> Option<&str> {
    let name =
        subject.strip_prefix(":.").map_or(subject, |rest| rest.split_once(':').map_or("", |(_, name)| name));
    (!name.is_empty()).then(|| types::topic_of_subject(name))
}
