//! The task that makes the jobs of this worker match the topics and the assignment. After any event it compares everything, so the
//! order of events does not matter, and none can be missed.

mod reporting;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::ErrorCode;
use client::group::{Member, Membership};
use connect_model::assignment::{self, Job};
use connect_model::topics::TargetState;
use connector::Fault;
use io::TaskSet;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::group::{self, Peer, Standing};
use crate::handle::{Handle, Wish};
use crate::jobs::{self, Order};
use crate::worker::{Health, Worker};

const FAREWELL_TIME: Duration = Duration::from_secs(2);

struct Supervisor {
    worker: Arc<Worker>,
    member: Member,
    /// What each job in `worker.handles` was started with.
    orders: BTreeMap<Job, Order>,
    running: TaskSet<Job>,
    /// At most one write of statuses, so that each is decided on a table with the last one.
    publishing: TaskSet<()>,
    reported: Arc<Notify>,
    /// Without an assignment: when the worker assumes that its jobs have moved.
    gives_up_at: Option<Instant>,
}

/// Runs until `stop` changes. Then it stops all jobs, and leaves the group.
pub(crate) async fn supervise(worker: Arc<Worker>, mut stop: watch::Receiver<()>) -> Result<(), Fault> {
    let classes = worker.catalog.classes.iter().map(|class| class.plugin.class.to_owned()).collect();
    let peer = Peer { url: worker.settings.listeners.advertised.clone(), classes };
    let (mut configs, mut statuses) = (worker.configs.watch(), worker.statuses.table.clone());
    let jobs = assignment::jobs(&configs.borrow());
    worker.standing.lock().jobs = jobs;
    let member = group::join(worker.admin.client(), &worker.settings.member, peer, worker.standing.clone());
    let (mut memberships, running, publishing) = (member.membership(), TaskSet::new(), TaskSet::new());
    let mut this = Supervisor {
        worker,
        member,
        orders: BTreeMap::new(),
        running,
        publishing,
        reported: Arc::default(),
        gives_up_at: None,
    };
    let broken = |what: &str| {
        Fault::lasting(format!("{what} has panicked"), "start the worker again, and report its log")
    };
    loop {
        let membership = memberships.borrow_and_update().clone();
        this.reconcile(&membership);
        let is_waiting = *this.worker.health.borrow() == Health::Joining;
        tokio::select! {
            biased;
            _ = stop.changed() => break,
            changed = memberships.changed() => changed.map_err(|_| broken("the member of the group"))?,
            Some(ended) = this.running.join_next() => {
                let job = ended.map_err(|_| broken("the guard of a job"))?;
                this.orders.remove(&job);
                this.worker.handles.lock().remove(&job);
            }
            Some(_) = this.publishing.join_next() => {}
            Ok(()) = configs.changed() => {}
            Ok(()) = statuses.changed() => {}
            () = this.reported.notified() => {}
            () = sleep_until(this.gives_up_at.unwrap_or_else(Instant::now)), if is_waiting => {}
        }
    }
    this.worker.handles.lock().values().for_each(|handle| handle.ask(Wish::Stop));
    while this.running.join_next().await.is_some() {}
    this.publishing.shutdown().await;
    // If this write fails, the next worker corrects the statuses.
    _ = timeout(FAREWELL_TIME, this.worker.publish(&reporting::farewell(&this.worker))).await;
    this.member.leave().await;
    Ok(())
}

impl Supervisor {
    fn reconcile(&mut self, membership: &Membership) {
        let worker = self.worker.clone();
        let mut standing = worker.standing.lock();
        standing.note(membership);
        self.judge_health(&mut standing, membership);
        let (configs, statuses) = (worker.configs.table(), worker.statuses.table.borrow());
        let mut handles = worker.handles.lock();
        standing.jobs = assignment::jobs(&configs);
        let order = |job: &Job| {
            Order::of(job, &configs, &statuses).filter(|_| standing.assignment.jobs.contains(job))
        };
        let wish = |job: &Job| {
            if configs.target_state(&job.connector) == TargetState::Paused { Wish::Pause } else { Wish::Run }
        };
        for (job, handle) in handles.iter() {
            handle.ask(if order(job).as_ref() == self.orders.get(job) { wish(job) } else { Wish::Stop });
        }
        for job in standing.assignment.jobs.iter().filter(|_| standing.is_current) {
            if !handles.contains_key(job)
                && let Some(order) = order(job)
            {
                let handle = Arc::new(Handle::new(job.clone(), wish(job), self.reported.clone()));
                self.running.spawn(jobs::run(worker.clone(), handle.clone(), order.clone()));
                self.orders.insert(job.clone(), order);
                handles.insert(job.clone(), handle);
            }
        }
        standing.held = handles.keys().cloned().collect();
        if standing.is_current && self.publishing.is_empty() {
            let records =
                reporting::corrections(worker.settings.listeners.worker_id(), &standing, &handles, &statuses);
            let worker = worker.clone();
            if !records.is_empty() {
                self.publishing.spawn(async move {
                    if let Err(fault) = worker.publish(&records).await {
                        tracing::warn!(cause = fault.cause, "states cannot be written");
                        sleep(Duration::from_secs(1)).await;
                    }
                });
            }
        }
        if standing.needs_rebalance() {
            self.member.rejoin();
        }
    }

    /// Jobs run on during a rebalance, which can wait a session for a dead worker. They stop if the worker stays outside.
    fn judge_health(&mut self, standing: &mut Standing, membership: &Membership) {
        let patience = self.worker.settings.member.session_timeout * 3;
        self.gives_up_at =
            self.gives_up_at.or(Some(Instant::now() + patience)).filter(|_| !standing.is_current);
        let health = match (self.gives_up_at, membership) {
            (None, _) => Health::Assigned(standing.assignment.generation),
            (_, Membership::Failing(error)) if error.code() == Some(ErrorCode::InconsistentGroupProtocol) => {
                Health::Outside("the group has other members, such as Java's workers: stop them, or choose another group.id and other topics".into())
            }
            (_, Membership::Failing(error)) => Health::Outside(error.to_string()),
            (Some(end), _) if Instant::now() >= end => Health::Outside(format!("no assignment has come for {} s", patience.as_secs())),
            _ => Health::Joining,
        };
        let is_new = self.worker.health.send_replace(health.clone()) != health;
        if let Health::Outside(cause) = health
            && is_new
        {
            tracing::warn!(cause, "the worker is outside its group, and runs nothing");
            standing.assignment.jobs.clear();
        }
    }
}
