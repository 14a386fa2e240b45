//! `milena kubernetes restart`: the rule of `milena cluster restart`, for pods. It skips pods that are up to date, so it can run again.

use std::time::Duration;

use clap::Args;
use config::Properties;
use operations::arguments::ClusterArguments;
use operations::connect::Connection;
use operations::first_few::some_of;
use record_formats::duration;
use serde_json::json;
use terminal::failure::Failure;
use tokio::time::Instant;
use types::NodeId;
use web::client::{Method, StatusCode};

use super::api::{self, Api, PODS, STATEFUL_SETS, text};
use super::cluster::Cluster;
use super::pods::{self, Pod, Wait};
use super::{lease, pause, stopped, tell};
use crate::cluster::cluster_state::ClusterState;
use crate::cluster::turn::Turn;

#[derive(Args, Clone, Debug)]
pub struct RestartArguments {
    /// The labels of the StatefulSets and their pods, such as app=kafka. The StatefulSets need the update strategy OnDelete.
    #[arg(short = 'l', long, value_name = "LABELS")]
    pub selector: String,

    /// How long to wait until a node can be restarted, and until it is back with all its replicas in sync.
    #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration::parse)]
    pub patience: Duration,

    /// Accept outages that waiting cannot avoid: those of the only controller, and of partitions without another replica.
    #[arg(long)]
    pub accept_outage: bool,

    /// How long to wait after each node, until clients and DNS have forgotten the address of its old pod.
    #[arg(long, value_name = "DURATION", default_value = "60s", value_parser = duration::parse)]
    pub pause: Duration,

    #[command(flatten)]
    pub cluster: ClusterArguments,
}

pub(super) fn restart(arguments: &RestartArguments) -> Result<(), Failure> {
    let RestartArguments { selector, patience, accept_outage, .. } = arguments;
    let api = &Api::of_pod()?;
    let sets = api.list(STATEFUL_SETS, selector)?;
    let first = sets.first().ok_or_else(|| stopped(format!("no StatefulSet has the labels {selector}")))?;
    if let Some(set) = sets.iter().find(|set| text(set, "/spec/updateStrategy/type") != "OnDelete") {
        return Err(stopped(format!(
            "StatefulSet {} replaces its pods by itself: set OnDelete",
            api::name(set)
        )));
    }
    let (connection, mut login) = (Connection::of(&arguments.cluster)?, Properties::default());
    connection.settings.into_iter().for_each(|(key, value)| login.set(key, value));
    let cluster = &Cluster::new(connection.servers, &login)?;
    let restart = Restart {
        api,
        cluster,
        selector,
        patience: *patience,
        accept_outage: *accept_outage,
        accepting: "--accept-outage",
    };
    lease::holding(api, api::name(first), *patience, &|| restart.all(arguments.pause))
}

pub(super) struct Restart<'a> {
    pub(super) api: &'a Api,
    pub(super) cluster: &'a Cluster,
    pub(super) selector: &'a str,
    pub(super) patience: Duration,
    pub(super) accept_outage: bool,
    /// How the user sets `accept_outage`.
    pub(super) accepting: &'a str,
}

impl Restart<'_> {
    /// Replaces every outdated pod, and returns when all pods are ready. `rest`: the time after each node.
    pub(super) fn all(&self, rest: Duration) -> Result<(), Failure> {
        let turn = Turn {
            admin: &self.cluster.impatient,
            patience: self.patience,
            accept_outage: self.accept_outage,
        };
        let mut refused_since = None;
        loop {
            let outdated = self.repair()?;
            let Some((node, pod)) = self.next(&outdated)? else { return Ok(()) };
            self.cluster.wait(turn.await_moment(node))?;
            // The budget also counts a pod that somebody else has evicted since that check.
            if let Some(refusal) = self.remove(pod)? {
                if refused_since.is_none() {
                    tell(format_args!("node {node}: waiting, because Kubernetes says: {refusal}"));
                }
                if refused_since.get_or_insert_with(Instant::now).elapsed() > self.patience {
                    return Err(stopped(format!("pod {} cannot be evicted: {refusal}", pod.name)));
                }
                pause();
                continue;
            }
            refused_since = None;
            tell(format_args!("node {node}: replacing pod {}", pod.name));
            self.repair()?;
            self.cluster.wait(turn.await_return(node))?;
            self.cluster.wait(async { tokio::time::sleep(rest).await });
        }
    }

    /// Replaces outdated pods that serve nobody, and waits for all pods that are up to date: a template that has broken one pod must
    /// not reach the next. Returns the outdated pods.
    pub(super) fn repair(&self) -> Result<Vec<Pod>, Failure> {
        let mut wait = Wait::new(self.patience);
        loop {
            let (outdated, current): (Vec<_>, Vec<_>) =
                pods::of_sets(self.api, self.selector)?.into_iter().partition(Pod::is_outdated);
            let broken = self.broken(&outdated, &current);
            for pod in &broken {
                tell(format_args!("replacing pod {}, which does not work", pod.name));
                self.remove(pod)?;
            }
            if wait.is_over(self.api, &current)? && broken.is_empty() {
                return Ok(outdated);
            }
            pause();
        }
    }

    /// The outdated pods whose end takes nothing from clients: their node does not run, or is not ready in a cluster without a
    /// controller. A cluster that refuses this Job, or is out of its reach, may well have one.
    fn broken<'a>(&self, outdated: &'a [Pod], current: &[Pod]) -> Vec<&'a Pod> {
        let unready = Vec::from_iter(outdated.iter().filter(|pod| !pod.is_ready()));
        let lacks_quorum = || {
            self.cluster.wait(ClusterState::ask(&self.cluster.admin)).is_ok_and(|state| state.quorum.is_err())
        };
        let is_down = unready.iter().any(|pod| pod.is_running())
            && (!outdated.iter().chain(current).any(|pod| pod.may_serve(self.api)) || lacks_quorum());
        unready.into_iter().filter(|pod| is_down || !pod.is_running()).collect()
    }

    /// The pod that restarts next: one that is not ready before the others, and the active controller last.
    ///
    /// # Errors
    /// If one of the pods cannot restart without an outage. That is known before the first one goes.
    fn next<'a>(&self, outdated: &'a [Pod]) -> Result<Option<(NodeId, &'a Pod)>, Failure> {
        if outdated.is_empty() {
            return Ok(None);
        }
        let admin = &self.cluster.admin;
        let state = self.cluster.wait(ClusterState::ask(admin))?;
        let mut ordered = Vec::new();
        for (node, address) in self.cluster.wait(state.in_restart_order(admin))? {
            let Some(pod) = outdated.iter().find(|pod| address.host.split('.').next() == Some(&pod.name))
            else {
                continue;
            };
            let lasting = Vec::from_iter(state.effects_of_stop(node).into_iter().filter(|it| !it.may_pass));
            if let Some(effect) = lasting.first().filter(|_| !self.accept_outage) {
                return Err(stopped(format!(
                    "the restart of node {node} would interrupt {} ({}: {}), so {} pods stay as they are. Add replicas with \
                     milena topic alter TOPIC --replication-factor 3, or use {}",
                    some_of(lasting.iter().map(|it| &it.subject)),
                    effect.subject,
                    effect.reason,
                    outdated.len(),
                    self.accepting
                )));
            }
            ordered.push((node, pod));
        }
        let next = ordered.iter().find(|(_, pod)| !pod.is_ready()).or(ordered.first()).copied();
        let unknown =
            || stopped(format!("no node of the cluster advertises the name of pod {}", outdated[0].name));
        next.map(Some).ok_or_else(unknown)
    }

    /// Evicts a ready pod, and deletes another one, which the budget counts as missing already. Returns the refusal of the budget.
    fn remove(&self, pod: &Pod) -> Result<Option<String>, Failure> {
        let options = json!({ "preconditions": { "uid": pod.uid() } });
        let answer = if pod.is_ready() {
            let eviction = json!({
                "apiVersion": "policy/v1",
                "kind": "Eviction",
                "metadata": { "name": pod.name },
                "deleteOptions": options,
            });
            self.api.send(Method::POST, PODS, &format!("/{}/eviction", pod.name), Some(&eviction))?
        } else {
            self.api.send(Method::DELETE, PODS, &format!("/{}", pod.name), Some(&options))?
        };
        if answer.status == StatusCode::TOO_MANY_REQUESTS {
            return Ok(Some(answer.message().to_owned()));
        }
        // Somebody else has replaced the pod.
        answer.unless(&[StatusCode::NOT_FOUND, StatusCode::CONFLICT]).map(|_| None)
    }
}
