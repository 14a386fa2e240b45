//! The task of a pipe. It collects records, and then writes their copies and its group's offsets in one transaction.
//!
//! *Invariant:* the consumer is not polled while a transaction is open, so the commit has the generation in which the records were
//! read. The brokers reject it if another member has got a partition since (KIP-447).

mod positions;
mod writing;

use std::time::Duration;

use client::admin::{Admin, NewTopic};
use client::consumer::Consumer;
use client::{AutoCreate, NetworkClient, TopicName};
use connect_model::topics::State;
use connector::clients::create_missing;
use connector::writer::Writer;
use connector::{Fault, Origin};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until, timeout};

use self::positions::Positions;
use self::writing::Writing;
use super::dead_letters::DeadLetters;
use super::running::Running;
use super::sink::{Change, Listener, Rebalance};
use super::unused_topic::{self, Records};
use crate::definition::SinkSettings;
use crate::handle::Wish;
use crate::lookup::joined_origins;
use crate::pipe::{InputTopic, Passage, PipeSettings, cycle, sample};

/// A transaction has about so many bytes of input at most.
const BATCH_BYTES: usize = 4 << 20;
/// How often an idle task looks for records that have expired, and for markers of transactions.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);

struct Pump<'a> {
    task: Running<'a>,
    settings: &'a PipeSettings,
    consumer: Consumer,
    writer: Writer,
    writing: Writing<'a>,
    positions: Positions<'a>,
    batch: Vec<Origin>,
    batch_bytes: usize,
    last_commit: Instant,
}

pub(super) async fn run(
    task: Running<'_>,
    sink: &SinkSettings,
    settings: &PipeSettings,
) -> Result<(), Fault> {
    let Some(mut pump) =
        task.handle.unless_stopped(Box::pin(open(task, sink, settings))).await.transpose()?
    else {
        return Ok(());
    };
    let (listener, rebalances) = mpsc::channel(1);
    pump.consumer.set_rebalance_listener(Listener(listener)).await;
    pump.consumer.subscribe([settings.from.as_str()])?;
    let ended = pump.run(rebalances).await;
    let closing = async {
        pump.writer.close().await;
        pump.consumer.close().await
    };
    _ = timeout(task.worker.settings.stop_time, closing).await;
    ended
}

async fn open<'a>(
    task: Running<'a>,
    sink: &'a SinkSettings,
    settings: &'a PipeSettings,
) -> Result<Pump<'a>, Fault> {
    let (Running { worker, handle, .. }, clients) = (task, &task.definition.clients);
    let PipeSettings { from, to, .. } = settings;
    task.check_writable(to).await?;
    worker.statuses.sync().await?;
    let passed = cycle::check(worker, &handle.job.connector, settings)?;
    worker.remember(&handle.job, vec![passed]).await?;
    let input = InputTopic::describe(clients, from).await?;
    let input = input.ok_or_else(|| Fault::temporary(format!("the topic {from} does not exist yet")))?;
    let mut passage = Passage::new(settings, &input, worker.settings.registry.clone())?;
    passage.steps.recall(&|id| worker.knows(&handle.job, id));
    if passage.steps.is_unsure() {
        passage.survey(&sample::read(clients, from).await?).await?;
    }

    let client = NetworkClient::new(clients.producer.0.clone());
    let (admin, output) = (Admin::new(client.clone()), NewTopic { name: to.to_string(), ..input.template });
    if worker.settings.creates_topics {
        create_missing(&admin, &output).await?;
        // A consumer that starts first makes the brokers create the topic with their defaults.
        if !output.configs.is_empty() {
            unused_topic::configure(&admin, &output, Records::OfOthers).await?;
        }
    }
    let output_id = client.topic(&TopicName::from(to.as_str()), AutoCreate::Forbidden).await?.id;
    // This ends the transaction of a killed predecessor, for which the consumer would wait.
    let id = worker.settings.transactional_id(&handle.job.connector, task.number);
    let writer = Writer::open_on(client.clone(), clients.producer.1.clone(), Some(id)).await?;
    for topic in [from, to] {
        worker.track(&handle.job, topic).await?;
    }
    let reader = NetworkClient::new(clients.consumer.0.clone());
    Ok(Pump {
        task,
        settings,
        consumer: Consumer::new(&reader, clients.consumer.1.clone()),
        writer,
        writing: Writing::new(task, settings, passage, DeadLetters::open(task, sink).await?),
        positions: Positions::new(task, settings, [(reader, input.id), (client, output_id)]),
        batch: Vec::new(),
        batch_bytes: 0,
        last_commit: Instant::now(),
    })
}

impl Pump<'_> {
    /// A paused task keeps polling, so that its group stays alive and its offsets do not expire.
    async fn run(&mut self, mut rebalances: mpsc::Receiver<Rebalance>) -> Result<(), Fault> {
        let (handle, consumer) = (self.task.handle, &self.consumer);
        // The future outlives each turn, because a dropped poll would repeat its callback.
        let (mut poll, mut was_paused) = (Box::pin(consumer.poll()), false);
        let mut next_check = Instant::now() + CHECK_INTERVAL;
        loop {
            let (wish, due) = (handle.wish(), self.last_commit + self.settings.commit_interval);
            let is_urgent = wish != Wish::Run || self.batch_bytes >= BATCH_BYTES;
            if self.positions.have_moved() && (is_urgent || Instant::now() >= due) {
                self.last_commit = Instant::now();
                self.batch_bytes = 0;
                self.writing.commit(&mut self.writer, &mut self.batch, &mut self.positions, consumer).await?;
            }
            if wish == Wish::Stop {
                return Ok(());
            }
            let is_paused = wish == Wish::Pause;
            if std::mem::replace(&mut was_paused, is_paused) != is_paused {
                for partition in consumer.assignment() {
                    // A partition can be lost at any time.
                    _ = if is_paused { consumer.pause(&[partition]) } else { consumer.resume(&[partition]) };
                }
            }
            handle.set_state(if is_paused { State::Paused } else { State::Running });
            tokio::select! {
                biased;
                Some((change, partitions, _done)) = rebalances.recv() => match change {
                    Change::Assigned => {
                        self.positions.assign(consumer, &partitions).await?;
                        if is_paused {
                            consumer.pause(&partitions)?;
                        }
                    }
                    Change::Revoked => {
                        self.batch_bytes = 0;
                        self.writing.commit(&mut self.writer, &mut self.batch, &mut self.positions, consumer).await?;
                        self.positions.remove(&partitions);
                    }
                    Change::Lost => return Err(Fault::temporary("the task has lost its partitions")),
                },
                () = handle.wish_other_than(wish) => {}
                polled = &mut poll => {
                    poll.set(consumer.poll());
                    let polled = polled?;
                    let records = joined_origins(&polled)?;
                    self.positions.follow(&polled)?;
                    self.batch_bytes += records.iter().map(sample::size_bytes).sum::<usize>();
                    self.batch.extend(records);
                }
                () = sleep_until(due), if self.positions.have_moved() => {}
                () = sleep_until(next_check), if !self.positions.have_moved() => {
                    next_check = Instant::now() + CHECK_INTERVAL;
                    self.positions.check(consumer).await?;
                }
            }
        }
    }
}
