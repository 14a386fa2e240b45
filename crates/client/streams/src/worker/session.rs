//! The loop of a worker, from joining the group until a stop or a fault: process, commit, follow the assignment.

use std::sync::Arc;
use std::time::Duration;

use client::admin::StreamsAssignment;
use client::consumer::Offsets;
use client::group::streams::GroupView;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};

use super::active::Active;
use super::bell::Bell;
use super::quiet::Quiet;
use super::sink::Sink;
use super::tasks::Tasks;
use super::writer::Writer;
use super::{Worker, membership};
use crate::error::{Fault, StreamsError};
use crate::group::Member;
use crate::rules::commit::Uncommitted;
use crate::rules::patience::Patience;
use crate::rules::refusals::{Refusals, is_refusal};
use crate::shared::{Phase, Shared, TICK};

pub(super) struct Session<'a> {
    worker: &'a Worker,
    shared: &'a Shared,
    member: &'a Member,
    news: watch::Receiver<GroupView>,
    view: GroupView,
    tasks: Tasks<'a>,
    quiet: Quiet,
    bell: Arc<Bell>,
    failures: &'a mut Patience,
    missing_topics: Patience,
    committed_at: Instant,
    next_tick: Instant,
}

impl<'a> Session<'a> {
    pub fn new(worker: &'a Worker, member: &'a Member, failures: &'a mut Patience) -> Self {
        let bell = Arc::new(Bell::default());
        Self {
            worker,
            shared: &worker.shared,
            member,
            news: member.view(),
            view: GroupView::default(),
            tasks: Tasks::new(worker, bell.clone().into()),
            quiet: Quiet::default(),
            bell,
            failures,
            missing_topics: Patience::default(),
            committed_at: Instant::now(),
            next_tick: Instant::now(),
        }
    }

    pub fn run(&mut self, writer: &mut Writer, refusals: &mut Refusals) -> Result<(), Fault> {
        match self.repeat(writer, refusals) {
            Err(Fault::Fatal(StreamsError::Client(error))) if is_refusal(&error) => {
                refusals.suspect();
                Err(Fault::Transient(error.to_string()))
            }
            result => result,
        }
    }

    fn repeat(&mut self, writer: &mut Writer, refusals: &mut Refusals) -> Result<(), Fault> {
        while !self.shared.is_stopping() {
            let mut sink = Sink::begin(self.worker, writer, refusals)?;
            let target = self.process(&mut sink)?;
            self.commit(sink)?;
            if let Some(target) = target {
                self.tasks.assign(&target)?;
                self.tick()?;
                self.member.reconciled(&target);
            }
            if self.member.wants_pause() {
                self.tick()?;
                self.shared.block_until(Phase::Stopping, self.member.pause());
            }
        }
        Ok(())
    }

    pub fn close(mut self) -> Result<(), Fault> {
        self.tasks.assign(&StreamsAssignment::default())
    }

    /// Gives the tasks turns until it is time to commit. Returns the assignment, if the group or a topic is the reason.
    fn process(&mut self, sink: &mut Sink<'_>) -> Result<Option<StreamsAssignment>, Fault> {
        while !self.shared.is_stopping() {
            if let target @ Some(_) = self.read_news()? {
                return Ok(target);
            }
            if self.member.wants_pause() || !self.tasks.outdated.is_empty() {
                return Ok(Some(self.view.target.clone()));
            }
            self.tasks.start_opened()?;
            let mut pause = TICK;
            for active in self.tasks.running.values_mut() {
                let _calls = self.shared.calls.enter();
                pause = pause.min(active.take_turn(sink)?);
                membership::check_member(&self.news.borrow())?;
            }
            sink.check()?;
            let commit_in = self.commit_due_in(sink.refusals).unwrap_or(TICK);
            let is_tick = self.next_tick <= Instant::now();
            if is_tick {
                self.tick()?;
            }
            if is_tick || !pause.is_zero() {
                self.fetch(pause.min(commit_in))?;
            }
            if commit_in.is_zero() {
                break;
            }
        }
        Ok(None)
    }

    fn read_news(&mut self) -> Result<Option<StreamsAssignment>, Fault> {
        if !self.news.has_changed().unwrap_or(true) {
            return Ok(None);
        }
        let before = std::mem::replace(&mut self.view, self.news.borrow_and_update().clone());
        for (_, status) in self.view.statuses.iter().filter(|status| !before.statuses.contains(status)) {
            tracing::info!(status, "the group has a new status");
        }
        if self.view.endpoints != before.endpoints {
            *self.shared.endpoints.lock() = self.view.endpoints.clone();
        }
        self.check_group()?;
        if self.view.target != before.target {
            return Ok(Some(self.view.target.clone()));
        }
        // A task may have been assigned and taken back while the worker was busy.
        self.member.reconciled(&self.view.target);
        Ok(None)
    }

    fn check_group(&mut self) -> Result<(), Fault> {
        let limit = self.shared.settings.missing_topics_timeout();
        membership::check(&self.view, &mut self.missing_topics, Instant::now(), limit)
    }

    /// Takes records from the consumer. Waits at most `pause` for them, or for other work.
    fn fetch(&mut self, pause: Duration) -> Result<(), Fault> {
        self.tasks.inputs.regulate(&mut self.tasks.running)?;
        let mut news = self.news.clone();
        let woken = async {
            tokio::select! {
                biased;
                records = self.tasks.inputs.next() => Some(records),
                () = self.bell.0.notified() => None,
                _ = news.changed() => None,
                () = sleep(pause) => None,
            }
        };
        let first = (!pause.is_zero()).then(|| self.shared.block_until(Phase::Stopping, woken)?).flatten();
        Ok(self.tasks.inputs.feed(first.transpose()?, &mut self.tasks.running)?)
    }

    fn commit_due_in(&self, refusals: &Refusals) -> Option<Duration> {
        let all = || self.tasks.running.values();
        let ends_run = self.shared.outer_ends.is_some() && all().all(Active::is_drained);
        let work = Uncommitted {
            exists: all().any(Active::needs_commit),
            is_urgent: ends_run || refusals.is_searching() || all().any(|active| active.task.wants_commit()),
            bytes: all().map(|active| active.task.buffered()).map(|it| it.cache_bytes + it.write_bytes).sum(),
            age: self.committed_at.elapsed(),
        };
        work.due_in(self.shared.settings.commit_interval, self.shared.settings.budget.uncommitted)
    }

    /// The local state is written last, so that it never has what Kafka has not committed.
    fn commit(&mut self, mut sink: Sink<'_>) -> Result<(), Fault> {
        let mut changed: Vec<_> =
            self.tasks.running.values_mut().filter(|active| active.needs_commit()).collect();
        if changed.is_empty() {
            return Ok(());
        }
        membership::check_member(&self.news.borrow())?;
        self.worker.report(|report| report.is_at_rest = false);
        let mut offsets = Offsets::new();
        for active in &mut changed {
            let _calls = self.shared.calls.enter();
            active.prepare_commit(&mut sink, &mut offsets)?;
        }
        let mut has_sent = true;
        while std::mem::take(&mut has_sent) {
            self.shared.block_on(sink.flush())??;
            for active in &mut changed {
                has_sent |= active.task.send_changelog(&mut sink, io::Clock::System.now_ms())?;
            }
        }
        let written = self.shared.block_on(sink.commit(offsets.clone(), self.member))??;
        changed.iter_mut().try_for_each(|active| active.committed(self.shared, &offsets, &written))?;
        self.committed_at = Instant::now();
        self.failures.succeeded();
        self.worker.report(|report| report.commits += 1);
        Ok(())
    }

    /// Reports to the group and to the instance.
    fn tick(&mut self) -> Result<(), Fault> {
        self.next_tick = Instant::now() + TICK;
        self.member.poll();
        self.check_group()?;
        self.tasks.check_topics()?;
        self.quiet.confirm(&self.tasks.inputs, &mut self.tasks.running);
        self.tasks.running.values_mut().try_for_each(Active::renew_freshness)?;
        let is_ready = membership::is_assigned(&self.view) && self.tasks.all_run();
        let is_at_rest =
            is_ready && self.tasks.running.values().all(|it| it.is_drained() && !it.needs_commit());
        if is_at_rest {
            self.failures.succeeded();
        }
        let tasks = self.tasks.metrics();
        self.worker.report(|report| {
            (report.is_ready, report.is_at_rest, report.tasks) = (is_ready, is_at_rest, tasks);
            report.group_statuses = self.view.statuses.iter().map(|(_, text)| text.clone()).collect();
        });
        Ok(())
    }
}
