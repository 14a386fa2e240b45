//! Which login goes to a registry. HTTP shows a password to the server, which SCRAM never does.
//!
//! *Invariant:* no login goes to an address that nobody has named, or announced with the right to do so.
//! *Invariant:* the login of the cluster goes unasked only there or to the host of a bootstrap server, and never crosses a network in clear text.
//! *Invariant:* if a file or its context names a registry, the logins in the file go to no other registry.

use connection::librdkafka;
use connection::services::ListedService;
use record_formats::registry::failure;
use registry_client::{RegistryClient, Settings};
use terminal::failure::Failure;

use crate::connect;

pub(super) const DEFAULT_PORT: u16 = 8081;
/// Stands among the settings if the URL is from the cluster. Its value says whether logins may go there.
const ANNOUNCED: &str = "milena.announced";

type Pair = (String, String);

/// [`Registry::of`] or [`Registry::for_users`].
pub type ReadLogin = fn(&[(&str, &str)], &[String]) -> Result<Registry, Failure>;

/// The registry of a command.
pub struct Registry {
    /// How to reach it.
    pub settings: Settings,
    /// False if the address is only the default.
    pub is_named: bool,
    /// Whether the login is that at the cluster.
    pub has_cluster_login: bool,
    /// Whether the service is Milena's, and checks the rights of its users.
    pub(crate) checks_rights: bool,
}

impl Registry {
    /// The registry in the settings of a client of the brokers `servers`.
    ///
    /// # Errors
    /// If a setting cannot be used.
    pub fn of(given: &[(&str, &str)], servers: &[String]) -> Result<Self, Failure> {
        let is_named = value(given, Settings::URL).is_some();
        let mut settings = read(&without_logins(given), servers)?;
        let gets_logins = gets_logins(given, &settings);
        if gets_logins {
            settings = read(given, servers)?;
        }
        let may_inherit = gets_logins && takes_cluster_login(given, &settings, servers);
        let has_own_login = settings.login.is_some() && !asks_to_inherit(given);
        if may_inherit && settings.login.is_none() {
            settings.login = settings.login_of_cluster(given).ok();
        }
        Ok(Self {
            has_cluster_login: settings.login.is_some() && !has_own_login,
            settings,
            is_named,
            checks_rights: is_trusted(given),
        })
    }

    /// [`Self::of`] for a program whose users have their own passwords. The result has no login: `has_cluster_login` tells whether
    /// the passwords of the users may go to the registry.
    ///
    /// # Errors
    /// If a setting cannot be used.
    pub fn for_users(given: &[(&str, &str)], servers: &[String]) -> Result<Self, Failure> {
        let (mut settings, is_named) =
            (read(&without_logins(given), servers)?, value(given, Settings::URL).is_some());
        let has_own_login = settings.login.take().is_some()
            || given.iter().any(|(key, _)| is_login(key) && key.contains(".auth."));
        let has_cluster_login = gets_logins(given, &settings)
            && (asks_to_inherit(given) || !has_own_login)
            && takes_cluster_login(given, &settings, servers);
        Ok(Self { settings, is_named, has_cluster_login, checks_rights: is_trusted(given) })
    }

    /// A client with these settings.
    ///
    /// # Errors
    /// If the certificates or the proxy cannot be used.
    pub fn client(&self) -> Result<RegistryClient, Failure> {
        RegistryClient::with_settings(self.settings.clone()).map_err(failure)
    }
}

/// All settings, of which later ones win. The logins of the file are left out if they are meant for another registry.
pub(crate) fn merged(
    mut of_file: Vec<Pair>,
    of_context: Option<Pair>,
    later: Vec<Pair>,
) -> Result<Vec<Pair>, Failure> {
    let urls = |settings: &[Pair]| {
        let (key, urls) = settings.iter().rfind(|(key, _)| key == Settings::URL)?;
        Some(Settings::read(&[(key, urls)]).map(|it| it.urls()).unwrap_or_default())
    };
    let meant = urls(&of_file).or(urls(of_context.as_slice()));
    let later = Vec::from_iter(of_context.into_iter().chain(later));
    if meant.zip(urls(&later)).is_some_and(|(meant, used)| used.iter().any(|url| !meant.contains(url))) {
        of_file.retain(|(key, _)| !is_login(key));
    }
    librdkafka::renamed([of_file, later].concat()).map_err(|error| Failure::usage("setting", error))
}

/// The settings that lead to these nodes of one service.
pub fn announced(nodes: &[ListedService]) -> [Pair; 2] {
    let urls = Vec::from_iter(nodes.iter().map(|node| &*node.url)).join(",");
    [
        (Settings::URL.to_owned(), urls),
        (ANNOUNCED.to_owned(), nodes.iter().all(|node| node.takes_logins).to_string()),
    ]
}

fn is_trusted(given: &[(&str, &str)]) -> bool {
    value(given, ANNOUNCED) == Some("true")
}

fn gets_logins(given: &[(&str, &str)], settings: &Settings) -> bool {
    match value(given, ANNOUNCED) {
        Some(_) => is_trusted(given) && settings.is_confidential(),
        None => value(given, Settings::URL).is_some(),
    }
}

/// Adds the defaults that follow from the cluster: the address, and the trust store.
fn read(given: &[(&str, &str)], servers: &[String]) -> Result<Settings, Failure> {
    let hosts = hosts(servers);
    let default = Vec::from_iter(hosts.iter().map(|host| format!("http://{host}:{DEFAULT_PORT}"))).join(",");
    // A registry on a broker's machine probably has a certificate from the same authority. Any other probably has not.
    let is_near = |urls: &str| hosts.iter().any(|host| urls.contains(&format!("https://{host}:")));
    let shares_authority = (value(given, Settings::URL).is_some_and(is_near)
        || value(given, ANNOUNCED).is_some())
        && !given.iter().any(|(key, _)| key.starts_with("schema.registry.ssl."));
    let trust = given.iter().filter(|(key, _)| shares_authority && key.starts_with("ssl.truststore."));
    let trust =
        Vec::from_iter(trust.map(|(key, value)| (format!("schema.registry.{key}"), (*value).to_owned())));
    let all = [(Settings::URL, default.as_str())]
        .into_iter()
        .chain(connect::borrowed(&trust))
        .chain(given.iter().copied());
    Settings::read(&Vec::from_iter(all)).map_err(failure)
}

fn takes_cluster_login(given: &[(&str, &str)], settings: &Settings, servers: &[String]) -> bool {
    value(given, "security.protocol").is_some_and(|name| name.to_ascii_uppercase().contains("SASL"))
        && settings.is_confidential()
        && (asks_to_inherit(given) || is_trusted(given) || settings.is_on(&hosts(servers)))
}

fn asks_to_inherit(given: &[(&str, &str)]) -> bool {
    let source = given.iter().rfind(|(key, _)| is_login(key) && key.ends_with(".auth.credentials.source"));
    source.is_some_and(|(_, name)| name.trim().to_ascii_uppercase().ends_with("_INHERIT"))
}

fn is_login(key: &str) -> bool {
    let key = key.trim_start_matches("schema.registry.");
    ["basic.auth.", "bearer.auth.", "sasl."].iter().any(|prefix| key.starts_with(prefix))
}

fn without_logins<'a>(given: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    given.iter().copied().filter(|(key, _)| !is_login(key)).collect()
}

fn hosts(servers: &[String]) -> Vec<&str> {
    servers.iter().filter_map(|server| Some(server.rsplit_once(':')?.0)).collect()
}

fn value<'a>(given: &[(&str, &'a str)], key: &str) -> Option<&'a str> {
    given.iter().rfind(|(known, _)| *known == key).map(|(_, value)| *value)
}

/// Only settings are read here: nothing connects.
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_goes_only_where_it_is_meant_to_go() {
        let password = std::process::id();
        let jaas = format!(
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"{password}\";"
        );
        let user_info = format!("b:{password}");
        for (server, url, inherits_unasked, inherits_if_asked) in [
            ("127.0.0.1:9092", None, false, false),
            ("[::1]:9092", Some("localhost:8081"), true, true),
            ("kafka.invalid:9092", None, false, false),
            ("kafka.invalid:9092", Some("localhost:8081"), false, true),
            ("kafka.invalid:9092", Some("http://kafka.invalid:8081"), false, false),
            ("kafka.invalid:9092", Some("https://kafka.invalid"), true, true),
            ("kafka.invalid:9092", Some("https://kafka.invalid,https://a.invalid"), false, true),
        ] {
            let servers = [server.to_owned()];
            let mut given = vec![("security.protocol", "SASL_SSL"), ("sasl.jaas.config", jaas.as_str())];
            given.extend(url.map(|url| (Settings::URL, url)));
            let sent = |given: &[(&str, &str)]| {
                Registry::of(given, &servers)
                    .map_or((false, false), |it| (it.settings.login.is_some(), it.has_cluster_login))
            };
            let asking = [&given[..], &[("basic.auth.credentials.source", "SASL_INHERIT")]].concat();
            for (given, inherits) in [(&given, inherits_unasked), (&asking, inherits_if_asked)] {
                assert_eq!(sent(given), (inherits, inherits), "{server} {url:?}");
                assert_eq!(Registry::for_users(given, &servers).unwrap().has_cluster_login, inherits);
            }
            given.push(("basic.auth.user.info", &user_info));
            assert_eq!(sent(&given), (url.is_some(), false));
            assert!(
                Registry::for_users(&given, &servers)
                    .is_ok_and(|it| it.settings.login.is_none() && !it.has_cluster_login)
            );
        }
    }

    #[test]
    fn an_announced_address_gets_a_password_only_if_it_is_trusted_and_confidential() {
        let jaas = format!(
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"a\" password=\"{}\";",
            std::process::id()
        );
        for (url, takes_logins, is_sent) in [
            ("https://a.invalid:1", true, true),
            ("http://127.0.0.1:1", true, true),
            ("http://a.invalid:1", true, false),
            ("https://kafka.invalid:1", false, false),
        ] {
            let found = announced(&[ListedService { url: url.into(), takes_logins, ..Default::default() }]);
            let mut given = vec![("security.protocol", "SASL_SSL"), ("sasl.jaas.config", &jaas)];
            given.extend(connect::borrowed(&found));
            let servers = ["kafka.invalid:9092".to_owned()];
            assert_eq!(Registry::for_users(&given, &servers).unwrap().has_cluster_login, is_sent, "{url}");
            assert_eq!(Registry::of(&given, &servers).unwrap().settings.login.is_some(), is_sent, "{url}");
            given.push(("basic.auth.user.info", "b:own"));
            assert_eq!(Registry::of(&given, &servers).unwrap().settings.login.is_some(), is_sent, "{url}");
        }
    }

    #[test]
    fn the_login_of_a_file_does_not_follow_another_url() {
        let url = |urls: &str| (!urls.is_empty()).then(|| (Settings::URL.to_owned(), urls.to_owned()));
        let login = ("schema.registry.bearer.auth.token".to_owned(), std::process::id().to_string());
        for (of_file, of_context, later, is_kept) in [
            ("a.invalid", "", "b.invalid", false),
            ("", "a.invalid", "b.invalid", false),
            ("a.invalid", "b.invalid", "", false),
            ("https://a.invalid", "", "http://a.invalid", false),
            ("a.invalid,b.invalid", "", "http://b.invalid/", true),
            ("", "a.invalid", "", true),
            ("", "", "b.invalid", true),
        ] {
            let file = url(of_file).into_iter().chain([login.clone()]).collect();
            let all = merged(file, url(of_context), Vec::from_iter(url(later))).unwrap();
            assert_eq!(all.contains(&login), is_kept, "{of_file} {of_context} {later}");
        }
    }
}
