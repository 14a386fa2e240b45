//! Where `krb5.conf`, the default keytab and the default ticket cache are.

use std::path::Path;

use kerberos::{Cause, Config, Result};
use security::java_options::{self, system_property};

use crate::files;

/// The variables of a process. The default has none, and so reads no `krb5.conf`.
#[derive(Clone, Default)]
pub struct Environment {
    /// `KAFKA_OPTS`.
    pub java_options: String,
    /// `KRB5_CONFIG`, or else `/etc/krb5.conf` if it exists. Colons separate files.
    pub config: Option<String>,
    /// `KRB5CCNAME`.
    pub ticket_cache: Option<String>,
    /// `KRB5_KTNAME`.
    pub keytab: Option<String>,
    /// The text of `/etc/resolv.conf`.
    pub resolver: String,
}

impl Environment {
    /// That of this process.
    pub fn of_process() -> Self {
        const SYSTEM: &str = "/etc/krb5.conf";
        let variable = |name| std::env::var(name).ok().filter(|value| !value.is_empty());
        Self {
            java_options: variable(java_options::VARIABLE).unwrap_or_default(),
            config: variable("KRB5_CONFIG").or_else(|| Path::new(SYSTEM).exists().then(|| SYSTEM.to_owned())),
            ticket_cache: variable("KRB5CCNAME"),
            keytab: variable("KRB5_KTNAME"),
            resolver: files::text("/etc/resolv.conf").unwrap_or_default(),
        }
    }

    /// The first three, as in the C library.
    pub(crate) fn name_servers(&self) -> Vec<String> {
        let servers = self
            .resolver
            .lines()
            .filter_map(|line| line.strip_prefix("nameserver")?.split_whitespace().next());
        servers.take(3).map(str::to_owned).collect()
    }

    pub(crate) fn read_config(&self) -> Result<Config> {
        let property = |name| system_property(&self.java_options, name);
        let mut paths = match property("java.security.krb5.conf") {
            Some(path) => vec![path],
            None => self.config.iter().flat_map(|paths| paths.split(':')).collect(),
        };
        // One file of a list is enough.
        if paths.iter().any(|path| Path::new(path).exists()) {
            paths.retain(|path| Path::new(path).exists());
        }
        let texts = paths
            .into_iter()
            .filter(|path| *path != "/dev/null")
            .map(files::text)
            .collect::<Result<Vec<_>>>()?;
        let mut config = Config::parse(&texts, &files::included)?;
        match (property("java.security.krb5.realm"), property("java.security.krb5.kdc")) {
            (Some(realm), Some(kdcs)) => config.set_default_realm(realm, kdcs),
            (None, None) => {}
            _ => {
                return Err(Cause::Configuration
                    .error("java.security.krb5.realm and java.security.krb5.kdc need each other"));
            }
        }
        Ok(config)
    }
}
