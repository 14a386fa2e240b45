//! The leader copies the registries that links name, in rounds, and reports each round to the brokers. A round adds and hides versions,
//! but removes none: the records of a mirror may need them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use client::admin::links::{DescribedLink, LinkRequest, LinkState};
use registry::{Decision, Registry, RegistryError, Subject};
use registry_client::{RegistryClient, Settings};
use schemas::json::Json;
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, timeout};

use super::leader_driver::Job;
use super::links::Links;
use crate::error::Error;
use crate::store::{Lane, Store};

/// Between two questions for the links, and between two rounds unless a link has another interval.
const INTERVAL: Duration = Duration::from_secs(5);
/// A config takes a request for each subject, so a large registry gets fewer of these rounds.
const CONFIG_PAUSE_PER_SUBJECT: Duration = Duration::from_millis(100);

type Copy = Arc<dyn Fn(&Registry) -> Result<Decision<()>, RegistryError> + Send + Sync>;

pub(super) struct CopyingDriver {
    pub links: Arc<Links>,
    pub store: Arc<Store>,
    pub jobs: mpsc::Sender<Job>,
}

impl CopyingDriver {
    /// Runs until it is dropped.
    #[io::boxed]
    pub(super) async fn run(&self) {
        tokio::join!(biased; self.watch(), self.copy_all());
    }

    /// Also shows the brokers during a long round that a registry is there.
    async fn watch(&self) {
        let mut failure = None;
        loop {
            let error =
                self.links.exchange(LinkRequest::default()).await.err().filter(|it| !it.is_retriable());
            let error = error.map(|it| it.to_string());
            if let Some(error) = error.as_ref().filter(|_| error != failure) {
                tracing::warn!(
                    error,
                    "the registry does not learn the links of the cluster, and copies no schemas for them"
                );
            }
            failure = error;
            sleep(INTERVAL).await;
        }
    }

    async fn copy_all(&self) {
        let (mut known, mut configs_due) = (self.links.known.subscribe(), Instant::now());
        loop {
            let (links, began) = (known.borrow_and_update().clone(), Instant::now());
            let (has_configs, mut pause) = (configs_due <= began, Duration::MAX);
            for link in links.iter().filter(|it| it.state == LinkState::Mirroring.code()) {
                let mut report = LinkRequest { name: link.name.clone(), ..Default::default() };
                match self.copy(link, has_configs).await {
                    Ok((versions, subjects)) => {
                        report.schemas = versions as i32;
                        if has_configs {
                            configs_due = configs_due.max(began + CONFIG_PAUSE_PER_SUBJECT * subjects as u32);
                        }
                    }
                    Err(problem) => report.problem = problem,
                }
                _ = self
                    .links
                    .exchange(LinkRequest { began_ago_ms: began.elapsed().as_millis() as i64, ..report })
                    .await;
                let interval = link
                    .settings
                    .iter()
                    .find(|it| it.name == "sync.interval.ms")
                    .and_then(|it| it.value.parse().ok());
                pause = pause.min(interval.map_or(INTERVAL, Duration::from_millis));
            }
            _ = timeout(pause.max(began.elapsed()), known.changed()).await;
        }
    }

    /// One round for one link. Returns the numbers of the source's versions and subjects.
    async fn copy(&self, link: &DescribedLink, has_configs: bool) -> Result<(usize, usize), String> {
        let pairs = Vec::from_iter(link.settings.iter().map(|it| (it.name.as_str(), it.value.as_str())));
        let settings = Settings::read(&pairs).map_err(|error| error.to_string())?;
        let source = RegistryClient::with_settings(settings).map_err(|error| error.to_string())?;
        let versions = source.all_versions().await.map_err(|error| error.to_string())?;
        let member = |listed: &Json, name| {
            listed.get(name).map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned))
        };
        let subjects =
            BTreeSet::from_iter(versions.iter().filter_map(|(listed, _)| member(listed, "subject")));
        let counts = (versions.len(), subjects.len());
        let copies = versions.into_iter().map(|(listed, is_deleted)| {
            let [subject, number, id] =
                ["subject", "version", "id"].map(|name| member(&listed, name).unwrap_or_default());
            let copy: Copy = Arc::new(move |registry| registry.decide_copy_version(&listed, is_deleted));
            (format!("version {number} of {subject}, with the id {id}"), copy)
        });
        self.apply(copies.collect()).await?;
        let contexts = subjects.iter().map(|it| Subject::new(it).context().as_str().to_owned());
        let scopes = BTreeSet::from_iter(contexts.chain(subjects.iter().cloned()).chain([String::new()]));
        let mut copies = Vec::new();
        for scope in scopes.into_iter().filter(|_| has_configs) {
            let config = source.own_config(Some(scope.as_str()).filter(|it| !it.is_empty())).await;
            let (what, subject) = (format!("the config of '{scope}'"), Subject::new(&scope));
            let config = config.map_err(|error| format!("{what}: {error}"))?;
            copies.push((
                what,
                Arc::new(move |registry: &Registry| registry.decide_copy_config(&subject, config.as_ref()))
                    as Copy,
            ));
        }
        self.apply(copies).await.map(|()| counts)
    }

    /// Writes what is missing. A version may refer to one with a higher id, so refused ones are tried again while others succeed.
    async fn apply(&self, mut copies: Vec<(String, Copy)>) -> Result<(), String> {
        let missing = self.store.compute(Lane::Search, move |table| {
            copies.retain(|(_, copy)| !copy(&table.registry).is_ok_and(|it| it.records.is_empty()));
            Ok(copies)
        });
        let mut missing = missing.await.map_err(|error| error.to_string())?;
        loop {
            let (before, mut first) = (missing.len(), None);
            for (what, copy) in std::mem::take(&mut missing) {
                match self.write(copy.clone()).await {
                    Ok(()) => {}
                    Err(error) if error.code() < 50000 && error.code() != 503 => {
                        first.get_or_insert(format!("{what}: {error}"));
                        missing.push((what, copy));
                    }
                    Err(error) => return Err(error.to_string()),
                }
            }
            match first {
                Some(_) if missing.len() < before => {}
                Some(first) => return Err(format!("{} refused here, first {first}", missing.len())),
                None => return Ok(()),
            }
        }
    }

    async fn write(&self, copy: Copy) -> Result<(), Error> {
        let (reply, answer) = oneshot::channel();
        let decide = Arc::new(move |registry: &Registry| {
            Ok(Decision { records: copy(registry)?.records, response: Json::Null })
        });
        _ = self.jobs.send(Job { decide, reply }).await;
        answer.await.unwrap_or(Err(RegistryError::NoLeader.into())).map(drop)
    }
}
