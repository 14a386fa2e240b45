//! Makes records of an input or of files, and hands them to the producer.

use std::fs::File;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use client::producer::{HeaderRef, Producer, ProducerRecord, Transaction, TransactionError};
use client::{AutoCreate, ClientError, NetworkClient, TopicMetadata};
use record_formats::kcat::c_text::{self, split};
use tokio::time::{Instant, sleep, timeout};
use types::{ErrorCode, PartitionIndex};

use super::input::Input;
use super::partitioner::Partitioner;
use super::reports::Reports;
use crate::error_texts::{of_code, of_system};
use crate::messages::{Outcome, Stop, fatal, tell, write_out};
use crate::options::Options;

/// What librdkafka adds to a record before it compares it with `message.max.bytes`.
const RECORD_OVERHEAD: usize = 36;

/// For this time after the search for the topic has failed, records fail with its error: each would wait as long again.
const FAILURE_LASTS: Duration = Duration::from_secs(1);

#[derive(Clone, Copy)]
pub(super) enum Target<'a> {
    Plain(&'a Producer),
    Transaction(&'a Transaction<'a>),
}

pub(super) struct Sending<'a> {
    options: &'a Options,
    client: &'a NetworkClient,
    target: Target<'a>,
    reports: &'a Reports,
    partitioner: Partitioner,
    headers: Vec<HeaderRef<'a>>,
    /// `message.max.bytes`.
    size_max: usize,
    /// `message.timeout.ms`.
    time_limit: Duration,
    missing_topic: Option<(ClientError, Instant)>,
}

impl<'a> Sending<'a> {
    pub(super) fn new(
        options: &'a Options,
        client: &'a NetworkClient,
        target: Target<'a>,
        reports: &'a Reports,
        time_limit: Duration,
    ) -> Outcome<Self> {
        let partitioner = Partitioner::new(&options.settings, connection::entropy().map_err(fatal)?);
        let headers =
            options.headers.iter().map(|(key, value)| HeaderRef { key, value: value.as_deref() }).collect();
        let size_max = options.settings.size("message.max.bytes");
        Ok(Self {
            options,
            client,
            target,
            reports,
            partitioner,
            headers,
            size_max,
            time_limit,
            missing_topic: None,
        })
    }

    /// Sends a record for each part of the input that is not empty.
    pub(super) async fn send_input(&mut self, source: Box<dyn Read + Send>) -> Outcome {
        let options = self.options;
        let (mut input, mut count) = (Input::new(source, &options.delimiter, self.size_max)?, 0);
        while let Some(line) = input.next().await? {
            if line.is_empty() {
                continue;
            }
            let nullable = |part| Some(part).filter(|part: &&[u8]| !(options.has_nulls && part.is_empty()));
            let (key, value) = match options.key_delimiter.as_ref().and_then(|between| split(line, between)) {
                Some((key, value)) => (nullable(key), nullable(value)),
                None => (None, Some(line)),
            };
            self.send(key, value).await?;
            if options.echoes
                && let Err(error) = write_out(line)
            {
                return Err(fatal(format!(
                    "Tee write error for message of {} bytes: {}",
                    line.len(),
                    of_system(&error)
                )));
            }
            count += 1;
            if count == options.count_max {
                break;
            }
        }
        Ok(())
    }

    /// Sends a record for each file that is not empty. It fails only if none can be read.
    pub(super) async fn send_files(&mut self) -> Outcome {
        let (files, mut unread) = (&self.options.operands, 0);
        for path in files.iter().map(|path| c_text::path(path)) {
            match self.content(path)? {
                None => unread += 1,
                Some(content) if content.is_empty() => tell!(3, "Skipping empty file {}", path.display()),
                Some(content) => {
                    tell!(4, "Producing file {} ({} bytes)", path.display(), content.len());
                    self.send(None, Some(&content)).await?;
                }
            }
        }
        match unread {
            0 => {}
            _ if unread == files.len() => return Err(Stop::Failed),
            _ => tell!(1, "Failed to produce from {unread}/{} files", files.len()),
        }
        Ok(())
    }

    /// `None` if it cannot be read. As in kcat, pipes and devices count as empty.
    fn content(&self, path: &Path) -> Outcome<Option<Vec<u8>>> {
        let failed = |verb, error| {
            tell!(1, "Failed to {verb} {}: {}", path.display(), of_system(&error));
            Ok(None)
        };
        let (file, about) = match File::open(path).and_then(|file| file.metadata().map(|about| (file, about)))
        {
            Ok(opened) => opened,
            Err(error) => return failed("open", error),
        };
        if !about.is_file() && !about.is_dir() {
            tracing::warn!(path = %path.display(), "what is no regular file is not sent, as in kcat 1.7.1; -l reads it");
        }
        if about.len() > self.size_max as u64 {
            return Err(too_large(about.len()));
        }
        let mut content = Vec::new();
        match file.take(about.len()).read_to_end(&mut content) {
            Ok(_) => Ok(Some(content)),
            Err(error) => failed("read", error),
        }
    }

    async fn send(&mut self, key: Option<&[u8]>, value: Option<&[u8]>) -> Outcome {
        let key = key.or(self.options.fixed_key.as_deref());
        let length = |part: Option<&[u8]>| part.map_or(0, <[u8]>::len);
        let of_headers: usize =
            self.headers.iter().map(|header| header.key.len() + length(header.value) + 2).sum();
        if length(key) + length(value) + of_headers + RECORD_OVERHEAD > self.size_max {
            return Err(too_large(length(value) as u64));
        }
        let sent = async {
            let known = self.topic().await?;
            let named = self.options.partition.map(PartitionIndex);
            let partition = Some(named.unwrap_or_else(|| self.partitioner.partition(key, &known)));
            let (topic, headers) = (self.options.topic(), &self.headers);
            let record = ProducerRecord { topic, partition, timestamp: None, key, value, headers };
            match self.target {
                Target::Plain(producer) => record_formats::sending::send(producer, record).await,
                Target::Transaction(transaction) => transaction.send(record).await.map_err(cause),
            }
        };
        let sent = sent.await;
        self.reports.add(sent).await;
        Ok(())
    }

    async fn topic(&mut self) -> Result<Arc<TopicMetadata>, ClientError> {
        let (client, name) = (self.client, self.options.topic());
        if let Some(known) = client.known_topic(name) {
            return Ok(known);
        }
        if let Some((error, _)) = self.missing_topic.as_ref().filter(|(_, at)| at.elapsed() < FAILURE_LASTS) {
            return Err(error.clone());
        }
        let auto_create = self.options.settings.auto_create(AutoCreate::Allowed);
        let attempts = async {
            loop {
                match client.topic(name, auto_create).await {
                    Err(error) if error.is_about_connection() => sleep(client.config().retry_backoff).await,
                    found => return found,
                }
            }
        };
        let late = ClientError::delivery_timeout(self.time_limit, String::new());
        let found = timeout(self.time_limit, attempts).await.unwrap_or(Err(late));
        found.inspect_err(|error| self.missing_topic = Some((error.clone(), Instant::now())))
    }
}

/// What has made a step of a transaction fail.
pub(super) fn cause(error: TransactionError) -> ClientError {
    match error {
        TransactionError::Abortable(error) | TransactionError::Fatal(error) => error,
        TransactionError::Unfinished { what, after } => ClientError::call_timeout(what, after),
    }
}

fn too_large(size: u64) -> Stop {
    fatal(format!("Failed to produce message ({size} bytes): {}", of_code(ErrorCode::MessageTooLarge)))
}
