//! `milena kubernetes apply`: the Job after an installation, an upgrade or a rollback.

use std::time::Duration;

use terminal::failure::Failure;
use tokio::time::Instant;

use super::api::{Api, PODS};
use super::cluster::Cluster;
use super::memory::{self, Memory};
use super::object_store::ObjectStore;
use super::plan::Plan;
use super::pods::{self, Wait};
use super::restart::Restart;
use super::scaling::Scaling;
use super::secrets::Secrets;
use super::{client_secrets, lease, node_secrets, pause, resources, stopped, tell, topics, volumes};

pub(super) fn apply(api: &Api, plan: &Plan) -> Result<(), Failure> {
    let patience = plan.patience()?;
    lease::holding(api, &plan.name, patience, &|| {
        let missing = || stopped(format!("there is no ConfigMap {}", memory::name(plan)));
        let mut memory = Memory::read(api, plan)?.ok_or_else(missing)?;
        if plan.fixed.secured {
            complete_secrets(api, plan, patience)?;
        }
        let cluster = &Secrets::new(api).cluster(plan)?;
        let (accept_outage, accepting) = (plan.upgrade.accept_outage, "upgrade.acceptOutage=true");
        let restart = Restart { api, cluster, selector: &plan.selector, patience, accept_outage, accepting };
        let scaling = Scaling { api, plan, cluster };
        // Replicas on a broker that has gone without a drain would hold up every restart.
        restart.repair()?;
        // Every node has its claim by now.
        volumes::protect_claims(api, plan)?;
        scaling.take_back(&mut memory)?;
        scaling.unregister(&mut memory)?;
        // What fails here is tried again with the topics, and reported then.
        drop(topics::more_replicas(cluster, plan));
        restart.all(Duration::ZERO)?;
        memory.store = ObjectStore::of(plan);
        memory.write(api, plan)?;
        // An item that the brokers refuse holds up no other.
        let rights =
            if plan.fixed.secured { resources::rights(api, cluster, plan, &mut memory) } else { Ok(()) };
        let outcomes = [
            rights,
            topics::apply(cluster, plan),
            users(api, cluster, plan, patience),
            scaling.fill(&mut memory),
        ];
        Failure::of_all(outcomes.into_iter().filter_map(Result::err))?;
        let mut wait = Wait::new(patience);
        while !wait.is_over(api, &pods::labelled(api, &plan.services_selector)?)? {
            pause();
        }
        tell("the cluster is as the values say");
        Ok(())
    })
}

/// Takes the Secrets as they are after Helm's changes, before any pod restarts with them.
fn complete_secrets(api: &Api, plan: &Plan, patience: Duration) -> Result<(), Failure> {
    let mut secrets = Secrets::new(api);
    await_secret(patience, &|| node_secrets::missing(&secrets, plan))?;
    let has_nodes = api.list(PODS, &plan.selector)?.iter().any(|pod| pods::may_serve(api, pod));
    node_secrets::accept(&mut secrets, plan, has_nodes)?;
    client_secrets::provide(&mut secrets, plan)?;
    secrets.write()
}

/// Sets the passwords of the users. One whose Secret is late holds up no other.
fn users(api: &Api, cluster: &Cluster, plan: &Plan, patience: Duration) -> Result<(), Failure> {
    let (mut secrets, mut known, mut late) = (Secrets::new(api), Vec::new(), Vec::new());
    for user in &plan.users {
        match client_secrets::password(&secrets, plan, user)? {
            Some(password) => known.push((user.name.as_str(), password)),
            None => late.push(user),
        }
    }
    resources::users(cluster, &known)?;
    let began = Instant::now();
    for user in late {
        let missing = || client_secrets::missing(&secrets, plan, user);
        await_secret(patience.saturating_sub(began.elapsed()), &missing)?;
        let vanished = || stopped(format!("the password of user {} has been removed again", user.name));
        let password = client_secrets::password(&secrets, plan, user)?.ok_or_else(vanished)?;
        resources::users(cluster, &[(&user.name, password)])?;
    }
    // A password may have arrived or changed during the restarts.
    if !plan.users.is_empty() {
        client_secrets::provide(&mut secrets, plan)?;
    }
    secrets.write()
}

/// Waits until nothing is `missing`. Controllers such as cert-manager fill a Secret some time after Helm has created its request.
fn await_secret(
    patience: Duration,
    missing: &dyn Fn() -> Result<Option<String>, Failure>,
) -> Result<(), Failure> {
    let (began, mut told) = (Instant::now(), String::new());
    while let Some(reason) = missing()? {
        if began.elapsed() > patience {
            return Err(stopped(format!("{reason}. Provide it, and upgrade again")));
        }
        if reason != told {
            tell(format_args!("waiting: {reason}"));
            told = reason;
        }
        pause();
    }
    Ok(())
}
