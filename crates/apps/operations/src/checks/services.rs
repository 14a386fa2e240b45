//! The registry, the HTTP APIs and the workers of a cluster. A part that cannot be asked is named, and never counts as healthy.

use client::admin::Admin;
use connection::services::{AMQP, CONNECT, Presence, REGISTRY, Survey, Surveyed, has_topic};
use io::Clock;
use registry_client::{RegistryClient, Settings};
use terminal::failure::Failure;

use super::{Finding, State, certificates, connectors, jms, registry};
use crate::arguments::ClusterArguments;
use crate::registry::{Registry, RegistryArguments};
use crate::services::{AtGuess, ServiceKind, absence};
use crate::workers::{self, Worker, WorkerArguments, WorkerSettings};
use crate::{connect, rights};

const CHECK: &str = "services";

/// The services that a user can ask.
#[derive(Clone, Default)]
pub struct Services {
    /// What the cluster has said; empty if it has not answered.
    pub survey: Survey,
    /// The schema registry.
    pub registry: Option<RegistryClient>,
    /// One for each Connect cluster.
    pub workers: Vec<Worker>,
    /// Every server for JMS.
    pub amqp: Vec<Worker>,
    /// Whether a program lends these clients to its user, who then has to prove the right to see connectors.
    pub are_lent: bool,
    /// The parts whose addresses or settings cannot be used.
    pub unusable: Vec<(&'static str, Failure)>,
}

impl Services {
    /// Those that the command line names, or else those of the cluster.
    ///
    /// # Errors
    /// If the command line names no usable brokers.
    #[io::boxed]
    pub async fn of_shell(
        admin: &Admin,
        cluster: &ClusterArguments,
        registry: &RegistryArguments,
        workers: &WorkerArguments,
    ) -> Result<Self, Failure> {
        let (survey, servers) = (Survey::take(admin).await.unwrap_or_default(), connect::addresses(cluster)?);
        // A file that is a pipe has been read for the cluster.
        let mut settings = registry
            .settings(cluster, &[])
            .unwrap_or_else(|_| Vec::from_iter(registry.registry.clone().map(crate::registry::url)));
        let mut has_registry = settings.iter().any(|(key, _)| key == Settings::URL);
        if !has_registry {
            let nodes = survey.registry();
            settings.extend(crate::registry::announced(&nodes).into_iter().filter(|_| !nodes.is_empty()));
            has_registry =
                !nodes.is_empty() || guess(admin, &crate::registry::KIND, &survey, &servers).await.is_some();
        }
        let client = || {
            let mut found = crate::registry::with_settings(&settings, cluster)?;
            found.settings.retries = 0;
            found.client()
        };
        let of_workers = async {
            let settings = match (
                WorkerSettings::if_named(cluster, &workers.named(cluster)?)?,
                survey.groups(CONNECT),
            ) {
                (Some(named), _) => named,
                (None, groups) if groups.is_empty() => WorkerSettings::new(
                    Vec::from_iter(guess(admin, &workers::KIND, &survey, &servers).await),
                    Vec::new(),
                ),
                (None, groups) => {
                    WorkerSettings::announced(&groups, crate::registry::of_file(cluster).unwrap_or_default())
                }
            };
            settings.workers(Registry::of, &servers, cluster.timeout)
        };
        let mut services = Self::default();
        match of_workers.await {
            Ok(workers) => services.workers = workers,
            Err(failure) => services.unusable.push((workers::KIND.title, failure)),
        }
        let amqp = crate::jms::announced(&survey, crate::registry::of_file(cluster).unwrap_or_default());
        match amqp.workers(Registry::of, &servers, cluster.timeout) {
            Ok(amqp) => services.amqp = amqp,
            Err(failure) => services.unusable.push((crate::jms::KIND.title, failure)),
        }
        match has_registry.then(client).transpose() {
            Ok(client) => services.registry = client,
            Err(failure) => services.unusable.push((crate::registry::KIND.title, failure)),
        }
        Ok(Self { survey, ..services })
    }

    /// A warning if the cluster has not said which services it has.
    pub fn unsurveyed(&self) -> Option<Finding> {
        let text = "the brokers have not said which services the cluster has, so only named ones were asked";
        self.survey.cluster_id.is_empty().then(|| Finding::new(CHECK, State::Warning, text))
    }

    /// Fails if the user may not see the connectors that the workers would show.
    pub async fn check_right(&self, admin: &Admin) -> Result<(), Failure> {
        if self.are_lent && self.workers.iter().chain(&self.amqp).any(|worker| !worker.checks_rights) {
            rights::proven_on_cluster(admin, rights::DESCRIBE, "connectors and buses").await?;
        }
        Ok(())
    }
}

/// The usual address, if the cluster has the topic of such a service, and the service there names this cluster.
async fn guess(admin: &Admin, kind: &ServiceKind, survey: &Survey, servers: &[String]) -> Option<String> {
    let url = kind.guesses(servers).next().filter(|_| !survey.cluster_id.is_empty())?;
    has_topic(admin, kind.topic).await.then_some(())?;
    matches!(kind.look_at(&url).await, AtGuess::OfCluster(id) if id == survey.cluster_id).then_some(url)
}

/// Checks the services.
#[io::boxed]
pub async fn check_services(admin: &Admin, services: &Services) -> Vec<Finding> {
    let Services { survey, registry: client, workers, unusable, .. } = services;
    let mut findings =
        Vec::from_iter(survey.services.iter().flat_map(|service| of_announcement(service, survey)));
    findings.extend(unusable.iter().map(|(title, failure)| Finding::unasked(CHECK, title, failure)));
    if let Some(client) = client {
        findings.push(registry::check(client).await);
    }
    match services.check_right(admin).await {
        Err(failure) => findings.push(Finding::unasked("connectors", "the connectors", &failure)),
        Ok(()) => {
            for worker in workers {
                findings.extend(connectors::check(worker).await);
            }
            if !services.amqp.is_empty() {
                findings.extend(jms::check(&services.amqp, admin).await);
            }
        }
    }
    for (kind, is_asked) in
        [(&crate::registry::KIND, client.is_some()), (&workers::KIND, !workers.is_empty())]
    {
        let is_named = unusable.iter().any(|(title, _)| *title == kind.title)
            || survey.services.iter().any(|it| it.listed.kind == kind.name && it.presence != Presence::Found);
        if !is_asked && !is_named && !survey.cluster_id.is_empty() && has_topic(admin, kind.topic).await {
            let text = format!(
                "{} was not asked: the cluster has its topic {}, but knows no address",
                kind.title, kind.topic
            );
            findings.push(
                Finding::new(CHECK, State::Warning, text)
                    .help(format!("start it, or name it with {} URL", kind.option)),
            );
        }
    }
    findings
}

fn of_announcement(service: &Surveyed, survey: &Survey) -> Vec<Finding> {
    let listed = &service.listed;
    let title = match &*listed.kind {
        REGISTRY => "a node of the schema registry",
        CONNECT => "a worker",
        AMQP => "an AMQP server",
        _ => "an HTTP API",
    };
    let stands_in = |other: &Surveyed| {
        (&other.listed.kind, &other.listed.group) == (&listed.kind, &listed.group)
            && other.presence != Presence::Silent
    };
    let finding = |state, what: &str| Finding::new(CHECK, state, format!("{title} {what}"));
    let mut findings = vec![match service.presence {
        Presence::Found => finding(State::Fine, &format!("runs at {}", listed.url)),
        Presence::Unreached(_) => finding(State::Warning, "runs, but was not asked")
            .seen([absence(service)])
            .help("ask on its machine, or give it a listener that this machine reaches"),
        Presence::Silent if survey.services.iter().any(stands_in) => {
            finding(State::Warning, "is down; others have its work").seen([absence(service)])
        }
        Presence::Silent => finding(State::Problem, "is down, and no other has its work")
            .seen([absence(service)])
            .help("milena explain ServiceDown"),
    }];
    if listed.certificate_end_ms >= 0 {
        findings.push(certificates::judge(&listed.url, listed.certificate_end_ms, Clock::System.now_ms()));
    }
    findings
}
