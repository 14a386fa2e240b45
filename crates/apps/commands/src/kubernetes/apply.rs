//! `milena kubernetes apply`: the Job after an installation, an upgrade or a rollback.

use std::time::Duration;

use terminal::failure::Failure;

use super::api::Api;
use super::memory::{self, Memory};
use super::plan::Plan;
use super::pods::{self, Wait};
use super::restart::Restart;
use super::scaling::Scaling;
use super::secrets::Secrets;
use super::{lease, pause, resources, stopped, tell, volumes};

pub(super) fn apply(plan: &Plan) -> Result<(), Failure> {
    let patience = plan.patience()?;
    let api = &Api::of_pod()?;
    lease::holding(api, &plan.name, patience, &|| {
        let missing = || stopped(format!("there is no ConfigMap {}", memory::name(plan)));
        let mut memory = Memory::read(api, plan)?.ok_or_else(missing)?;
        let cluster = &Secrets::new(api).cluster(plan)?;
        let (accept_outage, accepting) = (plan.upgrade.accept_outage, "upgrade.acceptOutage=true");
        let restart = Restart { api, cluster, selector: &plan.selector, patience, accept_outage, accepting };
        let scaling = Scaling { api, plan, cluster };
        // Replicas on a broker that has gone without a drain would hold up every restart.
        restart.repair()?;
        scaling.take_back(&mut memory)?;
        scaling.unregister(&mut memory)?;
        // What fails here is tried again with the topics, and reported then.
        drop(resources::more_replicas(cluster, plan));
        restart.all(Duration::ZERO)?;
        // An item that the brokers refuse holds up no other.
        let rights =
            if plan.fixed.secured { resources::rights(api, cluster, plan, &mut memory) } else { Ok(()) };
        let outcomes = [rights, resources::topics(cluster, plan), scaling.fill(&mut memory)];
        Failure::of_all(outcomes.into_iter().filter_map(Result::err))?;
        let mut wait = Wait::new(patience);
        while !wait.is_over(api, &pods::labelled(api, &plan.services_selector)?)? {
            pause();
        }
        volumes::protect_claims(api, plan)?;
        tell("the cluster is as the values say");
        Ok(())
    })
}
