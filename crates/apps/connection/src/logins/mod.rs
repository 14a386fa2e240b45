//! Connections to a cluster as the user of an HTTP request. The cluster checks the credentials, and its ACLs and quotas apply by themselves.
//!
//! | file | content |
//! |---|---|
//! | `demand` | when a server with a login of its own asks its users for theirs |
//! | `verification` | asks the cluster whether it accepts a password or a token |
//! | `login` | the client of one user |
//! | `table` | the logins of a server, their limits, and the slowing of wrong passwords |
//! | `login_driver` | the task of a login, which verifies it again and closes it |

mod demand;
mod login;
mod login_driver;
#[cfg(test)]
mod logins_test;
mod table;
mod verification;

use std::net::IpAddr;
use std::sync::Arc;

use client::admin::Admin;
use client::{ClientConfig, NetworkClient};
use terminal::failure::Failure;
use types::SecurityProtocol;

use crate::audited::Audited;
use login_driver::LoginDriver;
use table::Table;

pub use demand::LoginDemand;
pub use login::Login;
pub use table::LoginLimits;
pub use verification::{PlainFallback, takes_password, verify_password, verify_scram, without_login};
pub use web::access::{Credentials, LoginError};

/// The logins of a server at one cluster. All logins of users end when this is dropped.
pub struct Logins(Kind);

enum Kind {
    Shared(Arc<Login>),
    OfUsers { config: Arc<ClientConfig>, plain: PlainFallback, table: Arc<Table> },
}

impl Logins {
    /// Takes the settings of an admin client. If they choose SASL, users log in, and credentials in the settings are ignored. Otherwise
    /// the result is that of [`Self::shared`].
    ///
    /// # Errors
    /// If a setting cannot be used. The failure names the setting.
    pub fn from_settings(settings: &[(String, String)], limits: LoginLimits) -> Result<Self, Failure> {
        let own = without_login(settings);
        let config =
            ClientConfig::from_settings(own.iter().map(|(key, value)| (key.as_str(), value.as_str())))
                .map_err(|error| Failure::usage("setting", error))?;
        if !verification::protocol(settings).is_some_and(SecurityProtocol::uses_sasl) {
            return Ok(Self::shared(config));
        }
        let (plain, table) = (PlainFallback::of(settings), Arc::new(Table::new(limits)));
        Ok(Self(Kind::OfUsers { config: Arc::new(config), plain, table }))
    }

    /// Nobody logs in: everybody acts with this configuration, and has its rights.
    pub fn shared(config: ClientConfig) -> Self {
        Self(Kind::Shared(Arc::new(Login::new(Admin::new(NetworkClient::new(config)), None, None))))
    }

    /// The login that everybody shares; `None` if users must log in.
    pub fn everybody(&self) -> Option<Arc<Login>> {
        match &self.0 {
            Kind::Shared(login) => Some(login.clone()),
            Kind::OfUsers { .. } => None,
        }
    }

    /// The login for credentials that came from `address`. Only new credentials wait for the cluster, and concurrent calls share one
    /// verification. If nobody has to log in, the credentials are ignored.
    ///
    /// # Errors
    /// If the cluster refuses the credentials or does not answer, or if a limit is reached.
    #[io::boxed]
    pub async fn log_in(&self, credentials: Credentials, address: IpAddr) -> Result<Arc<Login>, LoginError> {
        let (config, plain, table) = match &self.0 {
            Kind::Shared(login) => return Ok(login.clone()),
            Kind::OfUsers { config, plain, table } => (config, *plain, table),
        };
        let mut verdict = table.enter(credentials, address, &|ticket| {
            Box::pin(LoginDriver::run(Arc::downgrade(table), ticket, config.clone(), plain))
        })?;
        let verdict = verdict.wait_for(Option::is_some).await.ok().and_then(|verdict| verdict.clone());
        verdict.unwrap_or(Err(LoginError::Unavailable))
    }

    /// [`Self::log_in`], with an event for each failure and for the first use of a login.
    ///
    /// # Errors
    /// Those of [`Self::log_in`].
    #[io::boxed]
    pub async fn log_in_audited(
        &self,
        credentials: Credentials,
        address: IpAddr,
        audited: &mut Audited,
    ) -> Result<Arc<Login>, LoginError> {
        let user = match &credentials {
            Credentials::Password { user, .. } if audited.is_on() => Some(user.clone()),
            _ => None,
        };
        if let Credentials::Token(token) = &credentials {
            audited.bearer(token.reveal());
        }
        let verdict = self.log_in(credentials, address).await;
        match &verdict {
            Ok(login) if login.recorded.set(()).is_ok() => audited.login(user.as_deref(), None),
            Ok(_) => {}
            Err(error) => audited.login(user.as_deref(), Some(&error.to_string())),
        }
        audited.user(user.as_deref());
        verdict
    }
}
