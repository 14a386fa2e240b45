//! The leader's queue of writes, and the records that a leader writes by itself.

use std::sync::Arc;
use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use registry::{Decision, Record, Registry, RegistryError};
use schemas::json::Json;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::sleep;

use super::election_driver::Role;
use super::writer::{Appended, Writer};
use crate::error::{Error, unavailable};
use crate::settings::Settings;
use crate::store::{Lane, Store};

/// How often a decision is made while others keep writing.
const ATTEMPTS_MAX: usize = 16;
/// The pause after a repair has failed.
const RETRY_TIME: Duration = Duration::from_secs(1);

/// Decides a write. It may be called several times.
pub(crate) type Decide = Arc<dyn Fn(&Registry) -> Result<Decision<Json>, Error> + Send + Sync>;

pub(super) struct Job {
    pub decide: Decide,
    pub reply: oneshot::Sender<Result<Json, Error>>,
}

pub(super) struct LeaderDriver {
    pub settings: Arc<Settings>,
    pub client: NetworkClient,
    pub store: Arc<Store>,
    pub role: watch::Receiver<Role>,
    pub queue: mpsc::Receiver<Job>,
}

/// The time between two elections in which this node leads.
struct Term<'a> {
    member_id: String,
    writer: &'a mut Writer,
    has_end_marker: bool,
}

impl LeaderDriver {
    /// Returns when the election has ended for good.
    pub(super) async fn run(mut self) {
        let mut writer = Writer::new(&self.settings, self.client.clone(), self.store.clone()).await;
        loop {
            let role = self.role.borrow_and_update().clone();
            if let Role::Leader { member_id, .. } = role {
                writer.needs_repair = true;
                self.lead(Term { member_id, writer: &mut writer, has_end_marker: false }).await;
            }
            // A node that does not lead takes back only its own records.
            writer.note_intrusions();
            writer.foreign_undo.clear();
            if !writer.own_undo.is_empty()
                && let Err(error) = self.undo(&mut writer).await
            {
                tracing::warn!(%error, "a former leader of the registry cannot take back its late record yet");
            }
            tokio::select! {
                biased;
                changed = self.role.changed() => if changed.is_err() { return },
                Some(job) = self.queue.recv() => drop(job.reply.send(Err(RegistryError::NoLeader.into()))),
                () = sleep(RETRY_TIME), if !writer.own_undo.is_empty() => {}
                () = writer.intrusion(), if writer.own_undo.is_empty() => {}
            }
        }
    }

    async fn lead(&mut self, mut term: Term<'_>) {
        let mut failure = None;
        while self.leads() {
            let repaired = self.repair(&mut term).await.err();
            if let Some(error) = repaired.as_ref().filter(|_| repaired != failure && self.leads()) {
                tracing::warn!(%error, "the leader of the registry cannot write");
            }
            failure = repaired;
            tokio::select! {
                biased;
                _ = self.role.changed() => self.role.mark_changed(),
                Some(job) = self.queue.recv() => {
                    // A request that has timed out in the queue must not take effect much later.
                    if !job.reply.is_closed() {
                        _ = job.reply.send(self.perform(&mut term, &job.decide).await);
                    }
                }
                () = term.writer.intrusion() => {}
                () = sleep(RETRY_TIME), if failure.is_some() => {}
            }
        }
    }

    fn leads(&self) -> bool {
        self.role.has_changed().is_ok_and(|has_changed| !has_changed)
    }

    async fn perform(&self, term: &mut Term<'_>, decide: &Decide) -> Result<Json, Error> {
        // A decision without records passes no check of the brokers, so it needs a table that is known to be current.
        self.store.catch_up().await?;
        for _ in 0..ATTEMPTS_MAX {
            self.repair(term).await?;
            if let Some(response) = self.attempt(term.writer, decide.clone()).await? {
                return Ok(response);
            }
        }
        Err(contested())
    }

    /// Begins the term, and takes back what others have broken. Without such work, it sends no request.
    async fn repair(&self, Term { member_id, writer, has_end_marker }: &mut Term<'_>) -> Result<(), Error> {
        for _ in 0..ATTEMPTS_MAX {
            writer.note_intrusions();
            if !writer.own_undo.is_empty() {
                self.undo(writer).await?;
            } else if !self.leads() {
                return Err(RegistryError::NoLeader.into());
            } else if !*has_end_marker {
                self.store.catch_up().await?;
                *has_end_marker =
                    self.attempt(writer, own(|it| it.decide_end_marker().records)).await?.is_some();
                // A contradiction from before this term can be a deliberate import.
                writer.foreign_undo.clear();
            } else if !writer.foreign_undo.is_empty() {
                self.confirm_leadership(member_id).await?;
                writer.own_undo = std::mem::take(&mut writer.foreign_undo);
            } else if std::mem::take(&mut writer.needs_repair) {
                let repaired = self.attempt(writer, own(|it| it.decide_repair().records)).await;
                writer.needs_repair |= !matches!(repaired, Ok(Some(_)));
                repaired?;
            } else {
                return Ok(());
            }
        }
        Err(contested())
    }

    /// The newest record is taken back first, so that the state before the oldest one remains.
    async fn undo(&self, writer: &mut Writer) -> Result<(), Error> {
        let undo = writer.own_undo.clone();
        let count = undo.len();
        let undone = self.attempt(writer, own(move |_| undo.iter().rev().cloned().collect())).await;
        // An undo can look like a contradiction, and is never taken back itself.
        writer.own_undo.truncate(if matches!(undone, Ok(Some(_))) { 0 } else { count });
        undone.map(drop)
    }

    /// After a pause, this node may not know yet that it was replaced. The group cannot elect another leader while it has a member
    /// that has not joined again.
    async fn confirm_leadership(&self, member_id: &str) -> Result<(), Error> {
        let group = std::slice::from_ref(&self.settings.group.group_id);
        let described =
            Admin::new(self.client.clone()).describe_groups(group).await?.into_values().next().transpose()?;
        let is_member =
            described.is_some_and(|group| group.members.iter().any(|member| member.member_id == member_id));
        if is_member && self.leads() { Ok(()) } else { Err(RegistryError::NoLeader.into()) }
    }

    /// Decides and appends once. `None` if somebody else wrote in between.
    async fn attempt(&self, writer: &mut Writer, decide: Decide) -> Result<Option<Json>, Error> {
        let decided = self.store.compute(Lane::Write, move |table| {
            let mut decision = decide(&table.registry)?;
            // Compaction removes tombstones, and the next leader needs the sequence number of the last record.
            if decision.records.last().is_some_and(|record| record.value.is_none()) {
                decision.records.extend(table.registry.decide_end_marker().records);
            }
            Ok((decision, table.position))
        });
        let (Decision { records, response }, position) = decided.await?;
        Ok((writer.append(&records, position).await? == Appended::Whole).then_some(response))
    }
}

/// A write that no request has asked for.
fn own(records: impl Fn(&Registry) -> Vec<Record> + Send + Sync + 'static) -> Decide {
    Arc::new(move |registry| Ok(Decision { records: records(registry), response: Json::Null }))
}

fn contested() -> Error {
    unavailable(
        "another application keeps writing to it; all nodes must have the same schema.registry.group.id",
    )
}
