//! The user of a request, and what the server keeps for each login.

use std::any::Any;
use std::sync::Arc;

use connection::logins::Login;
use tokio::sync::{Semaphore, watch};
use types::Mutex;

use crate::error::{ApiError, Code};
use crate::settings::{Registry, Settings};

/// One login can use this fraction of a limit, so that it keeps no other user out.
const SHARE_OF_LOGIN: usize = 4;

/// What all users share.
pub(crate) struct Common {
    pub(crate) settings: Settings,
    pub(crate) entropy: io::Entropy,
    pub(crate) has_logins: bool,
    pub(crate) registry: Option<Registry>,
    /// The limit for a body, and for one record of a stream.
    pub(crate) body_bytes_max: usize,
    /// A permit for each consumer that outlives its request.
    pub(crate) consumers: Arc<Semaphore>,
    /// A permit for each reader that has a consumer of its own.
    pub(crate) fetchers: Arc<Semaphore>,
    /// A permit for each consumer that readers share.
    pub(crate) tails: Arc<Semaphore>,
    /// A permit for each byte that a shared consumer has fetched, and that one of its readers still needs.
    pub(crate) tail_bytes: Arc<Semaphore>,
    pub(crate) streams_max: usize,
    /// A permit for each byte of a v3 record that has not arrived completely.
    pub(crate) unfinished_bytes: Arc<Semaphore>,
    /// The id that the cluster has told last.
    pub(crate) cluster_id: Mutex<String>,
    pub(crate) is_closing: watch::Sender<bool>,
}

/// Somebody with a login at the cluster. Without logins, everybody is the same user.
#[derive(Clone)]
pub(crate) struct User {
    pub(crate) common: Arc<Common>,
    pub(crate) login: Arc<Login>,
}

impl User {
    pub(crate) fn settings(&self) -> &Settings {
        &self.common.settings
    }

    /// How much of a limit of the server this user can have.
    pub(crate) fn share_of(&self, max: usize) -> usize {
        if self.common.has_logins { max.div_ceil(SHARE_OF_LOGIN) } else { max }
    }

    /// The value of this type that belongs to the login, such as its producer; the first call creates it. No other login can reach the
    /// value. It must not hold a `User`, which would keep the login open for ever.
    pub(crate) fn own<T: Any + Send + Sync>(&self, create: impl FnOnce() -> T) -> Arc<T> {
        let mut values = self.login.attachment(Mutex::<Vec<Arc<dyn Any + Send + Sync>>>::default).lock();
        values.iter().find_map(|value| value.clone().downcast().ok()).unwrap_or_else(|| {
            let value = Arc::new(create());
            values.push(value.clone());
            value
        })
    }

    /// Waits until a stream of this user has to end, and returns the reason.
    pub(crate) async fn interruption(&self, sink: &web_api::Sink) -> ApiError {
        tokio::select! {
            biased;
            () = self.login.ended() => Code::LoginEnded.because("the cluster no longer accepts these credentials"),
            () = sink.stopping() => Code::Retriable.because("the server is stopping"),
        }
    }
}
