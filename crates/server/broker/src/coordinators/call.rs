//! Asking a shard.

use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, MutexGuard};
use std::task::{Context, Poll};

use coordinator::{Ask, Now, Shard, Token, Unavailable};
use tokio::sync::oneshot;
use types::PartitionIndex;
use waits::UnreadLog;

use super::{Coordinator, ShardReply, Slot, SlotState};

/// The outcome of a call to a shard.
#[must_use]
pub enum ShardCall<S: Shard> {
    /// The reply.
    Replied(ShardReply<S>),
    /// It comes later. All effects of the request have happened.
    Pending(PendingReply<S>),
}

impl<S: Shard> ShardCall<S> {
    /// The reply, now or later.
    pub async fn reply(self) -> ShardReply<S> {
        match self {
            Self::Replied(reply) => reply,
            Self::Pending(reply) => reply.await,
        }
    }
}

impl<S: Shard<Request: Send, Reply: Send> + Send + 'static> ShardCall<S> {
    /// The answer to the request `R`, with which the shard was called.
    pub(crate) fn typed<R: Ask<S>>(self) -> Asked<R::Answer> {
        match self {
            Self::Replied(reply) => Asked::Now(reply.map(R::answer)),
            Self::Pending(reply) => Asked::Later(Box::pin(async move { reply.await.map(R::answer) })),
        }
    }
}

/// The answer of a shard to a typed request. All effects of the request have happened.
#[must_use]
pub enum Asked<T> {
    /// It is there.
    Now(Result<T, Unavailable>),
    /// It comes later.
    Later(Pin<Box<dyn Future<Output = Result<T, Unavailable>> + Send>>),
}

impl<T> Asked<T> {
    /// The answer, now or later.
    ///
    /// # Errors
    /// Why the shard does not answer.
    pub async fn answer(self) -> Result<T, Unavailable> {
        match self {
            Self::Now(answer) => answer,
            Self::Later(answer) => answer.await,
        }
    }
}

impl<S: Shard<Request: Send, Reply: Send> + Send + 'static> From<ShardCall<S>> for Asked<S::Reply> {
    fn from(called: ShardCall<S>) -> Self {
        match called {
            ShardCall::Replied(reply) => Self::Now(reply),
            ShardCall::Pending(reply) => Self::Later(Box::pin(reply)),
        }
    }
}

/// A notification of all shards. Its kind decides which shards must receive it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotificationKind {
    /// A state. Shards that are created later start with it.
    State,
    /// An event. Shards that are still loading must receive it, too.
    Event,
}

/// The result of reading the state of a shard.
#[derive(Debug)]
pub struct ShardView<T> {
    /// The value that the closure returned.
    pub seen: T,
    /// Replies of the shard that wait until what it wrote is committed.
    pub held: usize,
}

/// Why the state of a shard cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ViewError {
    /// Its log is being read.
    Loading,
    /// Its log could not be read, and will be again.
    LogNotRead(UnreadLog),
    /// This broker does not lead the partition, or has not opened its log.
    NotCoordinator,
}

/// A request without a reply yet. If this is dropped, the shard discards the reply.
pub struct PendingReply<S: Shard> {
    slot: Arc<Slot<S>>,
    token: Token,
    reply: oneshot::Receiver<ShardReply<S>>,
    is_over: bool,
}

impl<S: Shard> Future for PendingReply<S> {
    type Output = ShardReply<S>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let polled = Pin::new(&mut self.reply).poll(context);
        polled.map(|reply| {
            self.is_over = true;
            // A runtime replies to every token; the sender goes without one only where its slot is dropped.
            reply.unwrap_or(Err(Unavailable::NotCoordinator))
        })
    }
}

impl<S: Shard> Drop for PendingReply<S> {
    fn drop(&mut self) {
        if !self.is_over {
            let mut state = self.slot.lock();
            state.waiting.remove(&self.token);
            state.runtime.forget(self.token);
        }
    }
}

impl<S> Coordinator<S>
where
    S: Shard + Send + 'static,
    S::Request: Send,
    S::Reply: Send,
{
    /// Asks the shard of a partition.
    pub fn call(self: &Arc<Self>, partition: PartitionIndex, request: S::Request) -> ShardCall<S> {
        match self.slot(partition) {
            Some(slot) => self.call_slot(&slot, request),
            None => ShardCall::Replied(Err(Unavailable::NotCoordinator)),
        }
    }

    /// Reads the state of a shard, including changes that are not committed. Replies would wait for those.
    ///
    /// # Errors
    /// See [`ViewError`].
    pub fn view<T>(
        &self,
        partition: PartitionIndex,
        view: impl FnOnce(&S, Now) -> T,
    ) -> Result<ShardView<T>, ViewError> {
        let slot = self.slot(partition).ok_or(ViewError::NotCoordinator)?;
        let state = slot.lock();
        if let Some(shard) = state.runtime.shard() {
            return Ok(ShardView { seen: view(shard, self.now()), held: state.runtime.held() });
        }
        if let Some(failure) = state.runtime.load_failure() {
            return Err(ViewError::LogNotRead(UnreadLog {
                partition: slot.partition.name().clone(),
                reason: failure.reason.clone(),
                failures: failure.failures,
                again_in_ms: (failure.again_at_ms - self.now().uptime_ms).max(0),
            }));
        }
        Err(if state.runtime.is_loading() { ViewError::Loading } else { ViewError::NotCoordinator })
    }

    /// Calls every shard on this broker, in the order of the partitions. Shards whose logs cannot be read are omitted: otherwise
    /// one damaged log would hide all other groups.
    pub fn call_all(self: &Arc<Self>, request: impl Fn() -> S::Request) -> Vec<ShardCall<S>> {
        let slots = self.slots();
        let readable = slots.iter().filter(|slot| !slot.lock().runtime.has_failed_to_load());
        readable.map(|slot| self.call_slot(slot, request())).collect()
    }

    /// Notifies every shard. Shards that are loading receive the notification afterwards.
    pub(crate) fn notify_all(self: &Arc<Self>, kind: NotificationKind, request: impl Fn() -> S::Request) {
        for slot in self.slots() {
            self.notify(&slot, &mut slot.lock(), kind, request());
        }
    }

    pub(super) fn notify(
        self: &Arc<Self>,
        slot: &Arc<Slot<S>>,
        state: &mut SlotState<S>,
        kind: NotificationKind,
        request: S::Request,
    ) {
        // A log that cannot be read may stay so for long: no more is kept than has to be.
        let is_unread = state.runtime.load_failure().is_some();
        if state.runtime.is_loading() || is_unread && kind == NotificationKind::Event {
            state.deferred.push((kind, request));
        } else if !is_unread {
            let token = self.next_token();
            state.runtime.request(token, request, self.now());
            // If the log refuses the resulting records, the shard tries again.
            self.perform(slot, state, Some(token));
        }
    }

    fn call_slot(self: &Arc<Self>, slot: &Arc<Slot<S>>, request: S::Request) -> ShardCall<S> {
        let mut state = slot.lock();
        let token = self.next_token();
        state.runtime.request(token, request, self.now());
        self.carry_out(slot, state, token)
    }

    /// Carries out the effects of a request, and returns its reply, or a future if there is none yet.
    pub(super) fn carry_out(
        self: &Arc<Self>,
        slot: &Arc<Slot<S>>,
        mut state: MutexGuard<'_, SlotState<S>>,
        token: Token,
    ) -> ShardCall<S> {
        let replied = self.perform(slot, &mut state, Some(token));
        state.guard = None;
        if let Some(reply) = replied {
            return ShardCall::Replied(reply);
        }
        let (sender, reply) = oneshot::channel();
        state.waiting.insert(token, sender);
        ShardCall::Pending(PendingReply { slot: slot.clone(), token, reply, is_over: false })
    }
}
