//! The client of one user.

use std::any::Any;
use std::sync::OnceLock;

use client::admin::Admin;
use client::{NetworkClient, Secret};
use tokio::sync::watch;

/// A client that acts as one user. As long as somebody holds the login, it counts as used, and is verified regularly.
pub struct Login {
    admin: Admin,
    user: Option<String>,
    token: Option<Secret>,
    /// The channel closes when the login ends; `None`: it never ends.
    validity: Option<watch::Receiver<()>>,
    /// Set when the audit trail has the login.
    pub(super) recorded: OnceLock<()>,
    attachment: OnceLock<Box<dyn Any + Send + Sync>>,
}

impl Login {
    pub(super) fn new(admin: Admin, user: Option<String>, validity: Option<watch::Receiver<()>>) -> Self {
        Self { admin, user, token: None, validity, recorded: OnceLock::new(), attachment: OnceLock::new() }
    }

    pub(super) fn with_token(self, token: Option<Secret>) -> Self {
        Self { token, ..self }
    }

    /// The OAuth token that the brokers have accepted; `None` for a password.
    pub fn token(&self) -> Option<&Secret> {
        self.token.as_ref()
    }

    /// The admin client of this user.
    pub fn admin(&self) -> &Admin {
        &self.admin
    }

    /// The client for producers and consumers of this user.
    pub fn client(&self) -> &NetworkClient {
        self.admin.client()
    }

    /// The name that came with a password. Brokers do not tell the principal of a token.
    pub fn user(&self) -> Option<&str> {
        self.user.as_deref()
    }

    /// What the server keeps for this login, such as a producer; the first call creates it. A value that held the login would keep it
    /// open for ever.
    ///
    /// # Panics
    /// If an earlier call had another type.
    pub fn attachment<T: Any + Send + Sync>(&self, create: impl FnOnce() -> T) -> &T {
        let attachment = self.attachment.get_or_init(|| Box::new(create()));
        attachment.downcast_ref().expect("a server attaches values of one type")
    }

    /// Whether the cluster no longer confirms the credentials. Brokers keep serving open connections, so long work has to stop by itself.
    pub fn has_ended(&self) -> bool {
        self.validity.as_ref().is_some_and(|validity| validity.has_changed().is_err())
    }

    /// Waits until [`Self::has_ended`].
    #[io::boxed]
    pub async fn ended(&self) {
        match self.validity.clone() {
            Some(mut validity) => while validity.changed().await.is_ok() {},
            None => std::future::pending().await,
        }
    }
}
