//! Reads as a member of a share group. Brokers lock a record for one member, so the member outlives the request, and the
//! acknowledgement has to reach the same server.
//!
//! Requests share a member only if they have the same `limit`. Thus every poll goes whole to one request, and no record uses up its
//! deliveries while it waits in the server.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use client::ClientError;
use client::share_consumer::{ShareConsumer, ShareConsumerConfig, ShareRecord};
use io::BoxFuture;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, timeout};
use types::{ErrorCode, Offset, PartitionIndex, Uuid};

use super::options::{Options, Wait, expected};
use super::output::Output;
use crate::call::Call;
use crate::error::{ApiError, Code, Result, only};
use crate::json::object;
use crate::lease::{Key, Lease, Leased, Opened};
use crate::polled::Polled;
use crate::user::User;

/// Kafka's default for the lock of a record. A stream waits this long for acknowledgements.
const LOCK_TIME: Duration = Duration::from_secs(30);

/// An unused member leaves after Kafka's default for the longest lock.
const IDLE_TIME: Duration = Duration::from_secs(60);

/// A poll keeps acknowledgements waiting for at most this time.
const POLL_TIME: Duration = Duration::from_millis(100);

/// A record waits this long for its schema, so that most of its lock is left for the worker.
const DECODE_TIME: Duration = Duration::from_secs(10);

const LIMIT_MAX: usize = 1000;

/// A member does not learn that a lock has expired. With this many records that nobody has acknowledged, a new member replaces it.
const LOCKED_MAX: usize = 20_000;

pub(super) struct Member {
    pub(super) consumer: ShareConsumer,
    /// The records that were handed out, and are not acknowledged.
    pub(super) locked: BTreeMap<(PartitionIndex, Offset), Locked>,
    /// Only one request at a time competes with acknowledgements for the member.
    turn: Arc<Mutex<()>>,
}

pub(super) struct Locked {
    /// Without its data.
    pub(super) record: ShareRecord,
    /// Tells this delivery from others of the same record.
    pub(super) delivery: Uuid,
    /// A stream continues when the receivers of all its records are dropped.
    _awaited: watch::Receiver<()>,
}

impl Leased for Member {
    fn close(self) -> BoxFuture<'static, Result<(), ClientError>> {
        Box::pin(self.consumer.close())
    }
}

/// One request that reads.
pub(super) struct Worker {
    user: User,
    topic: String,
    key: Key,
    config: ShareConsumerConfig,
    wait: Wait,
}

impl Worker {
    pub(super) fn new(call: &Call, options: &Options) -> Result<Self> {
        if let Some(name) =
            ["from", "after", "partition", "isolation"].iter().find(|it| call.query.get(it).is_some())
        {
            return Err(Code::BadRequest
                .because(format!("{name} cannot be combined with a group, which decides that")));
        }
        let (group, limit) = (call.query.text("group"), options.limit.unwrap_or(1));
        if limit > LIMIT_MAX {
            return Err(expected("limit", &format!("at most {LIMIT_MAX} with a group")));
        }
        let settings = [
            crate::settings::UNUSED_SERVERS,
            ("group.id", group),
            ("max.poll.records", &limit.to_string()),
            ("share.acknowledgement.mode", "explicit"),
            ("share.acquire.mode", "record_limit"),
            ("allow.auto.create.topics", "false"),
        ];
        let (_, mut config) =
            ShareConsumerConfig::from_settings(settings).map_err(|it| Code::BadRequest.because(it))?;
        (config.fetch_max_wait, config.fetch_max_bytes) =
            (POLL_TIME, call.user.settings().consumer.fetch_max_bytes);
        let key = (group.to_owned(), format!("{}:{limit}", call.topic()));
        Ok(Self { user: call.user.clone(), topic: call.topic().to_owned(), key, config, wait: options.wait })
    }

    /// Fails if the user may not see the group, the brokers have no share groups, or the server has no room for a member.
    pub(super) async fn check_group(&self) -> Result<()> {
        if Lease::<Member>::find(&self.user, &self.key).is_none()
            && let Err(error) =
                only(self.user.login.admin().describe_share_groups(std::slice::from_ref(&self.key.0)).await?)
            && !error.is(Code::NotFound)
        {
            return Err(error);
        }
        self.lease().map(drop)
    }

    pub(super) async fn run(self, output: &mut Output) -> Result<()> {
        loop {
            let awaited = watch::Sender::new(());
            let taken = match self.wait {
                Wait::Forever => self.take(&awaited).await?,
                Wait::UpTo(wait) => {
                    timeout(wait.max(2 * POLL_TIME), self.take(&awaited)).await.unwrap_or(Ok(Vec::new()))?
                }
            };
            let expiry = Instant::now() + LOCK_TIME;
            send(taken, output).await?;
            if self.wait != Wait::Forever {
                output.notice("end", &object! {}, None);
                return Ok(());
            }
            output.flush().await?;
            let _ = tokio::time::timeout_at(expiry, awaited.closed()).await;
        }
    }

    fn lease(&self) -> Result<Arc<Lease<Member>>> {
        let (Opened::New(lease) | Opened::Existing(lease)) =
            Lease::open(&self.user, self.key.clone(), IDLE_TIME, || {
                let mut consumer = ShareConsumer::new(self.user.login.client(), self.config.clone());
                consumer.subscribe([self.topic.as_str()]);
                Member { consumer, locked: BTreeMap::new(), turn: Arc::default() }
            })?;
        Ok(lease)
    }

    /// Waits for records, and returns each with its number of deliveries and its receipt.
    #[io::boxed]
    async fn take(&self, awaited: &watch::Sender<()>) -> Result<Vec<(Polled, i16, String)>> {
        loop {
            let lease = self.lease()?;
            let Some(turn) = lease.hold().await.map(|member| member.turn.clone()) else { continue };
            let _turn = turn.lock().await;
            while let Some(mut member) = lease.hold().await.filter(|member| member.locked.len() < LOCKED_MAX)
            {
                let Ok(records) = timeout(POLL_TIME, member.consumer.poll()).await else { continue };
                let delivery = self.user.common.entropy.new_id();
                let hand_out = |mut record: ShareRecord| {
                    let (index, offset) = (record.partition.partition, record.offset);
                    let receipt = format!("{}:{index}:{offset}:{delivery}", self.key.1);
                    let taken = (Polled::take_data(&mut record), record.delivery_count, receipt);
                    member
                        .locked
                        .insert((index, offset), Locked { record, delivery, _awaited: awaited.subscribe() });
                    taken
                };
                return Ok(records.map_err(explained)?.into_iter().map(hand_out).collect());
            }
            lease.close(&self.user).await?;
        }
    }
}

/// The brokers have counted a delivery of these records, so they are sent even if the registry fails. It is then not asked for the rest.
#[io::boxed]
async fn send(taken: Vec<(Polled, i16, String)>, output: &mut Output) -> Result<()> {
    let late = |_| Err(Code::Retriable.because("the schema registry has not responded in time"));
    let mut failure = None;
    for (record, delivery_count, receipt) in taken {
        let decoded = match failure.take() {
            Some(error) => Err(error),
            None => timeout(DECODE_TIME, output.json(&record)).await.unwrap_or_else(late),
        };
        let json = decoded.unwrap_or_else(|error| output.undecoded(&record, failure.insert(error)));
        output.record(&json.with("delivery_count", &delivery_count).with("receipt", &receipt), None).await?;
    }
    Ok(())
}

/// Joining creates a share group, so brokers fail to find it only if its name is taken.
fn explained(error: ClientError) -> ApiError {
    match error.code() {
        Some(ErrorCode::GroupIdNotFound) => {
            Code::RefusedByKafka.because("a group of another kind has this name")
        }
        _ => error.into(),
    }
}

/// The name of the member, the place of the record, and the delivery.
pub(super) fn parse_receipt(receipt: &str) -> Option<(&str, (PartitionIndex, Offset), Uuid)> {
    let [delivery, offset, index, member] = receipt.rsplitn(4, ':').collect::<Vec<_>>()[..] else {
        return None;
    };
    Some((
        member,
        (PartitionIndex(index.parse().ok()?), Offset(offset.parse().ok()?)),
        delivery.parse().ok()?,
    ))
}
