//! `-P`. It ends with 1 if a record was not written.

mod input;
mod partitioner;
mod reports;
mod sending;

use std::fs::File;
use std::io::Read;
use std::time::Duration;

use client::NetworkClient;
use client::producer::{Producer, Transaction, TransactionError};
use record_formats::kcat::c_text;
use tokio::time::timeout;

use self::reports::Reports;
use self::sending::{Sending, Target, cause};
use crate::cluster::Watch;
use crate::error_texts::{of_client, of_system};
use crate::messages::{Outcome, Stop, fatal, tell};
use crate::options::Options;
use crate::signals::Signals;

const UNFINISHED: &str = "Timed out waiting for operation to finish, retry call to resume";

/// Why no more records are sent.
enum End {
    /// The input is over, or cannot be sent.
    Input(Outcome),
    Signal,
}

struct Run<'a> {
    options: &'a Options,
    client: &'a NetworkClient,
    signals: Signals,
    watch: Watch<'a>,
    /// `None` if each file is a record.
    source: Option<Box<dyn Read + Send>>,
    /// `message.timeout.ms`.
    time_limit: Duration,
}

pub(crate) async fn run(options: &Options) -> Outcome {
    let settings = &options.settings;
    let (source, signals) = (source(options)?, Signals::listen()?);
    let is_transactional = !settings.text("transactional.id").is_empty();
    if is_transactional {
        tell!(1, "Using transactional producer");
    }
    tell!(
        3,
        "Setting producer input buffer max size to message.max.bytes value {}",
        settings.text("message.max.bytes")
    );
    let (client, config) = settings.producer(options.topic())?;
    let (client, time_limit) = (&NetworkClient::new(client), config.delivery_timeout);
    let run = Run { options, client, signals, watch: Watch::new(client, options), source, time_limit };
    let entropy = connection::entropy().map_err(fatal)?;
    let producer = Producer::new(client.clone(), config, io::Clock::System, entropy);
    let reports = Reports::start(client, settings);
    match is_transactional {
        true => run.in_transaction(producer, reports).await,
        false => run.plainly(producer, reports).await,
    }
}

fn source(options: &Options) -> Outcome<Option<Box<dyn Read + Send>>> {
    match options.operands.first().map(|path| c_text::path(path)) {
        None => Ok(Some(Box::new(std::io::stdin()))),
        Some(path) if options.splits_file => match File::open(path) {
            Ok(file) => Ok(Some(Box::new(file))),
            Err(error) => Err(fatal(format!("Cannot open {}: {}", path.display(), of_system(&error)))),
        },
        Some(_) => Ok(None),
    }
}

impl Run<'_> {
    async fn plainly(mut self, producer: Producer, reports: Reports) -> Outcome {
        let end = self.send(Target::Plain(&producer), &reports).await?;
        let flushed = async {
            producer.close().await;
            reports.failures().await
        };
        let failures = tokio::select! {
            biased;
            failures = flushed => failures?,
            stop = self.watch.outage() => return Err(stop),
            () = self.signals.next() => {
                tracing::warn!("some records may not be written");
                0
            }
        };
        match end {
            End::Input(Err(stop)) => Err(stop),
            _ if failures > 0 => Err(Stop::Failed),
            _ => Ok(()),
        }
    }

    async fn in_transaction(mut self, producer: Producer, reports: Reports) -> Outcome {
        let started = timeout(self.options.timeout, producer.init_transactions()).await.ok();
        let mut producer =
            step("init_transactions", started.map(|done| done.map_err(TransactionError::from)))?;
        let transaction = step("begin_transaction", Some(producer.begin().await))?;
        match self.send(Target::Transaction(&transaction), &reports).await? {
            // Ctrl-C also ends the program that writes the input, and the end of the input may be noticed first.
            End::Input(Ok(())) if !self.signals.has_come().await => self.commit(transaction, reports).await,
            // Readers of committed records would wait for an open transaction until its time is over.
            End::Input(Err(stop)) => self.abort(transaction).await.and(Err(stop)),
            End::Signal | End::Input(Ok(())) => {
                tell!(0, "Aborting transaction due to termination signal");
                self.abort(transaction).await?;
                if reports.failures().await? > 0 { Err(Stop::Failed) } else { Ok(()) }
            }
        }
    }

    async fn commit(&mut self, transaction: Transaction<'_>, reports: Reports) -> Outcome {
        const STEP: &str = "commit_transaction";
        tell!(1, "Committing transaction");
        let flushed = async {
            transaction.flush().await;
            Ok(reports.failures().await)
        };
        let failures = step(STEP, timeout(self.options.timeout, flushed).await.ok())??;
        if failures > 0 {
            if let Err(stop) = self.abort(transaction).await {
                tracing::warn!(?stop, "the transaction is left to its coordinator");
            }
            return Err(fatal(format!(
                "{STEP}(): {failures} message(s) failed delivery (see individual delivery reports)"
            )));
        }
        step(STEP, timeout(self.options.timeout, transaction.commit()).await.ok())?;
        tell!(1, "Transaction successfully committed");
        Ok(())
    }

    async fn abort(&mut self, transaction: Transaction<'_>) -> Outcome {
        step("abort_transaction", timeout(self.options.timeout, transaction.abort()).await.ok())
    }

    /// The error is that no broker is there.
    async fn send(&mut self, target: Target<'_>, reports: &Reports) -> Outcome<End> {
        let mut sending = Sending::new(self.options, self.client, target, reports, self.time_limit)?;
        tokio::select! {
            biased;
            () = self.signals.next() => return Ok(End::Signal),
            looked = self.watch.look() => looked?,
        }
        let source = self.source.take();
        let sent = async {
            match source {
                Some(source) => sending.send_input(source).await,
                None => sending.send_files().await,
            }
        };
        tokio::select! {
            biased;
            () = self.signals.next() => Ok(End::Signal),
            stop = self.watch.outage() => Err(stop),
            sent = sent => Ok(End::Input(sent)),
        }
    }
}

/// The result of a step of a transaction; `None` if it has taken too long.
fn step<T>(name: &str, result: Option<Result<T, TransactionError>>) -> Outcome<T> {
    let reason = match result {
        Some(Ok(value)) => return Ok(value),
        None | Some(Err(TransactionError::Unfinished { .. })) => UNFINISHED.to_owned(),
        Some(Err(error)) => of_client(&cause(error)),
    };
    Err(fatal(format!("{name}(): {reason}")))
}
