//! Every metric of a node, one file for each source. To add one, write its line in the file of its source, and let the source
//! write its value onto the page.

/// A metric for each line: its name in the program, and one of the constructors of [`crate::Metric`]. Capital letters in the name
/// are those of Kafka's MBean: they separate words, and the exporters make them small.
macro_rules! items {
    ($($item:ident = $constructor:ident($name:literal, $($argument:expr),+ $(,)?);)+) => {
        /// All of them, in the order of the documentation.
        pub const ALL: &[&crate::Metric] = &[$(&$item),+];
        $(
            #[allow(missing_docs, reason = "its meaning is in the item itself")]
            pub static $item: crate::Metric = {
                const NAME: [u8; $name.len()] = *$name.as_bytes().first_chunk().expect("it has its own length");
                const SMALL: [u8; $name.len()] = crate::spelling::small(NAME);
                crate::Metric {
                    name: crate::spelling::text(&SMALL),
                    ..crate::Metric::$constructor($name, $($argument),+)
                }
            };
        )+
    };
}

pub mod audit;
pub mod clients;
pub mod controller;
pub mod diskless;
pub mod exported_topics;
pub mod groups;
pub mod links;
pub mod listeners;
pub mod logs;
pub mod process;
pub mod purgatories;
pub mod queues;
pub mod quotas;
pub mod registry;
pub mod replicas;
pub mod requests;
pub mod services;
pub mod teams;
pub mod tiering;
pub mod topics;

use crate::Metric;

/// The sources, as titles of the documentation, and their metrics.
pub const SOURCES: &[(&str, &[&Metric])] = &[
    ("Topics", topics::ALL),
    ("Partitions and replicas", replicas::ALL),
    ("Logs and data directories", logs::ALL),
    ("Tiered storage", tiering::ALL),
    ("Diskless topics", diskless::ALL),
    ("Links to other clusters", links::ALL),
    ("Consumer groups and topics, as kafka_exporter names them", exported_topics::ALL),
    ("Coordinator of groups", groups::ALL),
    ("Share groups", queues::ALL),
    ("Requests", requests::ALL),
    ("Listeners and connections", listeners::ALL),
    ("Waits", purgatories::ALL),
    ("Quotas", quotas::ALL),
    ("Teams and usage", teams::ALL),
    ("Clients that report their own metrics", clients::ALL),
    ("Controller and metadata quorum", controller::ALL),
    ("Services of the cluster", services::ALL),
    ("Audit trail", audit::ALL),
    ("Process", process::ALL),
    ("Schema registry, at its own listener", registry::ALL),
];

/// All metrics, in the order of the documentation.
pub fn all() -> impl Iterator<Item = &'static Metric> {
    SOURCES.iter().flat_map(|(_, metrics)| metrics.iter().copied())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Kind;

    #[test]
    fn names_are_unique_and_keep_the_conventions() {
        let mut names: Vec<_> = all().map(|metric| metric.name).collect();
        let count = names.len();
        names.sort_unstable();
        names.dedup();
        assert_eq!(names.len(), count, "two metrics have one name");
        for metric in all() {
            assert_eq!(metric.name, metric.spelled.to_lowercase());
            let is_word = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
            let is_lower = |byte: u8| is_word(byte) && !byte.is_ascii_uppercase();
            assert!(metric.name.bytes().all(is_lower), "{}", metric.name);
            // Some labels of Kafka's MBeans have capital letters, such as `clientId`.
            assert!(metric.labels.iter().all(|label| label.bytes().all(is_word)), "{}", metric.name);
            let is_counter = metric.kind == Kind::Counter;
            assert!(!is_counter || metric.name.ends_with("_total") || metric.name.ends_with("_count"));
            assert!(is_counter || !metric.name.ends_with("_total"), "{}", metric.name);
            assert!(!metric.meaning.is_empty() && !metric.meaning.ends_with('.'), "{}", metric.name);
        }
    }
}
