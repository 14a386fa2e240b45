//! What the tasks of sources and of sinks have in common: their surroundings, and `errors.*`.

use std::fmt::Display;
use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use connect_model::settings::Config;
use connector::clients::cluster_id;
use connector::{Fault, Offsets, TaskContext};
use tokio::time::{Instant, sleep};

use crate::conversion::BadRecord;
use crate::definition::Definition;
use crate::handle::{Counter, Handle};
use crate::worker::Worker;

/// The usual `fate` for [`Running::tolerate`], under which the status counts a record.
pub(super) const SKIPPED: &str = "a bad record, skipped by errors.tolerance";

#[derive(Clone, Copy)]
pub(super) struct Running<'a> {
    pub(super) worker: &'a Worker,
    pub(super) handle: &'a Handle,
    pub(super) definition: &'a Definition,
    pub(super) number: u32,
    pub(super) share: &'a Config,
}

/// The failed attempts to convert one record.
#[derive(Default)]
pub(super) struct Attempts {
    first: Option<Instant>,
    failures: u32,
}

impl<'a> Running<'a> {
    pub(super) fn context(&self, offsets: Offsets) -> TaskContext<'a> {
        let (connector, cluster_id) = (&self.definition.context, &self.worker.cluster_id);
        TaskContext { connector, cluster_id, number: self.number, share: self.share, offsets }
    }

    /// Fails for the worker's three topics, in which records would change the settings and offsets of connectors.
    pub(super) async fn check_writable(&self, topic: &str) -> Result<(), Fault> {
        let context = &self.definition.context;
        if context.worker_topics.iter().any(|own| own == topic)
            && cluster_id(&Admin::new(NetworkClient::new(context.destination.clone()))).await?
                == self.worker.cluster_id
        {
            return Err(Fault::lasting(format!("{topic} is a topic of the worker"), "name another topic"));
        }
        Ok(())
    }

    /// Counts and logs a bad record. Fails unless the task may skip it.
    pub(super) fn tolerate(
        &self,
        fate: &'static str,
        bad: &BadRecord,
        place: impl Display,
        value: impl FnOnce() -> String,
    ) -> Result<(), Fault> {
        let errors = &self.definition.errors;
        let cause = format!("{place}: {} ({}): {}", bad.stage, bad.class, bad.error);
        self.handle.add(Counter::Bad, 1);
        let hidden = self.definition.secrets.hide_in(&cause);
        if errors.logs_each {
            let count = self.handle.count(Counter::Bad);
            let value = errors.logs_values.then(|| format!("{:.1000}", value()));
            tracing::warn!(job = %self.handle.job, cause = hidden, count, value, "a bad record");
        }
        if !errors.tolerates {
            const REMEDY: &str = "correct the converters, the transforms or the target";
            // A source has no dead letter topic, so it would lose the records that it skips.
            if self.definition.class.kind == connector::Kind::Source {
                return Err(Fault::lasting(cause, REMEDY));
            }
            if self.definition.pipe.is_some() {
                let remedy = "correct the steps. If only single records are bad, errors.tolerance=all skips them, and \
                              errors.deadletterqueue.topic.name=TOPIC keeps them there, unmasked";
                return Err(Fault::lasting(cause, remedy));
            }
            let remedy = format!(
                "{}. If only single records are bad, errors.tolerance=all with errors.deadletterqueue.topic.name=TOPIC \
                 moves them to that topic",
                bad.remedy().as_deref().unwrap_or(REMEDY)
            );
            return Err(Fault::lasting(cause, remedy));
        }
        self.handle.notices.dropped(fate, 1, hidden);
        Ok(())
    }

    /// Waits before the next attempt of a converter. Fails if there is none.
    pub(super) async fn await_registry(&self, fault: Fault, attempts: &mut Attempts) -> Result<(), Fault> {
        let delay = self.registry_delay(fault.clone(), attempts)?;
        self.handle.unless_stopped(sleep(delay)).await.ok_or(fault)
    }

    /// The pause before the next attempt of a converter. Fails if there is no further attempt.
    pub(super) fn registry_delay(&self, fault: Fault, attempts: &mut Attempts) -> Result<Duration, Fault> {
        if !fault.is_temporary() {
            return Err(fault);
        }
        if attempts.first.get_or_insert_with(Instant::now).elapsed() >= self.definition.errors.retry_time {
            return Err(Fault::lasting(
                fault.cause,
                "restart the task when the registry is back, or raise errors.retry.timeout",
            ));
        }
        Ok(self.handle.retry_delay(&fault, &mut attempts.failures))
    }
}
