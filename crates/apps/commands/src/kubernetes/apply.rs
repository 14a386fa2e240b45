//! `milena kubernetes apply`: the Job after an installation, an upgrade or a rollback.

use std::time::Duration;

use record_formats::duration;
use terminal::failure::Failure;

use super::api::Api;
use super::memory::{self, Memory};
use super::plan::Plan;
use super::pods::{self, Wait};
use super::restart::Restart;
use super::scaling::Scaling;
use super::{lease, pause, resources, secrets, stopped, tell};

pub(super) fn apply(plan: &Plan) -> Result<(), Failure> {
    let patience = duration::parse(&plan.upgrade.patience).map_err(stopped)?;
    let api = &Api::of_pod()?;
    lease::holding(api, &plan.name, &|| {
        let missing = || stopped(format!("there is no ConfigMap {}", memory::name(plan)));
        let mut memory = Memory::read(api, plan)?.ok_or_else(missing)?;
        let cluster = &secrets::cluster(api, plan)?;
        let accept_outage = plan.upgrade.accept_outage;
        let restart = Restart { api, cluster, selector: &plan.selector, patience, accept_outage };
        let scaling = Scaling { api, plan, cluster };
        // Replicas on a broker that has gone without a drain would hold up every restart.
        restart.repair()?;
        scaling.unregister(&mut memory)?;
        restart.all(Duration::ZERO)?;
        if plan.fixed.secured {
            resources::rights(api, cluster, plan, &mut memory)?;
        }
        resources::topics(cluster, plan)?;
        scaling.fill(&mut memory)?;
        let mut wait = Wait::new(patience);
        while !wait.is_over(api, &pods::labelled(api, &plan.services_selector)?)? {
            pause();
        }
        tell("the cluster is as the values say");
        Ok(())
    })
}
