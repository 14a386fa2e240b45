//! GSSAPI from Kafka's settings: the Kerberos logins that a listener accepts, and those that a client makes.

use std::fmt::Display;
use std::net::IpAddr;
use std::sync::Arc;

use io::{Blocking, Clock};
pub use kerberos::ReplayCache;
use kerberos::{Accepted, Accepting, Renewal};
use kerberos_login::{Acceptor, Environment, Initiator, Options};
use security::Secret;
use security::jaas::JaasConfig;
use security::mapping::KerberosMapping;
use security::sasl::{Authenticated, GssapiServer, SaslError, Step};

use crate::client::{Connector, SaslLogin};

/// What a listener or a client is configured with.
pub struct KerberosSettings<'a> {
    /// The value of a key `sasl.kerberos.*`.
    pub get: &'a dyn Fn(&'static str) -> Option<String>,
    /// A `Krb5LoginModule`.
    pub jaas: &'a JaasConfig,
    /// Decides whether tickets are valid.
    pub clock: Clock,
    /// Reads keytabs and ticket caches again.
    pub blocking: Blocking,
}

impl KerberosSettings<'_> {
    /// The login of a client, which reaches KDCs by `connector`. Reads files on the calling thread, and asks no KDC.
    ///
    /// # Errors
    /// Names the setting or the file that cannot be used.
    pub fn login(self, connector: Connector) -> Result<SaslLogin, String> {
        let default = Renewal::default();
        let renewal = Renewal {
            window_factor: self
                .number("sasl.kerberos.ticket.renew.window.factor")?
                .unwrap_or(default.window_factor),
            jitter: self.number("sasl.kerberos.ticket.renew.jitter")?.unwrap_or(default.jitter),
            pause_min_ms: self
                .number("sasl.kerberos.min.time.before.relogin")?
                .map_or(default.pause_min_ms, |ms| ms as i64),
        };
        let initiator =
            Initiator::new(self.options()?, renewal, Arc::new(connector), self.clock, self.blocking);
        Ok(SaslLogin::Gssapi(Arc::new(initiator.map_err(|error| error.to_string())?)))
    }

    /// The side of a listener. All listeners of a node share `replays`. Reads files on the calling thread.
    ///
    /// # Errors
    /// Names the setting or the file that cannot be used.
    pub fn listener(self, replays: Arc<ReplayCache>) -> Result<KerberosListener, String> {
        let options = self.options()?;
        let rules = (self.get)("sasl.kerberos.principal.to.local.rules");
        let rules = rules.as_deref().unwrap_or("DEFAULT").split(',').map(str::trim);
        let rules: Vec<&str> = rules.filter(|rule| !rule.is_empty()).collect();
        let mapping = KerberosMapping::new(&rules, options.default_realm().unwrap_or_default());
        let mapping = mapping.map_err(|error| error.to_string())?;
        let acceptor = Acceptor::new(options, replays, self.clock, self.blocking);
        Ok(KerberosListener { acceptor: acceptor.map_err(|error| error.to_string())?, mapping })
    }

    fn options(&self) -> Result<Options, String> {
        let service = (self.get)("sasl.kerberos.service.name");
        let service = service.as_deref().map(str::trim).filter(|name| !name.is_empty());
        Options::load(&|name| self.jaas.option(name).map(Secret::reveal), service, &Environment::of_process())
            .map_err(|error| error.to_string())
    }

    fn number(&self, key: &'static str) -> Result<Option<f64>, String> {
        let Some(text) = (self.get)(key) else { return Ok(None) };
        // Java also reads 0.8f.
        let number = text.trim().trim_end_matches(['f', 'F', 'd', 'D']).parse::<f64>().ok();
        number.filter(|it| it.is_finite()).map(Some).ok_or_else(|| format!("{key}={text} is not a number"))
    }
}

/// The keys of a listener, and its rules for the names of users.
#[derive(Debug)]
pub struct KerberosListener {
    acceptor: Acceptor,
    mapping: KerberosMapping,
}

impl KerberosListener {
    /// Begins a login, with the keys that the keytab has now.
    pub async fn begin(self: Arc<Self>, peer: Option<IpAddr>) -> Box<dyn GssapiServer> {
        self.acceptor.refresh().await;
        Box::new(Login { listener: self, accepting: Accepting::new(peer), client: None })
    }
}

#[derive(Debug)]
struct Login {
    listener: Arc<KerberosListener>,
    accepting: Accepting,
    client: Option<String>,
}

impl GssapiServer for Login {
    fn step(&mut self, message: &[u8]) -> Result<Step, SaslError> {
        let accepted = self.listener.acceptor.step(&mut self.accepting, message);
        match accepted.map_err(|error| refusal(&error, error.is_transient()))? {
            Accepted::Challenge(bytes) => Ok(Step::Challenge(bytes)),
            Accepted::Client(name) => {
                let name = self.client.insert(name.full());
                let principal =
                    self.listener.mapping.principal(name).map_err(|error| refusal(&error, false))?;
                // As in Kafka, a session may outlast its ticket.
                Ok(Step::Done(Vec::new(), Authenticated::new(principal, None)))
            }
        }
    }

    fn client(&self) -> Option<&str> {
        self.client.as_deref()
    }
}

fn refusal(error: &dyn Display, is_transient: bool) -> SaslError {
    SaslError::Kerberos { reason: error.to_string(), is_transient }
}
