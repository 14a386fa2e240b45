//! The options of Java's `Krb5LoginModule`.

use kerberos::{Cause, Config, Name, Result};
use security::java_options::system_property;

use crate::environment::Environment;

/// A login module, together with `krb5.conf`.
#[derive(Clone, Debug)]
pub struct Options {
    pub(crate) config: Config,
    pub(crate) name_servers: Vec<String>,
    pub(crate) service: Option<String>,
    pub(crate) principal: Option<Name>,
    pub(crate) is_any_principal: bool,
    pub(crate) keytab: Option<String>,
    pub(crate) ticket_cache: Option<String>,
    pub(crate) renews_cached: bool,
    pub(crate) is_initiator: bool,
}

impl Options {
    /// Reads `krb5.conf`, and so blocks. `option` gives the module's options; `service` is `sasl.kerberos.service.name`.
    pub fn load<'a>(
        option: &dyn Fn(&str) -> Option<&'a str>,
        service: Option<&str>,
        environment: &Environment,
    ) -> Result<Self> {
        let is_set = |name| option(name).is_some_and(|value| value.eq_ignore_ascii_case("true"));
        let (has_keytab, has_cache) = (is_set("useKeyTab"), is_set("useTicketCache"));
        let principal =
            system_property(&environment.java_options, "sun.security.krb5.principal").or(option("principal"));
        let mistakes = [
            (!has_keytab && !has_cache, "Krb5LoginModule needs useKeyTab=true or useTicketCache=true"),
            (!has_cache && principal.is_none(), "useKeyTab=true needs a principal"),
            (
                !has_cache && (is_set("renewTGT") || option("ticketCache").is_some()),
                "renewTGT and ticketCache need useTicketCache=true",
            ),
            (
                service.zip(option("serviceName")).is_some_and(|(a, b)| a != b),
                "serviceName and sasl.kerberos.service.name differ",
            ),
        ];
        if let Some((_, told)) = mistakes.iter().find(|(is_made, _)| *is_made) {
            return Err(Cause::Configuration.error(told));
        }
        let config = environment.read_config()?;
        let user = rustix::process::getuid().as_raw().to_string();
        let path = |name, variable: &Option<String>, setting, default| {
            // Java passes over these defaults of RHEL, so its users keep their tickets in the usual file.
            let configured = config
                .setting(setting)
                .filter(|name| !name.starts_with("KEYRING:") && !name.starts_with("KCM:"));
            let path = option(name).or(variable.as_deref()).or(configured).unwrap_or(default);
            let path =
                ["FILE:", "WRFILE:", "file:"].iter().find_map(|kind| path.strip_prefix(kind)).unwrap_or(path);
            path.replace("%{uid}", &user).replace("%{euid}", &user).replace("%{TEMP}", "/tmp")
        };
        Ok(Self {
            service: service.or(option("serviceName")).map(str::to_owned),
            principal: principal
                .filter(|name| *name != "*")
                .map(|name| Name::parse(name, config.default_realm()))
                .transpose()?,
            is_any_principal: principal == Some("*"),
            keytab: has_keytab
                .then(|| path("keyTab", &environment.keytab, "default_keytab_name", "/etc/krb5.keytab")),
            ticket_cache: has_cache.then(|| {
                path("ticketCache", &environment.ticket_cache, "default_ccache_name", "%{TEMP}/krb5cc_%{uid}")
            }),
            renews_cached: is_set("renewTGT"),
            is_initiator: option("isInitiator").is_none() || is_set("isInitiator"),
            name_servers: environment.name_servers(),
            config,
        })
    }

    /// The realm of the rule `DEFAULT` in `sasl.kerberos.principal.to.local.rules`.
    pub fn default_realm(&self) -> Option<&str> {
        self.config.default_realm()
    }

    pub(crate) fn service(&self) -> Result<String> {
        self.service.clone().ok_or_else(|| {
            Cause::Configuration.error("neither sasl.kerberos.service.name nor serviceName is set")
        })
    }
}
