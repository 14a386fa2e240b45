//! Keys as variables of the environment, as the official image of Apache Kafka reads them: `KAFKA_LOG_RETENTION_MS` is
//! `log.retention.ms`, two underscores are one, three are a dash.

use crate::image_files::names_file;

/// Variables that begin like keys and are for Kafka's scripts and its Java machine.
const NO_KEYS: &[&str] = &[
    "KAFKA_GC_LOG_OPTS",
    "KAFKA_HEAP_OPTS",
    "KAFKA_JMX_HOSTNAME",
    "KAFKA_JMX_OPTS",
    "KAFKA_JVM_PERFORMANCE_OPTS",
    "KAFKA_LOG4J_LOGGERS",
    "KAFKA_LOG4J_OPTS",
    "KAFKA_LOG4J_ROOT_LOGLEVEL",
    "KAFKA_OPTS",
    "KAFKA_TOOLS_LOG4J_LOGLEVEL",
    "KAFKA_VERSION",
];

/// The variable that names the cluster, in the official image of Apache Kafka as here.
pub const CLUSTER_ID_VARIABLE: &str = "CLUSTER_ID";

/// Variables that name the cluster; the first one that is set counts. The others are those of Bitnami's image.
pub const CLUSTER_ID_VARIABLES: [&str; 3] =
    [CLUSTER_ID_VARIABLE, "KAFKA_KRAFT_CLUSTER_ID", "KAFKA_CLUSTER_ID"];

/// The variable of Bitnami's image by which clients have to show certificates. Those of the key `ssl.client.auth` override it.
pub const BITNAMI_CLIENT_AUTH: &str = "KAFKA_TLS_CLIENT_AUTH";

/// The key that a variable of the environment sets; `None` where it sets none.
pub fn key_of_variable(variable: &str) -> Option<String> {
    if variable == BITNAMI_CLIENT_AUTH {
        return Some("ssl.client.auth".to_owned());
    }
    let name = variable.strip_prefix("KAFKA_").filter(|name| !name.is_empty())?;
    if NO_KEYS.contains(&variable) || names_file(variable) || variable.starts_with("KAFKA_REST_") {
        return None;
    }
    Some(key_of_name(name.strip_prefix("CFG_").filter(|name| !name.is_empty()).unwrap_or(name)))
}

/// The settings in the variables with this prefix, such as `SCHEMA_REGISTRY_`, as Confluent's images read them. Those for the Java
/// machine and its log are left out, and so are the addresses that Kubernetes adds for each of its services.
pub fn settings_of_variables(
    prefix: &str,
    variables: &mut dyn Iterator<Item = (String, String)>,
) -> Vec<(String, String)> {
    let setting = |(variable, value): (String, String)| {
        let name = variable.strip_prefix(prefix).filter(|name| !name.is_empty())?;
        let is_of_java = name.ends_with("OPTS") || ["LOG4J_", "JMX_"].iter().any(|it| name.starts_with(it));
        let is_of_kubernetes = value.starts_with("tcp://")
            || ["SERVICE_HOST", "SERVICE_PORT", "_TCP_", "_UDP"].iter().any(|it| name.contains(it));
        (!is_of_java && !is_of_kubernetes).then(|| (key_of_name(name), value))
    };
    variables.filter_map(setting).collect()
}

fn key_of_name(name: &str) -> String {
    name.to_lowercase().replace('_', ".").replace("...", "-").replace("..", "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What the image's own code makes of them (`conformance/golden/config/EnvironmentKeys.java`).
    #[test]
    fn variables_are_read_as_the_official_image_reads_them() {
        for line in include_str!("../testdata/environment-keys.tsv").lines() {
            let (variable, property) = line.split_once('\t').expect("a variable and what becomes of it");
            let key = property.strip_suffix("=v").map(str::to_owned);
            assert_eq!(key_of_variable(variable), key, "{variable}");
        }
        assert_eq!(key_of_variable("KAFKA_"), None);
        assert_eq!(key_of_variable("KAFKA_SSL_KEY_CREDENTIALS"), None, "it names a file");
    }

    #[test]
    fn a_service_takes_neither_the_variables_of_java_nor_those_of_kubernetes() {
        let variables = [
            "CONNECT_GROUP_ID=a",
            "CONNECT_LOG4J_LOGGERS=b",
            "CONNECT_PORT=tcp://192.0.2.1:8083",
            "CONNECT_PORT_8083_TCP_ADDR=192.0.2.1",
            "CONNECT_SERVICE_HOST=192.0.2.1",
            "GROUP_ID=c",
        ];
        let pairs = variables.iter().filter_map(|it| it.split_once('='));
        let read =
            settings_of_variables("CONNECT_", &mut pairs.map(|(name, value)| (name.into(), value.into())));
        assert_eq!(read, [("group.id".to_owned(), "a".to_owned())]);
        assert_eq!(key_of_variable("KAFKA_REST_LISTENERS"), None);
    }

    #[test]
    fn the_variables_of_other_images_set_the_same_keys() {
        let voters = Some("controller.quorum.voters".to_owned());
        assert_eq!(key_of_variable("KAFKA_CFG_CONTROLLER_QUORUM_VOTERS"), voters);
        assert_eq!(key_of_variable("KAFKA_CONTROLLER_QUORUM_VOTERS"), voters);
        assert_eq!(key_of_variable("KAFKA_TLS_CLIENT_AUTH").as_deref(), Some("ssl.client.auth"));
    }
}
