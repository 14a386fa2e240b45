//! The keys `milena.bus.*` of a worker.

use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use connect_model::settings::{Problems, Settings};
use connector::clients::{check_tls_keys, pairs};
use net::tls::{ClientTls, TlsSettings};
use registry_client::RegistryClient;
use security::acl::AddressRange;
use web::client::Reach;

use crate::connections::Connections;
use crate::event::Account;
use crate::rates::Rates;
use crate::registry_finder::RegistryFinder;

/// The pause before each further attempt of an event, in milliseconds. The topic for retries has a partition for each.
pub(crate) type Delays = [i64; RETRY_STEPS];
pub(crate) const RETRY_STEPS: usize = 5;
pub(crate) const ALLOWED: &str = "milena.bus.allowed.addresses";
const DELAYS: &str = "milena.bus.retry.delays.ms";
const PREFIX: &str = "milena.bus.";

/// What the operator decides for all buses of a worker.
pub struct BusSettings {
    pub(crate) reach: Reach,
    pub(crate) connections: Arc<Connections>,
    pub(crate) rates: Rates,
    pub(crate) delays_ms: Delays,
    pub(crate) rights_interval: Duration,
    pub(crate) account: Account,
    pub(crate) registry: Option<RegistryClient>,
    /// For a worker whose settings name no registry.
    pub(crate) finder: Option<Arc<RegistryFinder>>,
    tls_settings: TlsSettings,
    /// Reading the system's certificates would slow down the start of every worker.
    tls: OnceLock<Result<ClientTls, String>>,
}

impl BusSettings {
    /// Reads the settings, once in a process. If the worker `is_local`, so that it listens only on loopback and has no logins, webhooks
    /// may be on loopback by default.
    ///
    /// # Errors
    /// The first key with a value that cannot be used.
    pub fn read(settings: &Settings, is_local: bool) -> Result<Self, Problems> {
        let (own, default) = (settings.family(PREFIX), if is_local { "127.0.0.0/8,::1" } else { "" });
        let listed = settings.text(ALLOWED).unwrap_or(default).split(',').map(str::trim);
        let ranges = listed.filter(|text| !text.is_empty()).map(range).collect::<Result<Vec<_>, _>>()?;
        let delays_ms = Delays::try_from(settings.get::<Vec<i64>>(DELAYS)?)
            .ok()
            .filter(|delays| delays.is_sorted() && delays.iter().all(|it| (1..=86_400_000).contains(it)))
            .ok_or_else(|| Problems::of(DELAYS, "needs five ascending numbers from 1 to 86400000"))?;
        check_tls_keys(&settings.family(""), PREFIX)?;
        let of_tls = |reason: String| Problems::of("milena.bus.ssl.*", reason);
        let read = Self {
            reach: Reach::Public(ranges.leak()),
            connections: Connections::of_process(),
            rates: Rates::default(),
            delays_ms,
            rights_interval: Duration::from_millis(settings.get("milena.bus.rights.interval.ms")?),
            account: Account {
                id: settings.filled("milena.bus.aws.account")?,
                region: settings.filled("milena.bus.aws.region")?,
            },
            registry: registry(&Vec::from_iter(pairs(&own).filter(|(key, _)| key.starts_with("schema."))))?,
            finder: None,
            tls_settings: TlsSettings::read(|key| own.get(key).cloned())
                .map_err(|it| of_tls(it.to_string()))?,
            tls: OnceLock::new(),
        };
        if own.keys().any(|key| key.starts_with("ssl.")) {
            read.tls().map_err(of_tls)?;
        }
        Ok(read)
    }

    /// The same settings, with the registry of the cluster unless they name one.
    #[must_use]
    pub fn finding_registry(self, finder: Arc<RegistryFinder>) -> Self {
        Self { finder: Some(finder), ..self }
    }

    /// The first call reads files.
    pub(crate) fn tls(&self) -> Result<ClientTls, String> {
        let read = || ClientTls::new(self.tls_settings.clone(), io::Clock::System);
        self.tls.get_or_init(|| read().map_err(|error| error.to_string())).clone()
    }
}

fn range(text: &str) -> Result<AddressRange, Problems> {
    let bits = text.parse().map_or("", |single: IpAddr| if single.is_ipv4() { "/32" } else { "/128" });
    AddressRange::parse(&format!("{text}{bits}")).ok_or_else(|| {
        Problems::of(ALLOWED, format!("{text} is no address, and no range such as 10.1.0.0/16"))
    })
}

fn registry(keys: &[(&str, &str)]) -> Result<Option<RegistryClient>, Problems> {
    if let Some((key, _)) = keys.iter().find(|(key, _)| !registry_client::Settings::knows(key)) {
        return Err(Problems::of(key, "this key is not supported").prefixed(PREFIX));
    }
    let read = || RegistryClient::with_settings(registry_client::Settings::read(keys)?);
    (!keys.is_empty()).then(read).transpose().map_err(|it| Problems::of("milena.bus.schema.registry.*", it))
}
