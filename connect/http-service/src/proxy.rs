//! The proxy in the settings of a connector.

use connect_model::settings::{Problems, Settings};
use web::access::Credentials;
use web::client::ProxySettings;

/// The names that a connector has for the settings of its proxy.
#[derive(Clone, Copy)]
#[allow(missing_docs, reason = "the names say it")]
pub struct ProxyKeys {
    /// A host, or a URL if there is no `port`.
    pub address: &'static str,
    pub port: Option<&'static str>,
    pub user: &'static str,
    pub password: &'static str,
}

impl ProxyKeys {
    /// `None` if the settings name no proxy.
    ///
    /// # Errors
    /// The address or the login cannot be used.
    pub fn read(self, settings: &Settings) -> Result<Option<ProxySettings>, Problems> {
        let Some(mut address) = settings.optional::<String>(self.address)? else { return Ok(None) };
        if let Some(key) = self.port {
            match settings.get::<u16>(key)? {
                0 => return Err(Problems::of(key, format!("needs a value with {}", self.address))),
                port => address += &format!(":{port}"),
            }
        }
        let login = match settings.optional(self.user)? {
            Some(user) => Some(Credentials::Password { user, password: settings.get(self.password)? }),
            None => None,
        };
        ProxySettings::named(&address, login).map(Some).map_err(|reason| Problems::of(self.address, reason))
    }
}
