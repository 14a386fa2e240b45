//! The keytab of a listener, which follows its file.

use std::sync::{Arc, Mutex};

use io::{Blocking, Clock};
use kerberos::{Accepted, Accepting, Cause, Config, Keytab, ReplayCache, Result, Service, ServiceName};

use crate::files::{self, Stamp, stamp};
use crate::options::Options;
use crate::{fresh, locked};

/// Accepts the logins of a listener.
#[derive(Debug)]
pub struct Acceptor {
    name: ServiceName,
    config: Config,
    path: String,
    keytab: Mutex<Arc<Keytab>>,
    /// Of the file when it was last read.
    stamp: tokio::sync::Mutex<Stamp>,
    replays: Arc<ReplayCache>,
    clock: Clock,
    blocking: Blocking,
}

impl Acceptor {
    /// Reads the keytab, and so blocks. Fails if it has no key of the principal.
    pub fn new(
        options: Options,
        replays: Arc<ReplayCache>,
        clock: Clock,
        blocking: Blocking,
    ) -> Result<Self> {
        let incomplete = || Cause::Configuration.error("a listener needs useKeyTab=true and a principal");
        let path = options.keytab.clone().ok_or_else(incomplete)?;
        let (stamp, keytab) = (stamp(&path), files::keytab(&path)?);
        let name = match &options.principal {
            Some(name) => {
                keytab.check(name).map_err(|error| error.about(&path))?;
                ServiceName::Exact(name.clone())
            }
            None if options.is_any_principal => ServiceName::AnyHost(options.service()?),
            None => return Err(incomplete()),
        };
        Ok(Self {
            name,
            config: options.config,
            path,
            keytab: Arc::new(keytab).into(),
            stamp: stamp.into(),
            replays,
            clock,
            blocking,
        })
    }

    /// Reads the keytab again if it has changed. Call it before the first step of each login.
    #[io::boxed]
    pub async fn refresh(&self) {
        let mut known = self.stamp.lock().await;
        let (path, old) = (self.path.clone(), *known);
        let changed =
            move || Some(stamp(&path)).filter(|new| *new != old).map(|new| (new, files::keytab(&path)));
        let Some((new, keytab)) = self.blocking.run(changed).await else { return };
        match keytab {
            Ok(keytab) => (*known, *locked(&self.keytab)) = (new, Arc::new(keytab)),
            // Without a stamp, the next login tries again, and does not warn again.
            Err(error) => {
                if known.take().is_some() {
                    tracing::warn!(%error, "the keytab cannot be read again, so its old keys stay in use");
                }
            }
        }
    }

    /// Takes the next message of a login. It does not block.
    pub fn step(&self, login: &mut Accepting, message: &[u8]) -> Result<Accepted> {
        let keytab = locked(&self.keytab).clone();
        let service =
            Service { name: &self.name, keytab: &keytab, config: &self.config, replays: &self.replays };
        login.step(message, &service, &fresh(&self.clock)?)
    }
}
