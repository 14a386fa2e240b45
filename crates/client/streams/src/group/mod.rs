//! The membership of a worker, in a streams group (KIP-1071) or in a classic group. The worker sees no difference.

mod classic;

use std::pin::{Pin, pin};
use std::sync::Arc;

use client::NetworkClient;
use client::admin::StreamsAssignment;
use client::consumer::Offsets;
use client::group::streams::{self, GroupView, MemberConfig};
use client::producer::{Transaction, TransactionError};
use tokio::sync::watch;
use types::ErrorCode;

use crate::error::Fault;
use crate::metrics::thread_name;
use crate::settings::named;
use crate::shared::Shared;

/// The place of a worker in the group. It outlives the memberships.
pub(crate) struct Seat {
    shared: Arc<Shared>,
    config: Arc<MemberConfig>,
    client: NetworkClient,
    classic: Option<Arc<classic::Seat>>,
}

/// One membership. Once it has ended, its tasks cannot commit any more.
pub(crate) struct Member {
    shared: Arc<Shared>,
    protocol: Protocol,
}

enum Protocol {
    Streams(streams::Member),
    Classic(classic::Member),
}

impl Seat {
    pub fn new(shared: Arc<Shared>, config: Arc<MemberConfig>, worker: usize) -> Self {
        let client = named(&shared.settings.clients.consumer.0, &thread_name(worker));
        let seat = |limits| Arc::new(classic::Seat::new(shared.clone(), config.clone(), &client, limits));
        Self { classic: shared.settings.classic.map(seat), shared, config, client }
    }

    pub fn join(&self) -> Member {
        let protocol = match &self.classic {
            Some(seat) => Protocol::Classic(classic::Member::join(seat.clone())),
            None => Protocol::Streams(streams::Member::join(
                &self.client,
                self.config.clone(),
                self.shared.states.offsets(),
            )),
        };
        Member { shared: self.shared.clone(), protocol }
    }
}

impl Member {
    pub fn view(&self) -> watch::Receiver<GroupView> {
        match &self.protocol {
            Protocol::Streams(member) => member.view(),
            Protocol::Classic(member) => member.view(),
        }
    }

    /// The worker makes progress. Without that, the member leaves after `max.poll.interval.ms`.
    pub fn poll(&self) {
        match &self.protocol {
            Protocol::Streams(member) => member.poll(self.shared.states.offsets()),
            Protocol::Classic(member) => member.poll(),
        }
    }

    /// All tasks but those of `target` are committed and closed.
    pub fn reconciled(&self, target: &StreamsAssignment) {
        match &self.protocol {
            Protocol::Streams(member) => member.reconciled(target),
            Protocol::Classic(member) => member.reconciled(target),
        }
    }

    /// Whether the worker has to commit, and then to call [`Self::pause`].
    pub fn wants_pause(&self) -> bool {
        matches!(&self.protocol, Protocol::Classic(member) if member.wants_pause())
    }

    /// No transaction is open. Waits until the next one may begin.
    pub async fn pause(&self) {
        if let Protocol::Classic(member) = &self.protocol {
            member.pause().await;
        }
    }

    /// Commits offsets without a transaction.
    pub async fn commit(&self, offsets: Offsets) -> Result<(), Fault> {
        let sent = offsets.clone();
        let commit = async {
            Ok(match &self.protocol {
                Protocol::Streams(member) => member.commit(sent).await,
                Protocol::Classic(member) => member.commit(sent).await,
            }?)
        };
        self.unless_deleted(offsets, pin!(commit)).await
    }

    /// Adds offsets to a transaction. The coordinator refuses them if the member is fenced (KIP-447).
    pub async fn send_offsets(&self, transaction: &Transaction<'_>, offsets: Offsets) -> Result<(), Fault> {
        let identity = match &self.protocol {
            Protocol::Streams(member) => member.group_metadata(),
            Protocol::Classic(member) => member.group_metadata(),
        };
        let sent = transaction.send_offsets(offsets.clone(), &identity);
        self.unless_deleted(offsets, pin!(async { sent.await.map_err(refused_offsets) })).await
    }

    /// A producer would send the offset of a deleted topic again and again for `max.block.ms`.
    async fn unless_deleted(
        &self,
        offsets: Offsets,
        commit: Pin<&mut (dyn Future<Output = Result<(), Fault>> + Send + '_)>,
    ) -> Result<(), Fault> {
        tokio::select! {
            biased;
            loss = self.shared.topics.loss_among(&offsets) => return Err(loss.into()),
            result = commit => result?,
        }
        self.shared.topics.committed(offsets);
        Ok(())
    }

    /// Other members get the tasks at once, unless the member is static. Takes at most 5 seconds.
    pub async fn leave(self) {
        match self.protocol {
            Protocol::Streams(member) => member.leave().await,
            Protocol::Classic(member) => member.leave().await,
        }
    }
}

/// Leaves in the name of a member whose process has ended. Takes at most 5 seconds.
pub(crate) async fn leave_for(shared: &Shared, dead: &MemberConfig) {
    match shared.settings.classic {
        None => streams::Member::leave_for(&shared.admin, dead).await,
        Some(_) => classic::leave_for(&shared.admin, dead).await,
    }
}

/// A producer assumes that it lacks the right to write, but offsets need the right to read.
fn refused_offsets(error: TransactionError) -> Fault {
    match error {
        TransactionError::Abortable(error) if error.code() == Some(ErrorCode::TopicAuthorizationFailed) => {
            error.with_missing_operation("READ").into()
        }
        error => error.into(),
    }
}
