//! The options that describe the source of a link, and what is copied from it.

use std::path::PathBuf;

use clap::{Args, ValueHint};
use client::admin::links::GivenSetting;
use operations::arguments::{key_value, value};
use terminal::failure::Failure;

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Source")]
pub struct SourceArguments {
    /// Brokers of the other cluster, separated by commas. The brokers of this cluster connect to them.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub from: Vec<String>,

    /// A Kafka client properties file for the source, with TLS settings and credentials. Its keystores are sent with it.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub from_config: Option<PathBuf>,

    /// The schema registry of the source. The registry of this cluster copies its schemas with their ids.
    #[arg(long, value_name = "URL")]
    pub from_registry: Option<String>,

    /// The topics to copy: names or regular expressions, separated by commas [default: all].
    #[arg(long, value_name = "PATTERNS")]
    pub topics: Option<String>,

    /// The groups whose offsets are copied, in the same way [default: all].
    #[arg(long, value_name = "PATTERNS")]
    pub groups: Option<String>,

    /// Set a property, such as topics.exclude=tmp-.* or bytes.per.second=50MB; may be repeated.
    #[arg(short = 'c', long = "config", value_name = "KEY=VALUE", value_parser = key_value::parse)]
    pub set: Vec<(String, String)>,
}

impl SourceArguments {
    /// Later ones replace earlier ones, but repeated lists of `-c` are joined.
    pub(super) fn settings(&self) -> Result<Vec<GivenSetting>, Failure> {
        let mut settings = self
            .from_config
            .as_deref()
            .map(connection::source_settings::read)
            .transpose()?
            .unwrap_or_default();
        let servers = (!self.from.is_empty()).then(|| self.from.join(","));
        let options = [
            ("bootstrap.servers", &servers),
            ("schema.registry.url", &self.from_registry),
            ("topics.include", &self.topics),
            ("groups.include", &self.groups),
        ];
        settings
            .extend(options.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value.clone()?))));
        let typed_from = settings.len();
        for (key, value) in &self.set {
            let in_bytes = value::bytes(value).filter(|_| key == "bytes.per.second").map(|it| it.to_string());
            let value = in_bytes.as_ref().unwrap_or(value);
            // Each problem names its own topic to exclude.
            match settings[typed_from..].iter_mut().find(|(known, _)| known == key && key.ends_with("clude"))
            {
                Some((_, list)) => *list = format!("{list},{value}"),
                None => settings.push((key.clone(), value.clone())),
            }
        }
        Ok(settings
            .into_iter()
            .map(|(name, value)| GivenSetting { name, value: Some(value), ..Default::default() })
            .collect())
    }

    /// The settings of a new link.
    pub(super) fn complete_settings(&self) -> Result<Vec<GivenSetting>, Failure> {
        let settings = self.settings()?;
        match settings.iter().any(|it| it.name == "bootstrap.servers") {
            true => Ok(settings),
            false => Err(Failure::usage("setting", "name the other cluster with --from HOST:PORT")),
        }
    }
}
