//! The steps of a backup: the offsets of groups, the records, the catalog and the check. The offsets are taken first, so that they are
//! never newer than the records.

use std::collections::BTreeMap;
use std::time::Duration;

use client::ClientError;
use client::admin::backup::BackupStatus;
use client::admin::{Admin, FencedBrokers};
use operations::caller::Caller;
use operations::first_few::some_of;
use terminal::failure::Failure;
use terminal::output::words;
use tokio::time::{Instant, sleep};
use types::{ErrorCode, NodeId, Offset, TopicPartition};

use super::seen::{Seen, State};
use super::{PAUSE, backup_failure};

/// What a backup has found so far.
#[derive(Debug, Default)]
pub(super) struct Backup {
    /// The latest answers of the brokers.
    pub(super) status: BackupStatus,
    /// `None` until the leader answers.
    pub(super) partitions: BTreeMap<TopicPartition, Option<Seen>>,
    /// What the catalog lacks, in sentences.
    pub(super) omissions: Vec<String>,
    /// The objects that the check has found missing or damaged, in sentences.
    pub(super) losses: Vec<String>,
    /// Why no check has succeeded.
    pub(super) check_error: Option<ClientError>,
}

/// Makes a backup. If the store has lost records, the leaders save them anew for a second one.
pub(super) async fn save(admin: &Admin, caller: &Caller<'_>, patience: Duration) -> Result<Backup, Failure> {
    let backup = Backup::make(admin, caller, patience).await?;
    let is_lost = |it: Seen| (it.latest.is_archived || it.latest.is_copying) && it.state() == State::Missing;
    let lost = backup.partitions.iter().filter(|(_, seen)| seen.is_some_and(is_lost));
    let lost: Vec<_> = lost.map(|(name, _)| name.clone()).collect();
    // A leader may have recognised a topic as one for the archive after the copies were awaited.
    let has_joined = backup
        .names_in(&[State::Local, State::Withheld])
        .any(|name| backup.status.partitions.get(name).is_some_and(|now| now.is_archived));
    // An intact archive hides which partition's tier has a gap.
    let doubled = backup
        .status
        .partitions
        .iter()
        .filter(|(_, it)| it.is_archived && it.is_copying && !backup.losses.is_empty());
    let suspects: BTreeMap<_, _> = doubled.map(|(name, _)| (name.clone(), Offset(-1))).collect();
    if !suspects.is_empty() {
        caller.warn(format!("{}; segments that the leaders still have are saved again", backup.losses[0]));
        admin.begin_copies(&suspects).await?;
    }
    if !lost.is_empty() {
        caller.warn(format!(
            "object storage has lost records of {}; those that the leaders still have are saved again",
            some_of(&lost)
        ));
        admin.archive_anew(&lost).await?;
    } else if !has_joined && suspects.is_empty() {
        return Ok(backup);
    }
    Backup::make(admin, caller, patience).await
}

impl Backup {
    async fn make(admin: &Admin, caller: &Caller<'_>, patience: Duration) -> Result<Self, Failure> {
        let mut backup = Self::default();
        backup.accept(admin.backup_status().await?)?;
        let node = backup.writer(admin).await?;
        let cut = with_groups(async || admin.take_backup_cut(node).await).await?;
        backup.partitions = partitions(admin).await?;
        backup.copy(admin, caller, patience).await?;
        let node = backup.writer(admin).await?;
        backup.omissions = with_groups(async || admin.write_catalog_at(node, &cut).await).await?;
        backup.check(admin, caller).await?;
        Ok(backup)
    }

    /// The partitions in one of these states.
    pub(super) fn names_in(&self, states: &[State]) -> impl Iterator<Item = &TopicPartition> {
        self.partitions.iter().filter(|(_, seen)| states.contains(&State::of(seen))).map(|(name, _)| name)
    }

    /// Keeps the brokers' answers. Fails if there is none, or if one has a fault.
    pub(super) fn accept(&mut self, status: BackupStatus) -> Result<(), Failure> {
        if let Some(error) = status.failures.values().next().filter(|_| status.store.is_empty()) {
            return Err(backup_failure(error.clone()));
        }
        if !status.faults.is_empty() {
            return Err(Failure::runtime("backup", status.faults.join(". Also, ")));
        }
        self.status = status;
        Ok(())
    }

    /// The broker that writes the catalog.
    async fn writer(&self, admin: &Admin) -> Result<NodeId, Failure> {
        let nodes = admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
        let answering = nodes.iter().map(|node| node.id).filter(|id| !self.status.failures.contains_key(id));
        answering.min().ok_or_else(|| Failure::runtime("backup", "no broker can write the catalog"))
    }

    /// Waits until the leaders have saved the records that each partition had at the beginning.
    async fn copy(&mut self, admin: &Admin, caller: &Caller<'_>, patience: Duration) -> Result<(), Failure> {
        let (mut wanted, mut advanced_at, mut told_at) = (BTreeMap::new(), Instant::now(), Instant::now());
        let (mut needs_round, mut pause) = (true, Duration::ZERO);
        loop {
            self.accept(match needs_round {
                true => admin.save_now(&wanted).await?,
                false => admin.begin_copies(&wanted).await?,
            })?;
            if self.advance() {
                advanced_at = Instant::now();
            }
            wanted = (self.partitions.iter())
                .filter_map(|(name, seen)| Some((name.clone(), seen.filter(Seen::is_awaited)?.end)))
                .collect();
            needs_round = self.partitions.values().flatten().any(Seen::awaits_round);
            let unanswered = self.names_in(&[State::Unanswered]).count();
            let awaits_leader =
                unanswered > 0 && self.status.failures.values().all(ClientError::is_retriable);
            if wanted.is_empty() && !awaits_leader || advanced_at.elapsed() > patience {
                return Ok(());
            }
            if told_at.elapsed().as_secs() >= 5 {
                told_at = Instant::now();
                let reason = self.status.problems.first().map(|it| format!(": {it}")).unwrap_or_default();
                caller.advise(format!(
                    "waiting for {}{reason}",
                    words::counted(wanted.len() + unanswered, "partition")
                ));
            }
            sleep(pause).await;
            pause = (2 * pause).clamp(PAUSE / 16, PAUSE);
        }
    }

    /// Gives the partitions their latest answers. Returns whether more of the awaited records are saved.
    fn advance(&mut self) -> bool {
        let mut has_advanced = false;
        for (name, now) in &self.status.partitions {
            let first = Seen { end: now.end, latest: *now, lacking: None };
            let seen = self.partitions.entry(name.clone()).or_default().get_or_insert(first);
            let before = *seen;
            seen.latest = *now;
            let has_new_copy = now.copied_end.min(seen.end) > before.latest.copied_end;
            if before.is_awaited() && (has_new_copy || seen.uncopied() < before.uncopied()) {
                has_advanced = true;
            }
        }
        has_advanced
    }
}

/// The partitions of all topics but the internal ones, without answers.
pub(super) async fn partitions(admin: &Admin) -> Result<BTreeMap<TopicPartition, Option<Seen>>, Failure> {
    let topics =
        admin.list_topics().await?.into_iter().filter(|it| !config::INTERNAL_TOPICS.contains(&&*it.name));
    let names = topics.flat_map(|it| {
        (0..it.partitions as i32).map(move |index| TopicPartition::new(it.name.as_str(), index))
    });
    Ok(names.map(|name| (name, None)).collect())
}

/// Tries a few times, because a coordinator may just be loading its groups.
async fn with_groups<T>(step: impl AsyncFn() -> Result<T, ClientError>) -> Result<T, Failure> {
    let began = Instant::now();
    loop {
        match step().await {
            Err(ClientError::Topic { code: ErrorCode::UnknownServerError, .. })
                if began.elapsed() < 40 * PAUSE =>
            {
                sleep(PAUSE).await
            }
            done => return done.map_err(|error| backup_failure(error).about("no catalog is written")),
        }
    }
}
