//! The task of a login. It verifies the credentials, verifies them again regularly, and closes the login when nobody uses it.

use std::sync::{Arc, Weak};
use std::time::Duration;

use client::ClientConfig;
use client::admin::{Admin, FencedBrokers};
use terminal::failure::Failure;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until};
use web::access::{Credentials, LoginError};

use super::login::Login;
use super::table::{Table, Ticket};
use super::verification::{PlainFallback, verify, verify_password};

/// How long a failed verification is remembered. A client that repeats an old password thus stays below the throttle's five attempts a minute, and
/// does not lock out the clients that have the new one.
const FAILURE_TIME: Duration = Duration::from_secs(15);

/// How long an attempt without an answer is remembered and counts against the limits, so that logins work soon after an outage.
const OUTAGE_TIME: Duration = Duration::from_secs(1);

/// A login ends when this many verifications in a row have no answer.
const UNANSWERED_MAX: u32 = 5;
/// How soon a login notices that the brokers have closed its connections.
const LOOK_TIME: Duration = Duration::from_secs(1);

pub(super) struct LoginDriver {
    table: Weak<Table>,
    ticket: Ticket,
}

impl LoginDriver {
    pub(super) async fn run(
        table: Weak<Table>,
        ticket: Ticket,
        config: Arc<ClientConfig>,
        plain: PlainFallback,
    ) {
        let driver = Self { table, ticket };
        // The login ends with the sender.
        let (validity, watched) = watch::channel(());
        let ended = match driver.log_in(&config, plain, watched).await {
            Ok(admin) => driver.keep(&admin).await,
            Err(error) => Some(error),
        };
        let Some(error) = ended else { return };
        driver.ticket.verdict.send_replace(Some(Err(error.clone())));
        drop(validity);
        if error == LoginError::Refused {
            tracing::info!(peer = %driver.ticket.address, "authentication at a service failed");
        }
        match error {
            LoginError::Full => {}
            // If another password for an open login were forgiven, passwords could be compared with the right one at any rate.
            LoginError::Unavailable if !driver.has_rival() => {
                sleep(OUTAGE_TIME).await;
                if let Some(table) = driver.table.upgrade() {
                    table.throttle.forgive(driver.ticket.attempt);
                }
            }
            _ => sleep(FAILURE_TIME).await,
        }
    }

    /// Whether the same user is logged in with another password.
    fn has_rival(&self) -> bool {
        self.table
            .upgrade()
            .zip(self.ticket.credentials.user())
            .is_some_and(|(table, user)| table.has_login(user))
    }

    /// Returns the client of the login.
    async fn log_in(
        &self,
        config: &ClientConfig,
        plain: PlainFallback,
        validity: watch::Receiver<()>,
    ) -> Result<Admin, LoginError> {
        let credentials = &self.ticket.credentials;
        let verified = verdict(match credentials {
            Credentials::Password { user, password } => verify_password(config, user, password, plain).await,
            Credentials::Token(token) => verify(config.clone().with_token(token.clone())).await,
        });
        let table = self.table.upgrade().ok_or(LoginError::Unavailable)?;
        let admin = verified?;
        table.throttle.forgive(self.ticket.attempt);
        let user = credentials.user().map(str::to_owned);
        let token = if let Credentials::Token(token) = credentials { Some(token.clone()) } else { None };
        table.accept(&self.ticket, Login::new(admin.clone(), user, Some(validity)).with_token(token))?;
        Ok(admin)
    }

    /// Returns why the login is no longer valid; `None` if it is no longer used.
    async fn keep(&self, admin: &Admin) -> Option<LoginError> {
        let interval = self.table.upgrade()?.limits.verification_interval;
        let (mut unanswered, mut is_connected) = (0, true);
        loop {
            let due = Instant::now() + interval;
            loop {
                let idle_end = self.table.upgrade()?.expire(&self.ticket)?;
                sleep_until(idle_end.min(due).min(Instant::now() + LOOK_TIME)).await;
                // Brokers close the connections of a revoked password, so a login must not outlive them without a verification.
                let was_connected = std::mem::replace(&mut is_connected, admin.client().is_connected());
                if Instant::now() >= due || was_connected && !is_connected {
                    break;
                }
            }
            self.table.upgrade()?.expire(&self.ticket)?;
            // Brokers check credentials only on new connections.
            match verdict(verify(admin.client().config().clone()).await) {
                Ok(_) if admin.client().is_connected() => (unanswered, is_connected) = (0, true),
                Ok(_) => {
                    drop(admin.describe_cluster(FencedBrokers::Excluded).await);
                    (unanswered, is_connected) = (0, true);
                }
                Err(LoginError::Unavailable) if unanswered + 1 < UNANSWERED_MAX => unanswered += 1,
                Err(error) => return Some(error),
            }
        }
    }
}

impl Drop for LoginDriver {
    fn drop(&mut self) {
        // Also after a panic: the next request begins a new login.
        if let Some(table) = self.table.upgrade() {
            table.remove(&self.ticket);
        }
    }
}

fn verdict(verified: Result<Option<Admin>, Failure>) -> Result<Admin, LoginError> {
    let answer = verified.map_err(|error| {
        tracing::warn!(%error, "credentials at a service cannot be verified");
        LoginError::Unavailable
    });
    answer?.ok_or(LoginError::Refused)
}
