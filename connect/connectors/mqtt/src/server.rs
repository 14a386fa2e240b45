//! Where the server is, and how a task logs in.

use std::time::Duration;

use connect_model::settings::{Config, FromSetting, Problems, Settings};
use connector::{Directories, TaskContext};
use mqttbytes::QoS;
use mqttbytes::v4::{Connect, Login};
use net::tls::{ClientTls, TlsError, TlsSettings};
use url::Url;

use crate::names::is_string;

const URI: &str = "mqtt.server.uri";

/// It has no `Debug`, because `greeting` has the password.
pub(crate) struct Server {
    /// `HOST:PORT`; not empty.
    pub(crate) addresses: Vec<String>,
    pub(crate) tls: Option<ClientTls>,
    pub(crate) greeting: Connect,
    pub(crate) timeout: Duration,
    pub(crate) payload_bytes_max: usize,
}

struct Uri {
    address: String,
    has_tls: bool,
}

impl Server {
    /// The call blocks while it reads certificates.
    pub(crate) fn read(settings: &Settings, directories: &Directories) -> Result<Self, Problems> {
        let uris: Vec<Uri> = settings.get(URI)?;
        let has_stores = settings
            .family("mqtt.ssl.")
            .iter()
            .any(|(key, value)| key.ends_with(".path") && !value.is_empty());
        let has_tls = has_stores || uris.iter().any(|uri| uri.has_tls);
        if uris.iter().any(|uri| uri.has_tls != has_tls) {
            return Err(Problems::of(
                URI,
                "needs ssl:// in all addresses if one has it, or if there are stores for TLS",
            ));
        }
        let string = |key| match settings.text(key).unwrap_or_default() {
            text if text.is_empty() || is_string(text) => Ok(text.to_owned()),
            _ => Err(Problems::of(key, "must have at most 65535 bytes, and no control characters")),
        };
        let login = Login::new(string("mqtt.username")?, string("mqtt.password")?);
        if login.username.is_empty() && !login.password.is_empty() {
            return Err(Problems::of("mqtt.password", "needs mqtt.username"));
        }
        Ok(Self {
            addresses: uris.into_iter().map(|uri| uri.address).collect(),
            tls: has_tls.then(|| tls(settings, directories)).transpose()?,
            greeting: Connect {
                keep_alive: settings.get("mqtt.keepalive.interval.seconds")?,
                clean_session: settings.get("mqtt.clean.session.enabled")?,
                login: Some(login),
                ..Connect::new(string("mqtt.client.id")?)
            },
            timeout: Duration::from_secs(settings.get("mqtt.connect.timeout.seconds")?),
            payload_bytes_max: settings.get("mqtt.message.max.bytes")?,
        })
    }

    /// Sets the client id of a task, which is the same on all workers.
    pub(crate) fn for_task(mut self, task: &TaskContext<'_>) -> Self {
        let (id, [config_topic, ..]) = (&mut self.greeting.client_id, &task.connector.worker_topics);
        if id.is_empty() {
            *id = derived_id(task.cluster_id, config_topic, &task.connector.name, task.number);
        } else if task.number > 0 {
            *id += &format!("-{}", task.number);
        }
        self
    }

    /// Half of the keep-alive, so that a late ping is still in time.
    pub(crate) fn ping_interval(&self) -> Duration {
        Duration::from_secs(self.greeting.keep_alive.into()) / 2
    }
}

pub(crate) fn qos(settings: &Settings) -> Result<QoS, Problems> {
    Ok([QoS::AtMostOnce, QoS::AtLeastOnce, QoS::ExactlyOnce][settings.get::<usize>("mqtt.qos")?])
}

/// Every server has to accept 23 letters and digits. The config topic tells groups of workers apart.
fn derived_id(cluster: &str, config_topic: &str, connector: &str, task: u32) -> String {
    let hash =
        |half| types::murmur2(format!("{half}/{cluster}/{config_topic}/{connector}/{task}").as_bytes());
    format!("milena{:08x}{:08x}", hash("first"), hash("second"))
}

fn tls(settings: &Settings, directories: &Directories) -> Result<ClientTls, Problems> {
    let own_key =
        |kafkas: &str| format!("mqtt.{}", kafkas.replace("store.", ".store.").replace("location", "path"));
    let mut values =
        Config::from_iter(settings.family("").into_iter().filter(|(_, value)| !value.is_empty()));
    for key in ["mqtt.ssl.trust.store.path", "mqtt.ssl.key.store.path"] {
        if let Some(path) = values.get_mut(key) {
            *path = directories
                .resolve(path)
                .map_err(|reason| Problems::of(key, reason))?
                .to_string_lossy()
                .into();
        }
    }
    let refused = |TlsError { key, problem, repair, .. }| {
        let message = format!("{problem}: {repair}");
        let words =
            message.split(' ').map(|word| if word.starts_with("ssl.") { own_key(word) } else { word.into() });
        Problems::of(&own_key(&key), Vec::from_iter(words).join(" "))
    };
    let read = TlsSettings::read(|key| values.get(&own_key(key)).cloned());
    read.and_then(|read| ClientTls::new(read, io::Clock::System)).map_err(refused)
}

impl Uri {
    fn parse(text: &str) -> Option<Self> {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-:[]/".contains(&byte);
        let url = Url::parse(text).ok().filter(|_| text.bytes().all(is_plain))?;
        let (has_tls, default_port) = match (url.scheme(), url.path().trim_end_matches('/')) {
            ("tcp" | "mqtt", "") => (false, 1883),
            ("ssl" | "mqtts", "") => (true, 8883),
            _ => return None,
        };
        Some(Self { address: format!("{}:{}", url.host()?, url.port().unwrap_or(default_port)), has_tls })
    }
}

impl FromSetting for Uri {
    fn from_setting(text: &str) -> Result<Self, String> {
        Self::parse(text).ok_or_else(|| {
            "must be tcp://HOST[:PORT] or ssl://HOST[:PORT]; WebSockets are not supported".into()
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_uri_has_a_host_and_no_login() {
        let read = |text| Uri::parse(text).map(|uri| (uri.address, uri.has_tls));
        assert_eq!(read("ssl://[::1]"), Some(("[::1]:8883".into(), true)));
        assert_eq!(read("tcp://mqtt_1:7/"), Some(("mqtt_1:7".into(), false)));
        for text in
            ["a:1", "ws://a", "tcp://", "tcp://:1", "tcp://user:private@a:1", "tcp://a/b", "tcp://a:65536"]
        {
            assert_eq!(read(text), None, "{text}");
        }
    }

    #[test]
    fn a_derived_id_never_changes_because_sessions_depend_on_it() {
        assert_eq!(derived_id("cluster", "connect-configs", "sensors", 0), "milena06c07a8da55f7c89");
    }
}
