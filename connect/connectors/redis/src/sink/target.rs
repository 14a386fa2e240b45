//! Reads the settings of each class. The calls block, because they read certificates.

use std::path::PathBuf;
use std::time::Duration;

use connect_model::settings::{Config, Problems, Settings};
use connector::Directories;

use super::layout::{Command, Layout, TTL};
use crate::server::{Server, Url};

const FILE_BYTES_MAX: u64 = 4 << 20;

/// Each command with its `redis.command` and its `redis.type`. The first is the default.
const COMMANDS: [(Command, &str, &str); 10] = [
    (Command::Xadd, "XADD", "STREAM"),
    (Command::Hset, "HSET", "HASH"),
    (Command::Set, "SET", "STRING"),
    (Command::JsonSet, "JSONSET", "JSON"),
    (Command::Rpush, "RPUSH", "LIST"),
    (Command::Lpush, "LPUSH", "LIST"),
    (Command::Sadd, "SADD", "SET"),
    (Command::Zadd, "ZADD", "ZSET"),
    (Command::TsAdd, "TSADD", "TIMESERIES"),
    (Command::Del, "DEL", ""),
];

pub(super) struct Target {
    pub(super) server: Server,
    pub(super) layout: Layout,
    pub(super) replicas: Option<Replicas>,
}

#[derive(Clone, Copy)]
pub(super) struct Replicas {
    pub(super) count: u32,
    pub(super) timeout_ms: u64,
}

impl Target {
    pub(super) fn of_redis(settings: &Settings, directories: &Directories) -> Result<Self, Problems> {
        let address =
            format!("{}:{}", settings.get::<String>("redis.host")?, settings.get::<u16>("redis.port")?);
        let url = settings.optional("redis.uri")?.or_else(|| Url::of_host(&address));
        let mut url =
            url.ok_or_else(|| Problems::of("redis.host", "must be the name or the address of a host"))?;
        url.has_tls |= settings.get::<bool>("redis.tls")?;
        url.trusts_all = settings.get("redis.insecure")?;
        let mut tls = Config::from_iter(
            settings.optional("redis.key.password")?.map(|text| ("ssl.key.password".into(), text)),
        );
        for (key, store, part) in [
            ("redis.cacert", "truststore", "certificates"),
            ("redis.key.cert", "keystore", "certificate.chain"),
            ("redis.key.file", "keystore", "key"),
        ] {
            if let Some(path) = file(settings, key, directories)? {
                let text = std::fs::read_to_string(path).map_err(|error| Problems::of(key, error))?;
                tls.extend([
                    (format!("ssl.{store}.{part}"), text),
                    (format!("ssl.{store}.type"), "PEM".into()),
                ]);
            }
        }
        let replicas = Replicas {
            count: settings.get("redis.wait.replicas")?,
            timeout_ms: settings.get("redis.wait.timeout")?,
        };
        let mut server = url.secured(&tls, "redis.tls")?;
        server.user = settings.optional("redis.username")?.or(server.user);
        server.password = settings.optional("redis.password")?.or(server.password);
        server.reply_timeout = Duration::from_secs(settings.get("redis.timeout")?);
        Ok(Self { server, layout: layout(settings)?, replicas: (replicas.count > 0).then_some(replicas) })
    }

    pub(super) fn of_custenborder(settings: &Settings, directories: &Directories) -> Result<Self, Problems> {
        let url = Url::of_host(&settings.get::<String>("redis.hosts")?);
        let mut url = url.ok_or_else(|| {
            Problems::of("redis.hosts", "must be one HOST:PORT; Redis Cluster is not supported")
        })?;
        url.has_tls = settings.get("redis.ssl.enabled")?;
        let mut tls = Config::new();
        for store in ["ssl.truststore", "ssl.keystore"] {
            let path = file(settings, &format!("redis.{store}.path"), directories)?;
            let password = settings.optional(&format!("redis.{store}.password"))?;
            tls.extend(path.map(|path| (format!("{store}.location"), path.to_string_lossy().into())));
            tls.extend(password.map(|password| (format!("{store}.password"), password)));
        }
        let mut server = url.secured(&tls, "redis.ssl.enabled")?;
        server.password = settings.optional("redis.password")?;
        server.database = settings.get("redis.database")?;
        server.connect_timeout = Duration::from_millis(settings.get("redis.socket.connect.timeout.ms")?);
        server.reply_timeout = Duration::from_millis(settings.get("redis.operation.timeout.ms")?);
        let layout = Layout {
            command: Command::Set,
            keyspace: String::new(),
            separator: String::new(),
            ttl_seconds: 0,
        };
        Ok(Self { server, layout, replicas: None })
    }
}

fn layout(settings: &Settings) -> Result<Layout, Problems> {
    let allows = |key, value: &str| settings.text(key).is_none_or(|given| given == value);
    let found =
        COMMANDS.iter().find(|(_, name, kind)| allows("redis.command", name) && allows("redis.type", kind));
    let (command, ..) = *found.ok_or_else(|| Problems::of("redis.command", "contradicts redis.type"))?;
    let keyspace = settings.text("redis.keyspace").or(settings.text("redis.key")).unwrap_or("${topic}");
    if !allows("redis.key", keyspace) {
        return Err(Problems::of("redis.key", "contradicts redis.keyspace"));
    }
    if keyspace.is_empty() && command.is_for_collection() {
        return Err(Problems::of("redis.keyspace", "needs a value, which is the key of the collection"));
    }
    let ttl_seconds = settings.get::<i32>(TTL)?.try_into().unwrap_or(0);
    Ok(Layout {
        command,
        keyspace: keyspace.into(),
        separator: settings.get("redis.separator")?,
        ttl_seconds,
    })
}

fn file(settings: &Settings, key: &str, directories: &Directories) -> Result<Option<PathBuf>, Problems> {
    let Some(name) = settings.optional::<String>(key)? else { return Ok(None) };
    let path = directories.resolve(&name).map_err(|reason| Problems::of(key, reason))?;
    if !path.metadata().is_ok_and(|file| file.is_file() && file.len() <= FILE_BYTES_MAX) {
        return Err(Problems::of(key, "must be a regular file of at most 4 MiB"));
    }
    Ok(Some(path))
}
