//! References such as `${env:PASSWORD}`. What they resolve to never appears in an answer or a status (CVE-2019-12399).

use std::collections::BTreeSet;

use config::Properties;
use connect_model::settings::{Config, HIDDEN, Problems};
use connector::Directories;
use terminal::config_providers;

const KEY: &str = "config.providers";
/// Each reference can read a file.
const REFERENCES_MAX: usize = 256;
const MESSAGE_BYTES_MAX: usize = 8192;

/// The settings `config.providers*` of a worker.
pub(crate) struct Providers {
    settings: Properties,
    /// Where connectors may read files through a provider without `allowed.paths`. `None` for the worker's own settings.
    directories: Option<Directories>,
    /// Whether those directories bind every provider, and variables are refused.
    is_of_team: bool,
}

/// What the references of a connector have resolved to.
#[derive(Clone, Default)]
pub(crate) struct Secrets(BTreeSet<String>);

impl Providers {
    pub(super) fn new(worker: &Config) -> Result<Self, Problems> {
        let mut own = Properties::default();
        worker.iter().filter(|(key, _)| key.starts_with(KEY)).for_each(|(key, value)| own.set(key, value));
        let providers = Self { settings: own, directories: None, is_of_team: false };
        providers.value("").map_err(|reason| Problems::of(KEY, reason))?;
        Ok(providers)
    }

    /// The providers for connectors: one without `allowed.paths` reads only in these directories.
    pub(super) fn confined_to(self, directories: &Directories) -> Self {
        Self { directories: Some(directories.clone()), ..self }
    }

    /// The providers for the connectors of a team, which read only in its directories.
    pub(crate) fn of_team(&self, directories: &Directories) -> Self {
        Self { settings: self.settings.clone(), directories: Some(directories.clone()), is_of_team: true }
    }

    /// Replaces the references to these providers. Others, such as `${topic}`, stay. The call blocks.
    pub(crate) fn resolve(&self, config: &Config) -> Result<(Config, Secrets), Problems> {
        let (mut resolved, mut secrets, mut references) = (Config::new(), Secrets::default(), 0);
        for (key, written) in config {
            let mut text = String::new();
            for part in written.split_inclusive('}') {
                let (before, reference) =
                    part.split_at(part.rfind("${").filter(|_| part.ends_with('}')).unwrap_or(part.len()));
                if !reference
                    .split_once(':')
                    .is_some_and(|(name, _)| self.names().any(|known| known == &name[2..]))
                {
                    text += part;
                    continue;
                }
                references += 1;
                if references > REFERENCES_MAX {
                    return Err(Problems::of(
                        key,
                        format!("the settings have more than {REFERENCES_MAX} references"),
                    ));
                }
                self.check_file(&reference[2..reference.len() - 1])
                    .map_err(|reason| Problems::of(key, reason))?;
                let value = self.value(reference).map_err(|reason| Problems::of(key, reason))?;
                if value == reference {
                    return Err(Problems::of(
                        key,
                        format!("the provider has no value for {reference}, or may not read it"),
                    ));
                }
                text.extend([before, &value]);
                secrets.0.insert(value.trim().to_owned());
            }
            resolved.insert(key.clone(), text);
        }
        Ok((resolved, secrets))
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.settings.get(KEY).unwrap_or_default().split(',').map(str::trim).filter(|name| !name.is_empty())
    }

    /// Applies the rules for the files of connectors to `PROVIDER:FILE:KEY` and `PROVIDER:DIRECTORY:FILE`.
    fn check_file(&self, reference: &str) -> Result<(), String> {
        let (name, place) = reference.split_once(':').unwrap_or_default();
        let setting = |key| self.settings.get(&format!("{KEY}.{name}.{key}")).unwrap_or_default().trim();
        let reads_variables = setting("class").ends_with("EnvVarConfigProvider");
        if self.is_of_team && reads_variables {
            return Err("a connector of a team cannot read the variables of the worker".into());
        }
        let is_confined = self.is_of_team || setting("param.allowed.paths").is_empty() && !reads_variables;
        let Some(directories) = self.directories.as_ref().filter(|_| is_confined) else { return Ok(()) };
        let (path, last) = place.split_once(':').unwrap_or_default();
        let mut file = std::path::absolute(path).map_err(|_| "the reference needs a path")?;
        if setting("class").ends_with("DirectoryConfigProvider") {
            file.push(last);
        }
        directories.resolve(&file.to_string_lossy()).map(drop)
    }

    fn value(&self, reference: &str) -> Result<String, String> {
        let mut properties = self.settings.clone();
        properties.set("reference", reference);
        config_providers::resolve(&mut properties, &std::env::vars_os().collect())
            .map_err(|error| error.to_string())?;
        Ok(properties.get("reference").unwrap_or_default().to_owned())
    }
}

impl Secrets {
    pub(crate) fn values(&self) -> Vec<String> {
        self.0.iter().cloned().collect()
    }

    /// The first 8 KiB of a message, without the secrets.
    pub(crate) fn hide_in(&self, mut message: &str) -> String {
        let mut shown = String::new();
        while let Some(letter) = message.chars().next() {
            if shown.len() >= MESSAGE_BYTES_MAX {
                return shown + "…";
            }
            // Of two secrets with the same beginning, the longer one sorts last.
            let secret = self.0.iter().rfind(|secret| !secret.is_empty() && message.starts_with(*secret));
            let (part, rest) = message.split_at(secret.map_or(letter.len_utf8(), String::len));
            shown += if secret.is_some() { HIDDEN } else { part };
            message = rest;
        }
        shown
    }
}
