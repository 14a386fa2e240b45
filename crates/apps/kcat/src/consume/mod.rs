//! `-C` and `-G`. A signal ends them with 0.

mod group;
mod partitions;
mod printer;
mod progress;

use std::time::Duration;

use client::consumer::Consumer;
use client::{ClientError, NetworkClient};
use tokio::time::sleep;
use types::{ErrorCode, TopicPartition};

use self::printer::{Halt, Printer};
use self::progress::{Commits, Progress};
use crate::cluster::{self, Watch};
use crate::error_texts::of_client;
use crate::messages::{Outcome, Stop, fatal, tell};
use crate::options::{Mode, Options, Start};
use crate::signals::Signals;

/// The shortest pause between commits, whatever `auto.commit.interval.ms` says.
const COMMIT_PAUSE_MIN: Duration = Duration::from_millis(10);

pub(crate) async fn run(options: &Options) -> Outcome {
    let (settings, is_member) = (&options.settings, options.mode == Mode::Group);
    if is_member && (options.start_ms.is_some() || options.stop_ms.is_some()) {
        return Err(fatal("-o ..@ timestamps can't be used with -G mode\n"));
    }
    let has_group = is_member || (options.start == Some(Start::Stored) && options.start_ms.is_none());
    let stores = !is_member || settings.is_on("enable.auto.offset.store");
    let commits = has_group && stores && settings.is_on("enable.auto.commit");
    let progress = Progress::new(if commits { Commits::Made } else { Commits::Omitted });
    let (client, config) = settings.consumer(has_group.then(|| settings.text("group.id")))?;
    let (client, commit_pause) =
        (NetworkClient::new(client), config.auto_commit_interval.max(COMMIT_PAUSE_MIN));
    let (mut signals, mut watch) = (Signals::listen()?, Watch::new(&client, options));
    let consumer = Consumer::new(&client, config);
    let work = async {
        match is_member {
            true => group::subscribe(&consumer, &client, options, &progress, &mut watch).await?,
            false => progress.begin(&partitions::assign(&consumer, &client, options).await?),
        }
        let committing = async {
            loop {
                sleep(commit_pause).await;
                progress.commit(&consumer).await;
            }
        };
        tokio::select! {
            biased;
            stop = watch.outage() => Err(stop),
            () = committing, if commits => Ok(()),
            ended = read(&consumer, &client, options, &progress) => ended,
        }
    };
    let ended = tokio::select! {
        biased;
        () = signals.next() => Ok(()),
        ended = work => ended,
    };
    // As kcat after an error, it neither commits nor leaves its group: the cluster may be gone.
    if ended.is_ok() {
        let closed = async {
            progress.commit(&consumer).await;
            // The consumer has no commit of its own that could fail.
            drop(consumer.close().await);
        };
        tokio::select! {
            biased;
            () = closed => {}
            () = signals.next() => {}
        }
    }
    ended
}

/// Prints records, and tells of the ends of partitions, until the options say that it is enough.
async fn read(
    consumer: &Consumer,
    client: &NetworkClient,
    options: &Options,
    progress: &Progress,
) -> Outcome {
    let mut printer = Printer::new(options, client);
    let exiting = |is_over| if is_over { ": exiting" } else { "" };
    let mut is_over = false;
    while !is_over {
        // Polls that are always ready would keep signals and commits waiting.
        tokio::task::coop::consume_budget().await;
        tokio::select! {
            biased;
            polled = consumer.poll() => {
                let records = polled.map_err(|error| failure(client, &error))?;
                let (partition, (next, halt)) = (&records.partition, printer.print(&records)?);
                progress.note_printed(partition, next);
                match halt {
                    None => {}
                    Some(Halt::Count) => is_over = true,
                    Some(Halt::Stop(stop)) => return Err(stop),
                    Some(Halt::Time) => {
                        is_over = progress.stop(consumer, partition);
                        tell!(1, "Reached stop timestamp for topic {} at offset {}{}", named(partition), next.0, exiting(is_over));
                    }
                }
            }
            ends = consumer.reached_ends(|partition, end| progress.is_new_end(partition, end)) => {
                for (partition, end) in ends {
                    let are_all_at_ends = progress.note_end(&partition, end);
                    if options.mode == Mode::Group {
                        is_over = options.exits_at_end && are_all_at_ends;
                    } else {
                        // Without a membership, kcat also commits an end before which it has printed nothing.
                        progress.note_printed(&partition, end);
                        progress.note_end(&partition, end);
                        is_over = options.exits_at_end && progress.stop(consumer, &partition);
                    }
                    tell!(1, "Reached end of topic {} at offset {}{}", named(&partition), end.0, exiting(is_over));
                }
            }
        }
    }
    Ok(())
}

/// A partition as kcat names it.
fn named(partition: &TopicPartition) -> String {
    format!("{} [{}]", partition.topic, partition.partition.0)
}

/// An error of the consumer in kcat's words.
fn failure(client: &NetworkClient, error: &ClientError) -> Stop {
    let partition = match error {
        ClientError::NoOffset { partition: subject, .. } | ClientError::Topic { subject, .. } => {
            subject.rsplit_once('-')
        }
        _ => None,
    };
    // The subject may also be a group whose name ends with a number.
    let partition = partition
        .filter(|(topic, _)| client.known_topic(topic).is_some())
        .and_then(|(topic, index)| Some(TopicPartition::new(topic, index.parse::<i32>().ok()?)));
    let reason = of_client(error);
    let Some(partition) = partition else {
        return fatal(match error.code() {
            Some(
                ErrorCode::InvalidSessionTimeout
                | ErrorCode::InconsistentGroupProtocol
                | ErrorCode::GroupMaxSizeReached,
            ) => {
                format!("Consumer error: JoinGroup failed: {reason}")
            }
            Some(ErrorCode::GroupAuthorizationFailed) => {
                "Consumer error: FindCoordinator response error: Group authorization failed.".to_owned()
            }
            _ => format!("Consumer error: {reason}"),
        });
    };
    let broker = cluster::leader(client, &partition);
    let reason = match error.code() {
        None => "no previously committed offset available: Local: No offset stored".to_owned(),
        Some(ErrorCode::OffsetOutOfRange) => {
            format!(
                "fetch failed due to requested offset not available on the broker: {reason} (broker {broker})"
            )
        }
        Some(_) => format!("Fetch from broker {broker} failed: {reason}"),
    };
    fatal(format!("Topic {} error: {reason}", named(&partition)))
}
