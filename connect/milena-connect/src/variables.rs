//! The settings of a worker in the variables of Confluent's and Debezium's images.

use connect_model::settings::Config;

/// The variables of Debezium's image, which have no prefix.
const OF_DEBEZIUM: [(&str, &str); 15] = [
    ("BOOTSTRAP_SERVERS", "bootstrap.servers"),
    ("GROUP_ID", "group.id"),
    ("CONFIG_STORAGE_TOPIC", "config.storage.topic"),
    ("OFFSET_STORAGE_TOPIC", "offset.storage.topic"),
    ("STATUS_STORAGE_TOPIC", "status.storage.topic"),
    ("KEY_CONVERTER", "key.converter"),
    ("VALUE_CONVERTER", "value.converter"),
    ("HOST_NAME", HOST),
    ("REST_HOST_NAME", HOST),
    ("REST_PORT", PORT),
    ("ADVERTISED_HOST_NAME", "rest.advertised.host.name"),
    ("ADVERTISED_PORT", "rest.advertised.port"),
    ("OFFSET_FLUSH_INTERVAL_MS", "offset.flush.interval.ms"),
    ("OFFSET_FLUSH_TIMEOUT_MS", "offset.flush.timeout.ms"),
    ("SHUTDOWN_TIMEOUT", "task.shutdown.graceful.timeout.ms"),
];
const HOST: &str = "rest.host.name";
const PORT: &str = "rest.port";

/// Adds the settings. A worker that variables point at brokers listens on every interface, as it does in those images.
pub(crate) fn apply(variables: &[(String, String)], config: &mut Config) {
    let value = |name: &str| variables.iter().find(|(known, value)| known == name && !value.is_empty());
    let mut told = Config::from_iter(
        OF_DEBEZIUM.iter().filter_map(|(name, key)| Some(((*key).to_owned(), value(name)?.1.clone()))),
    );
    told.extend(config::settings_of_variables("CONNECT_", &mut variables.iter().cloned()));
    let (host, port) = (told.remove(HOST), told.remove(PORT));
    if host.is_some() || port.is_some() || told.contains_key("bootstrap.servers") {
        let url = format!("http://{}:{}", host.unwrap_or_default(), port.as_deref().unwrap_or("8083"));
        config.entry("listeners".into()).or_insert(url);
    }
    config.extend(told);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(variables: &str) -> String {
        let (pairs, mut config) = (variables.split(' ').filter_map(|it| it.split_once('=')), Config::new());
        apply(&Vec::from_iter(pairs.map(|(name, value)| (name.into(), value.into()))), &mut config);
        Vec::from_iter(config.iter().map(|(key, value)| format!("{key}={value}"))).join(" ")
    }

    #[test]
    fn the_variables_of_both_images_set_the_same_keys() {
        let wanted = "bootstrap.servers=k:9092 group.id=g listeners=http://:8083";
        assert_eq!(read("BOOTSTRAP_SERVERS=k:9092 GROUP_ID=g"), wanted);
        assert_eq!(read("GROUP_ID=1 CONNECT_BOOTSTRAP_SERVERS=k:9092 CONNECT_GROUP_ID=g"), wanted);
        assert_eq!(read("CONNECT_REST_PORT=28083"), "listeners=http://:28083");
        assert_eq!(read("PATH=/bin"), "");
    }
}
