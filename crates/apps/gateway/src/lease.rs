//! Consumers that outlive a request. Each belongs to one login, counts against a limit, and is closed when it is not used, when its login
//! ends, or when the server stops.

use std::collections::BTreeMap;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use io::BoxFuture;
use tokio::sync::{Notify, OwnedMutexGuard};
use tokio::time::{Instant, sleep_until};
use types::Mutex;
use web_api::Refusal;

use crate::error::Result;
use crate::user::User;

/// A group, and a name in the group.
pub(crate) type Key = (String, String);

type Table<T> = Mutex<BTreeMap<Key, Arc<Lease<T>>>>;

/// A member of a group.
pub(crate) trait Leased: Send + 'static {
    /// Leaves the group.
    fn close(self) -> BoxFuture<'static, Result<(), client::ClientError>>;
}

/// The place of one consumer.
pub(crate) struct Lease<T> {
    key: Key,
    slot: Arc<tokio::sync::Mutex<Slot<T>>>,
    is_closed: Notify,
}

struct Slot<T> {
    /// `None` after the end of the lease.
    consumer: Option<T>,
    used_at: Instant,
}

/// A consumer that one request uses alone.
pub(crate) struct Held<T>(OwnedMutexGuard<Slot<T>>);

/// The result of [`Lease::open`].
pub(crate) enum Opened<T> {
    New(Arc<Lease<T>>),
    Existing(Arc<Lease<T>>),
}

impl<T: Leased> Lease<T> {
    pub(crate) fn find(user: &User, key: &Key) -> Option<Arc<Self>> {
        user.own(Table::<T>::default).lock().get(key).cloned()
    }

    /// Finds the lease, or creates one that ends after `idle_time` without use.
    pub(crate) fn open(
        user: &User,
        key: Key,
        idle_time: Duration,
        create: impl FnOnce() -> T,
    ) -> Result<Opened<T>> {
        let table = user.own(Table::<T>::default);
        let mut table = table.lock();
        if let Some(lease) = table.get(&key) {
            return Ok(Opened::Existing(lease.clone()));
        }
        if table.len() >= user.share_of(user.settings().consumers_max) {
            return Err(Refusal::Busy("consumers of this user").into());
        }
        let permit =
            user.common.consumers.clone().try_acquire_owned().map_err(|_| Refusal::Busy("consumers"))?;
        let slot = Slot { consumer: Some(create()), used_at: Instant::now() };
        let lease =
            Arc::new(Self { key: key.clone(), slot: Arc::new(slot.into()), is_closed: Notify::new() });
        table.insert(key, lease.clone());
        let (user, watched) = (user.clone(), lease.clone());
        io::spawn(async move {
            watched.close_in_time(&user, idle_time).await;
            drop(permit);
        });
        Ok(Opened::New(lease))
    }

    /// Waits for earlier requests. `None` if the lease has ended.
    pub(crate) async fn hold(&self) -> Option<Held<T>> {
        let slot = self.slot.clone().lock_owned().await;
        slot.consumer.is_some().then(|| Held(slot))
    }

    /// Ends the lease, and waits until the consumer has left its group.
    pub(crate) async fn close(self: &Arc<Self>, user: &User) -> Result<()> {
        let Some(consumer) = self.slot.lock().await.consumer.take() else { return Ok(()) };
        user.own(Table::<T>::default).lock().remove(&self.key);
        self.is_closed.notify_one();
        // A task of its own finishes the last commit even if the client of the request goes.
        Ok(io::spawn(consumer.close()).await.unwrap_or(Err(client::ClientError::Closed))?)
    }

    async fn close_in_time(self: &Arc<Self>, user: &User, idle_time: Duration) {
        let unused = async {
            loop {
                let end = self.slot.lock().await.used_at + idle_time;
                if end <= Instant::now() {
                    return;
                }
                sleep_until(end).await;
            }
        };
        let mut is_closing = user.common.is_closing.subscribe();
        tokio::select! {
            biased;
            () = self.is_closed.notified() => {}
            _ = is_closing.wait_for(|is_closing| *is_closing) => {}
            () = user.login.ended() => {}
            () = unused => {}
        }
        if let Err(error) = self.close(user).await {
            tracing::warn!(
                group = self.key.0,
                error = error.message,
                "the last commit of an HTTP consumer has failed"
            );
        }
    }
}

const IS_OPEN: &str = "only an open lease is held";

impl<T> Deref for Held<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.consumer.as_ref().expect(IS_OPEN)
    }
}

impl<T> DerefMut for Held<T> {
    fn deref_mut(&mut self) -> &mut T {
        self.0.consumer.as_mut().expect(IS_OPEN)
    }
}

impl<T> Drop for Held<T> {
    fn drop(&mut self) {
        self.0.used_at = Instant::now();
    }
}
