//! The message that a node prints when it is ready.

use std::fmt;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use terminal::log_format::{JsonLine, LogFormat};
use tracing::Level;

/// The content of the message.
#[derive(Clone, Debug)]
pub struct Announcement {
    /// The cluster's id, as in `meta.properties`.
    pub cluster_id: String,
    /// Whether this start has begun it. Who has named another directory than before sees it here.
    pub is_cluster_new: bool,
    /// `node.id`.
    pub node_id: i32,
    /// What connects to the node: `clients`, or `brokers` if its only role is controller.
    pub callers: &'static str,
    /// The address for them, host:port.
    pub bootstrap: String,
    /// The address of the pages of metrics and health, host:port; `None` if they are not served.
    pub monitoring: Option<String>,
    /// The link to the console, if there is one.
    pub console: Option<String>,
    /// The name of each service, such as the schema registry, and its URL or why it does not run.
    pub services: Vec<(&'static str, Result<String, String>)>,
    /// Every data directory.
    pub log_dirs: Vec<PathBuf>,
    /// The time from the start of the process until they could connect.
    pub time_to_ready: Duration,
}

impl Announcement {
    /// The message in this format.
    pub(crate) fn line(&self, format: LogFormat) -> String {
        if format == LogFormat::Text {
            return self.to_string();
        }
        let mut line = JsonLine::new(Level::INFO, &self.title());
        line.field(self.callers, &self.bootstrap);
        line.field("log_dirs", &self.directories());
        line.field("monitoring", &self.monitoring);
        if let Some(link) = &self.console {
            line.field("console", link);
        }
        for (name, Ok(text) | Err(text)) in &self.services {
            line.field(name, text);
        }
        line.field("cluster_id", &self.cluster_id);
        line.field("is_cluster_new", &self.is_cluster_new);
        line.field("node_id", &self.node_id);
        line.finish()
    }

    /// The address of each part that runs, by its name in `--print-addresses`.
    pub(crate) fn addresses(&self) -> Vec<(&'static str, String)> {
        let mut addresses = vec![("bootstrap_servers", self.bootstrap.clone())];
        addresses
            .extend(self.monitoring.iter().map(|address| ("metrics", format!("http://{address}/metrics"))));
        addresses.extend(self.console.iter().map(|link| ("console", link.clone())));
        addresses.extend(self.services.iter().filter_map(|(name, url)| Some((*name, url.clone().ok()?))));
        addresses
    }

    fn title(&self) -> String {
        format!("milena {} is ready in {} ms", env!("CARGO_PKG_VERSION"), self.time_to_ready.as_millis())
    }

    fn directories(&self) -> Vec<String> {
        self.log_dirs.iter().map(|dir| dir.display().to_string()).collect()
    }
}

/// Prints one JSON object, which is the only line on standard output.
pub(crate) fn print_addresses(addresses: Vec<(&'static str, String)>) -> std::io::Result<()> {
    writeln!(std::io::stdout(), "{}", serde_json::Value::from_iter(addresses))
}

impl fmt::Display for Announcement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{}", self.title())?;
        writeln!(f, "  {}  {}", self.callers, self.bootstrap)?;
        writeln!(f, "  data     {}", self.directories().join(", "))?;
        if let Some(address) = &self.monitoring {
            writeln!(f, "  metrics  http://{address}/metrics")?;
        }
        if let Some(link) = &self.console {
            writeln!(f, "  console  {link}")?;
        }
        for (name, Ok(text) | Err(text)) in &self.services {
            writeln!(f, "  {name:8} {text}")?;
        }
        write!(f, "  cluster  {} (node {})", self.cluster_id, self.node_id)?;
        if self.is_cluster_new { f.write_str(", new") } else { Ok(()) }
    }
}
