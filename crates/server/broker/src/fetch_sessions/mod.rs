//! Incremental fetch sessions (KIP-227): a consumer names its partitions once, and from then on only what changed.
//!
//! One fetch takes three steps: [`FetchSessions::begin`] turns the request into a [`FetchContext`], the caller reads
//! the context's partitions, and [`FetchSessions::finish`] decides which of the results have to be sent.
//!
//! A follower fetches all the time, and most of its partitions have no news. So its context has only those that it lists, that have changed,
//! or that are not at their ends; [`FetchSessions::widen`] adds those that change while it waits. Every 100 ms, a context has them all.

mod cache;
#[cfg(test)]
mod fetch_sessions_test;
mod session;

use std::sync::Arc;
use std::time::Duration;

use io::Entropy;
use types::{ErrorCode, Mutex, Offset, PartitionIndex, TopicName, Uuid};

use cache::SessionCache;
use session::Session;

use crate::TopicKey;
use crate::delayed::{Changes, DelayedFetches};
use crate::partition::PartitionRequest;

/// A partition as a fetch request names it.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct PartitionKey {
    /// The topic.
    pub topic: TopicKey,
    /// The partition within the topic.
    pub partition: PartitionIndex,
}

/// One partition of a fetch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchPartition {
    /// The partition.
    pub key: PartitionKey,
    /// What the client requests.
    pub request: PartitionRequest,
    /// The topic's name, if it is known, or was known when the partition was added to the session. With the former name of an id,
    /// the session distinguishes a topic that was created again from one that never existed (INCONSISTENT_TOPIC_ID).
    pub topic: Option<TopicName>,
}

/// The part of a partition's result that decides whether a session has to send it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ResultSummary {
    /// Bytes of records.
    pub records_bytes: usize,
    /// The high watermark sent.
    pub high_watermark: Offset,
    /// The log start offset sent.
    pub log_start_offset: Offset,
    /// The end of the log before the read.
    pub log_end_offset: Offset,
    /// The partition's error.
    pub error: ErrorCode,
    /// Whether the result names a preferred read replica or a diverging epoch.
    pub has_redirection: bool,
}

/// One fetch in the light of its session.
#[derive(Debug)]
pub struct FetchContext {
    kind: ContextKind,
    partitions: Vec<FetchPartition>,
}

#[derive(Debug)]
enum ContextKind {
    /// Nobody remembers this fetch.
    Sessionless,
    /// A full fetch that requests a session.
    Full { is_follower: bool, uses_topic_ids: bool },
    /// The next fetch of a session; `epoch` is the session's after this request, and `turns` are those of the partitions in it.
    Incremental { session: Arc<Mutex<Session>>, epoch: i32, turns: Vec<u64>, changes: Option<Arc<Changes>> },
    /// The session's state forbids the fetch.
    Refused(ErrorCode),
}

/// The session's fields in a response, and which partitions are listed.
#[derive(Debug, PartialEq, Eq)]
pub struct SessionAnswer {
    /// The error of the whole response.
    pub error: ErrorCode,
    /// The session's id; 0 if there is none.
    pub session_id: i32,
    /// For each result, in order: whether the response lists it.
    pub listed: Vec<bool>,
}

/// The sessions of a broker.
#[derive(Debug)]
pub struct FetchSessions {
    cache: Mutex<SessionCache>,
    entropy: Entropy,
}

/// The epoch in a request for a new session.
const INITIAL_EPOCH: i32 = 0;
/// Epoch of a request that wants no session.
const FINAL_EPOCH: i32 = -1;

impl FetchSessions {
    /// Room for `slots` sessions (`max.incremental.fetch.session.cache.slots`).
    pub fn new(slots: usize, entropy: Entropy) -> Self {
        Self { cache: Mutex::new(SessionCache::new(slots)), entropy }
    }

    /// Starts a fetch. `name_of` returns the name of a topic id; `now_ms` is monotonic.
    pub fn begin(
        &self,
        request: SessionRequest,
        name_of: impl Fn(&Uuid) -> Option<TopicName>,
        now_ms: i64,
    ) -> FetchContext {
        let mut cache = self.cache.lock();
        let is_full = request.epoch == INITIAL_EPOCH || request.epoch == FINAL_EPOCH;
        if is_full {
            cache.remove(request.session_id);
            let kind = if request.epoch == FINAL_EPOCH {
                ContextKind::Sessionless
            } else {
                ContextKind::Full { is_follower: request.is_follower, uses_topic_ids: request.uses_topic_ids }
            };
            return FetchContext { kind, partitions: request.partitions };
        }
        let refuse = |error| FetchContext { kind: ContextKind::Refused(error), partitions: Vec::new() };
        let Some(session) = cache.get(request.session_id) else {
            return refuse(ErrorCode::FetchSessionIdNotFound);
        };
        let mut state = session.lock();
        if state.epoch() != request.epoch {
            return refuse(ErrorCode::InvalidFetchSessionEpoch);
        }
        if state.uses_topic_ids() != request.uses_topic_ids {
            return refuse(ErrorCode::FetchSessionTopicIdError);
        }
        // From here on, an earlier fetch that still waits cannot use its turns.
        state.advance_epoch();
        state.update(&request.partitions, &request.forgotten);
        if state.is_empty() {
            drop(state);
            cache.remove(request.session_id);
            return FetchContext { kind: ContextKind::Sessionless, partitions: request.partitions };
        }
        let (turns, changes) = state.choose(request.watching);
        let (epoch, partitions, size) = (state.epoch(), state.partitions(&turns, name_of), state.len());
        drop(state);
        cache.touch(request.session_id, size, now_ms);
        FetchContext { kind: ContextKind::Incremental { session, epoch, turns, changes }, partitions }
    }

    /// Adds the partitions to a context that it has left out, and that have changed since. Returns them.
    pub fn widen<'a>(&self, context: &'a mut FetchContext) -> &'a [FetchPartition] {
        let known = context.partitions.len();
        if let ContextKind::Incremental { session, epoch, turns, .. } = &mut context.kind
            && let mut state = session.lock()
            && state.epoch() == *epoch
        {
            let changed = state.take_changed();
            // A partition whose topic is not known does not rest.
            context.partitions.extend(state.partitions(&changed, |_| None));
            turns.extend(changed);
        }
        &context.partitions[known..]
    }

    /// Ends a fetch whose results are not sent, because the client exceeds a quota. Returns the id of its session: the next fetch
    /// continues it. A new session is not created.
    pub fn skip(&self, context: &mut FetchContext) -> i32 {
        match &context.kind {
            ContextKind::Incremental { session, .. } => session.lock().id(),
            _ => {
                self.decline(context);
                0
            }
        }
    }

    /// Removes the fetch and its session: the client has to list its partitions again.
    pub fn decline(&self, context: &mut FetchContext) {
        match std::mem::replace(&mut context.kind, ContextKind::Sessionless) {
            ContextKind::Incremental { session, .. } => {
                let id = session.lock().id();
                self.cache.lock().remove(id);
            }
            refused @ ContextKind::Refused(_) => context.kind = refused,
            ContextKind::Full { .. } | ContextKind::Sessionless => {}
        }
    }

    /// Ends a fetch: stores the results in the session and selects the partitions that have to be listed. `results` are in the
    /// order of [`FetchContext::partitions`].
    pub fn finish(&self, context: &FetchContext, results: &[ResultSummary], now_ms: i64) -> SessionAnswer {
        let all = |session_id| SessionAnswer {
            error: ErrorCode::None,
            session_id,
            listed: vec![true; results.len()],
        };
        let none =
            |error, session_id| SessionAnswer { error, session_id, listed: vec![false; results.len()] };
        match &context.kind {
            ContextKind::Sessionless => all(0),
            ContextKind::Refused(error) => none(*error, 0),
            ContextKind::Full { is_follower, uses_topic_ids } => {
                let mut cache = self.cache.lock();
                let id = cache.insert(*is_follower, context.partitions.len(), now_ms, &self.entropy, || {
                    Session::new(*uses_topic_ids, &context.partitions, results)
                });
                all(id.unwrap_or(0))
            }
            ContextKind::Incremental { session, epoch, turns, .. } => {
                let mut state = session.lock();
                // Another request of the session came in between: most likely this one was sent twice.
                if state.epoch() != *epoch {
                    return none(ErrorCode::InvalidFetchSessionEpoch, state.id());
                }
                let listed = state.record_results(turns, results);
                SessionAnswer { error: ErrorCode::None, session_id: state.id(), listed }
            }
        }
    }

    /// How many sessions there are.
    pub fn len(&self) -> usize {
        self.cache.lock().len()
    }

    /// Whether there is no session.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

/// The part of a fetch request that concerns its session.
#[derive(Debug)]
pub struct SessionRequest {
    /// The session's id; 0 for none.
    pub session_id: i32,
    /// The epoch that the client sent; 0 requests a session, −1 means no session.
    pub epoch: i32,
    /// Whether a replica fetches; its sessions are kept before consumers'.
    pub is_follower: bool,
    /// Whether topics are named by id (v13 and later).
    pub uses_topic_ids: bool,
    /// Partitions to add to the session, or all of them.
    pub partitions: Vec<FetchPartition>,
    /// Partitions to remove from the session.
    pub forgotten: Vec<PartitionKey>,
    /// Lets the fetch leave out partitions without news: for a follower that may read them all.
    pub watching: Option<Watching>,
}

/// How a session learns which of its partitions change.
#[derive(Debug)]
pub struct Watching {
    /// Where they are touched.
    pub delayed: DelayedFetches,
    /// How long the fetch may wait.
    pub max_wait: Duration,
    /// After so long, a fetch reads all partitions again: that tells the leader that the follower is alive for each of them.
    pub sweep_interval: Duration,
}

impl FetchContext {
    /// The partitions to read, in the order in which they may use up the response's bytes.
    pub fn partitions(&self) -> &[FetchPartition] {
        &self.partitions
    }

    /// Where the partitions of the session are seen to change, if the context may have left some out.
    pub fn changes(&self) -> Option<&Arc<Changes>> {
        match &self.kind {
            ContextKind::Incremental { changes, .. } => changes.as_ref(),
            _ => None,
        }
    }

    /// The error that forbids the fetch; nothing needs to be read then.
    pub fn refusal(&self) -> Option<ErrorCode> {
        match self.kind {
            ContextKind::Refused(error) => Some(error),
            _ => None,
        }
    }
}
