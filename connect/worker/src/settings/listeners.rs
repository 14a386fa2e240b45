//! Where the REST API listens, and whether its users log in.

use std::io::{Error, ErrorKind};
use std::net::{SocketAddr, TcpListener};

use connect_model::settings::{Config, Problems, Settings, below};
use connection::logins::{LoginDemand, LoginLimits, Logins};
use connector::clients::check_tls_keys;
use terminal::failure::Failure;

pub(crate) struct Listeners {
    pub(crate) all: Vec<Listener>,
    /// `None`: everybody may do everything.
    pub(crate) logins: Option<Logins>,
    /// Whether the user has turned authentication off.
    pub(crate) trusts_everybody: bool,
    /// `SCHEME://HOST:PORT`, under which users know this worker.
    pub(crate) advertised: String,
    /// Whether other machines can connect.
    pub(crate) is_exposed: bool,
}

pub(crate) struct Listener {
    url: Url,
    pub(crate) scope: Scope,
    pub(crate) http: web_api::Settings,
}

/// The routes that a listener serves.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    All,
    WithoutAdmin,
    OnlyAdmin,
}

struct Url {
    scheme: &'static str,
    /// Empty for every interface.
    host: String,
    port: u16,
    /// They decide whether users log in, so the name is not looked up again.
    addresses: Vec<SocketAddr>,
    /// For the port 0, which is taken at once, because the worker's id has the port.
    socket: Option<TcpListener>,
}

/// Before Kafka 3.0, two keys could stand for `listeners`. A port alone meant every interface, which needs logins here.
pub(super) fn refuse_former_keys(settings: &Settings) -> Result<(), Problems> {
    let keys = ["rest.host.name", "rest.port"];
    let [host, port] = keys.map(|key| settings.text(key).filter(|text| !text.is_empty()));
    let url = format!("http://{}:{}", host.unwrap_or("127.0.0.1"), port.unwrap_or("8083"));
    let written = keys.into_iter().filter(|key| settings.text(key).is_some());
    Problems(
        written.flat_map(|key| Problems::former(key, vec![("listeners".into(), url.clone())]).0).collect(),
    )
    .or(())
}

/// The setting that gives the clients of tasks credentials, if the worker's own client has none.
fn credentials_of_tasks(all: &Config, client: &Config) -> Option<&'static str> {
    let has_credentials = |family: &str| {
        let own = below(all, family.trim_end_matches('*'));
        LoginDemand::has_credentials(&Vec::from_iter(client.clone().into_iter().chain(own)))
    };
    let family = ["producer.*", "consumer.*", "admin.*"].into_iter().find(|family| has_credentials(family));
    family.filter(|_| !LoginDemand::has_credentials(&Vec::from_iter(client.clone())))
}

impl Listeners {
    /// `all` has every setting of the worker, and `client` those of its own client.
    pub(super) fn read(settings: &Settings, all: &Config, client: &Config) -> Result<Self, Problems> {
        let scope = if settings.text("admin.listeners").is_some() { Scope::WithoutAdmin } else { Scope::All };
        let mut urls = Vec::new();
        for (key, scope) in [("listeners", scope), ("admin.listeners", Scope::OnlyAdmin)] {
            for text in settings.optional::<Vec<String>>(key)?.unwrap_or_default() {
                urls.push((
                    key,
                    scope,
                    Url::parse(&text).map_err(|reason| Problems::of(key, format!("{text}: {reason}")))?,
                ));
            }
        }
        let exposed =
            urls.iter().find(|(.., url)| url.addresses.iter().any(|address| !address.ip().is_loopback()));
        let is_exposed = exposed.is_some();
        let demand = LoginDemand {
            when: settings.text(LoginDemand::KEY),
            exposing_key: exposed.map(|(key, ..)| *key),
            // Extensions are how Java's workers get logins, so a file with one must not give an open worker.
            securing_key: Some("rest.extension.classes")
                .filter(|key| all.get(*key).is_some_and(|list| !list.trim().is_empty()))
                .or_else(|| credentials_of_tasks(all, client)),
        };
        let named = [("client.id".to_owned(), "milena-connect".to_owned())].into_iter().chain(client.clone());
        let logins = (demand.logins(&Vec::from_iter(named), LoginLimits::default()))
            .map_err(|(key, reason)| Problems::of(key, reason))?;

        let scheme = settings.text("rest.advertised.listener");
        let first = urls
            .iter()
            .find(|(key, _, url)| *key == "listeners" && scheme.is_none_or(|scheme| scheme == url.scheme));
        let (.., first) = first.ok_or_else(|| {
            Problems::of("listeners", format!("needs a URL with {}", scheme.unwrap_or("http")))
        })?;
        let host: String = match settings.optional("rest.advertised.host.name")? {
            Some(host) => host,
            None if first.addresses.iter().any(|it| it.ip().is_unspecified()) => io::host_name(),
            None => first.host.clone(),
        };
        let advertised = format!(
            "{}://{host}:{}",
            first.scheme,
            settings.optional("rest.advertised.port")?.unwrap_or(first.port)
        );

        let listener = |(key, scope, url): (&str, Scope, Url)| {
            check_tls_keys(all, &format!("{key}.https."))?;
            let own = settings.family(&format!("{key}.https."));
            let of_tls = if own.is_empty() { all } else { &own };
            let tls = (url.scheme == "https")
                .then(|| web_api::read_tls(&|key| of_tls.get(key).cloned()))
                .transpose();
            let (has_logins, host_names) = (logins.is_some(), vec![host.clone(), url.host.clone()]);
            let http = tls.and_then(|tls| {
                web_api::Settings { tls, has_logins, host_names, ..Default::default() }
                    .read(&|key| all.get(key).cloned())
            });
            http.map(|http| Listener { url, scope, http }).map_err(|reason| Problems::of(key, reason))
        };
        Ok(Self {
            all: urls.into_iter().map(listener).collect::<Result<_, _>>()?,
            logins,
            trusts_everybody: settings.text(LoginDemand::KEY) == Some("never"),
            advertised,
            is_exposed,
        })
    }

    /// `HOST:PORT`.
    pub(crate) fn worker_id(&self) -> &str {
        self.advertised.split_once("://").map_or("", |(_, id)| id)
    }
}

impl Url {
    fn parse(text: &str) -> Result<Self, String> {
        let (scheme, address) = text.split_once("://").unwrap_or(("http", text));
        let scheme = ["http", "https"].into_iter().find(|known| known.eq_ignore_ascii_case(scheme));
        let (host, port) = address.trim_end_matches('/').rsplit_once(':').unwrap_or(("127.0.0.1", address));
        let (Some(scheme), Ok(port)) = (scheme, port.parse::<u16>()) else {
            return Err("expected PORT, HOST:PORT, http://HOST:PORT or https://HOST:PORT".into());
        };
        let look_up = || {
            let addresses = web_api::look_up(host, port)?;
            let socket = (port == 0).then(|| TcpListener::bind(&addresses[..])).transpose()?;
            let port = socket.as_ref().map_or(Ok(port), |socket| socket.local_addr().map(|it| it.port()))?;
            Ok(Self { scheme, host: host.to_owned(), port, addresses, socket })
        };
        look_up().map_err(|error: Error| error.to_string())
    }
}

impl Listener {
    /// Listens at each address of the host that belongs to this machine.
    pub(crate) fn bind(&self) -> Result<Vec<TcpListener>, Failure> {
        let Url { host, port, addresses, socket, .. } = &self.url;
        socket
            .as_ref()
            .map_or_else(|| web_api::bind_each(addresses, *port), |taken| Ok(vec![taken.try_clone()?]))
            .map_err(|error| {
                let code = if error.kind() == ErrorKind::AddrInUse { "port-taken" } else { "listen-address" };
                let help = "name another address with --listener, or in a node with milena.connect.listener";
                Failure::runtime(
                    code,
                    format!("the worker cannot listen at {host}:{port}: {error}\n  help: {help}"),
                )
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listener_uses_the_addresses_of_the_first_look_up() {
        let bind = |address: SocketAddr| {
            let url = Url {
                scheme: "http",
                host: "no\0name".into(),
                port: address.port(),
                addresses: [address].into(),
                socket: None,
            };
            Listener { url, scope: Scope::All, http: Default::default() }.bind()
        };
        let sockets = bind(([127, 0, 0, 1], 0).into()).unwrap();
        assert!(bind(sockets[0].local_addr().unwrap()).is_err(), "the port is taken");
    }
}
