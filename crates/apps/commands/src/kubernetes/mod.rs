//! `milena kubernetes`: what the pods of the Helm chart run (`packaging/helm/milena`). The image has no shell, so the chart's logic is here.
//!
//! | file | content |
//! |---|---|
//! | `prepare`, `apply` | the Jobs before and after Helm changes its objects |
//! | `plan`, `lists` | what the values ask for |
//! | `memory` | what a release remembers between its Jobs |
//! | `object_store` | the bucket, which stays where it is |
//! | `secrets`, `node_secrets`, `client_secrets` | certificates and passwords |
//! | `volumes` | larger claims, and their protection from pruning |
//! | `restart`, `scaling`, `topics`, `resources` | outdated pods; brokers that come and go; topics; users and ACLs |
//! | `containers` | what runs before a node or a service starts, and `helm test` |
//! | `api`, `lease`, `pods` | Kubernetes |
//! | `cluster` | Milena's cluster, to which the code of `milena apply` applies the topics, users and ACLs |
//!
//! *Invariant:* a Job that is killed at any step can run again.
//! *Invariant:* no step deletes a volume, a Secret or a topic.

mod api;
mod apply;
mod client_secrets;
mod cluster;
mod containers;
mod lease;
mod lists;
mod memory;
mod node_secrets;
mod object_store;
mod plan;
mod pods;
mod prepare;
mod resources;
mod restart;
mod scaling;
mod secrets;
mod topics;
mod volumes;

use std::fmt::Display;
use std::path::PathBuf;

use clap::{Args, Subcommand};
use terminal::failure::Failure;

use self::api::Api;
use self::plan::Plan;

/// The verbs.
#[derive(Clone, Debug, Subcommand)]
pub enum KubernetesVerb {
    /// Before Helm changes its objects: check the values, create secrets, drain departing brokers, expand volumes
    Prepare(PlanArguments),
    /// After Helm has changed its objects: restart outdated pods, fill new brokers, create topics, users and ACLs
    Apply(PlanArguments),
    /// Replace the outdated pods of StatefulSets one at a time, each when clients will not be affected
    Restart(restart::RestartArguments),
    /// Before a node starts: write the settings that depend on its machine or its id
    Place(containers::PlaceArguments),
    /// Before a service starts: wait for the cluster, and give the service its user
    Grant(containers::GrantArguments),
    /// Check that the cluster is healthy and that its services respond
    Test(containers::TestArguments),
}

/// The options of the chart's Jobs.
#[derive(Args, Clone, Debug)]
pub struct PlanArguments {
    /// The JSON that the chart generates from its values.
    #[arg(value_name = "FILE")]
    pub plan: PathBuf,
}

/// Runs the command.
pub fn perform(verb: &KubernetesVerb) -> Result<(), Failure> {
    match verb {
        KubernetesVerb::Prepare(arguments) => with_plan(arguments, prepare::prepare),
        KubernetesVerb::Apply(arguments) => with_plan(arguments, apply::apply),
        KubernetesVerb::Restart(arguments) => restart::restart(arguments),
        KubernetesVerb::Place(arguments) => containers::place(arguments),
        KubernetesVerb::Grant(arguments) => containers::grant(arguments),
        KubernetesVerb::Test(arguments) => containers::test(arguments),
    }
}

fn with_plan(arguments: &PlanArguments, job: fn(&Api, &Plan) -> Result<(), Failure>) -> Result<(), Failure> {
    let (mut plan, api) = (Plan::read(&arguments.plan)?, Api::of_pod()?);
    lists::read(&api, &mut plan)?;
    job(&api, &plan)
}

/// Why a Job ends before its work is done.
fn stopped(reason: impl Display) -> Failure {
    Failure::runtime("kubernetes", reason)
}

/// Writes a line into the log of the pod.
fn tell(line: impl Display) {
    terminal::log_output::print(line);
}

/// The time between two questions to Kubernetes or to the cluster.
#[allow(
    clippy::disallowed_methods,
    reason = "a Job waits for states of two systems, and has nothing else to do"
)]
fn pause() {
    std::thread::sleep(std::time::Duration::from_millis(250));
}

/// Asks until Kubernetes has done what takes it a moment. `otherwise` says what has not happened within a minute.
fn soon<T>(otherwise: &str, ask: &dyn Fn() -> Result<Option<T>, Failure>) -> Result<T, Failure> {
    for _ in 0..240 {
        match ask()? {
            Some(answer) => return Ok(answer),
            None => pause(),
        }
    }
    Err(stopped(format!("{otherwise} within a minute")))
}
