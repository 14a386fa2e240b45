//! Settings as librdkafka names them, in the files of kcat and of clients in Python, Go, C# and C, by the names of Kafka's clients.

mod key;

use std::collections::BTreeMap;

pub use key::Key;

/// Names of files, and the settings of Kafka's clients for their content.
const FILES: [(&str, &str); 2] = [
    ("ssl.certificate.location", "ssl.keystore.certificate.chain"),
    ("ssl.key.location", "ssl.keystore.key"),
];

/// Names that tell a login; Kafka's clients have [`JAAS`] for it.
const LOGIN: [&str; 3] = ["sasl.username", "sasl.password", "sasl.oauthbearer.method"];
const KERBEROS: [&str; 2] = ["sasl.kerberos.keytab", "sasl.kerberos.principal"];
const JAAS: &str = "sasl.jaas.config";

/// With librdkafka's value `none`, the name of a broker is not compared with its certificate. Kafka's clients have an empty value for it.
const IDENTIFICATION: (&str, &str) = ("ssl.endpoint.identification.algorithm", "none");

/// Gives the settings the names of Kafka's clients. If one is set by both names, theirs counts.
///
/// # Errors
/// Names a file that cannot be read.
pub fn renamed(settings: Vec<(String, String)>) -> Result<Vec<(String, String)>, String> {
    let value = |key: &str| settings.iter().rfind(|(known, _)| known == key).map(|(_, value)| value.as_str());
    if value("sasl.username").is_some() != value("sasl.password").is_some() {
        tracing::warn!(
            "sasl.username and sasl.password must be set in the same place: both in the file, or both with -X"
        );
    }
    let mut found = Vec::new();
    let renamed: BTreeMap<&str, &str> =
        Key::all().filter_map(|key| Some((key.name, key.kafka_name?))).collect();
    for (theirs, ours) in &renamed {
        found.extend(value(theirs).map(|value| (*ours, value.to_owned())));
    }
    for (theirs, ours) in FILES {
        if let Some(path) = value(theirs) {
            let content = std::fs::read(path);
            let content = content.map_err(|error| format!("{theirs}={path}: it cannot be read: {error}"))?;
            found.push((ours, blocks_for(theirs, &String::from_utf8_lossy(&content))));
        }
    }
    for (store, form) in [("ssl.truststore.", "ssl.truststore.type"), ("ssl.keystore.", "ssl.keystore.type")]
    {
        if found.iter().any(|(key, _)| key.starts_with(store)) {
            found.push((form, "PEM".to_owned()));
        }
    }
    let ([keytab, principal], other) = (KERBEROS.map(value), login(LOGIN.map(value)));
    let mechanism = value("sasl.mechanisms");
    let is_gssapi = value("sasl.mechanism").or(mechanism).is_none_or(|name| name == "GSSAPI");
    // Without a key that only librdkafka has, the login may be in a JAAS file.
    let has_tickets = keytab.is_some() || other.is_none() && principal.or(mechanism).is_some();
    if is_gssapi && has_tickets && value(JAAS).is_none() {
        found.push(("sasl.kerberos.service.name", "kafka".to_owned()));
        found.push((JAAS, kerberos_login(keytab, principal)));
    } else {
        found.extend(other.map(|module| (JAAS, module)));
    }
    found.retain(|(key, _)| value(key).is_none());
    let found: Vec<_> = found.into_iter().map(|(key, value)| (key.to_owned(), value)).collect();
    let is_theirs = |key: &str| {
        LOGIN.contains(&key)
            || KERBEROS.contains(&key)
            || renamed.contains_key(key)
            || FILES.iter().any(|(theirs, _)| *theirs == key)
    };
    let kept = settings.into_iter().filter(|(key, _)| !is_theirs(key)).map(|(key, value)| {
        let is_none = (key.as_str(), value.as_str()) == IDENTIFICATION;
        (key, if is_none { String::new() } else { value })
    });
    Ok(kept.chain(found).collect())
}

/// What a setting takes from a file in PEM. One file may have both the key and its certificates.
fn blocks_for(name: &str, content: &str) -> String {
    let wants_certificates = name == "ssl.certificate.location";
    let mut is_wanted = true;
    let lines = content.split_inclusive('\n').filter(|line| {
        if line.starts_with("-----BEGIN ") {
            is_wanted = line.contains("CERTIFICATE") == wants_certificates;
        }
        is_wanted
    });
    lines.collect()
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\""))
}

/// The login module for a keytab. Without one, the owner of the ticket cache logs in, as in librdkafka.
fn kerberos_login(keytab: Option<&str>, principal: Option<&str>) -> String {
    const MODULE: &str = "com.sun.security.auth.module.Krb5LoginModule required";
    let principal = quoted(principal.unwrap_or("kafkaclient"));
    match keytab.filter(|path| !path.is_empty()).map(quoted) {
        Some(keytab) => format!("{MODULE} useKeyTab=true keyTab={keytab} principal={principal};"),
        None => format!("{MODULE} useTicketCache=true;"),
    }
}

/// The login module for these values.
fn login([user, password, oauth]: [Option<&str>; 3]) -> Option<String> {
    const MODULES: &str = "org.apache.kafka.common.security";
    match (user, password, oauth) {
        (Some(user), Some(password), _) => {
            let (user, password) = (quoted(user), quoted(password));
            Some(format!("{MODULES}.plain.PlainLoginModule required username={user} password={password};"))
        }
        (_, _, Some(_)) => Some(format!("{MODULES}.oauthbearer.OAuthBearerLoginModule required;")),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(settings: &[(&str, &str)]) -> Vec<String> {
        let settings = settings.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let renamed = renamed(settings).expect("files that can be read");
        renamed.into_iter().map(|(key, value)| format!("{key}={value}")).collect()
    }

    #[test]
    fn settings_of_kcat_have_the_names_of_kafkas_clients() {
        let settings = [
            ("sasl.mechanisms", "PLAIN"),
            ("sasl.username", "ann"),
            ("sasl.password", "a\"\\b"),
            ("security.protocol", "sasl_ssl"),
            ("ssl.ca.location", "ca.pem"),
            ("ssl.endpoint.identification.algorithm", "none"),
        ];
        let expected = [
            "security.protocol=sasl_ssl",
            "ssl.endpoint.identification.algorithm=",
            "sasl.mechanism=PLAIN",
            "ssl.truststore.location=ca.pem",
            "ssl.truststore.type=PEM",
            "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username=\"ann\" \
             password=\"a\\\"\\\\b\";",
        ];
        assert_eq!(names(&settings), expected);
    }

    #[test]
    fn names_of_kafkas_clients_count_first() {
        let settings = [("sasl.mechanism", "PLAIN"), ("sasl.mechanisms", "GSSAPI"), ("linger.ms", "5")];
        assert_eq!(names(&settings), ["sasl.mechanism=PLAIN", "linger.ms=5"]);
    }

    #[test]
    fn kerberos_takes_the_keytab_or_else_the_ticket_cache() {
        let ann = ("sasl.kerberos.principal", "ann");
        assert!(names(&[ann])[1].ends_with(" useTicketCache=true;"));
        assert!(
            names(&[ann, ("sasl.kerberos.keytab", "k")])[1].ends_with(" keyTab=\"k\" principal=\"ann\";")
        );
        assert_eq!(names(&[ann, ("sasl.mechanisms", "PLAIN")]), ["sasl.mechanism=PLAIN"]);
        assert_eq!(names(&[("sasl.mechanism", "GSSAPI")]), ["sasl.mechanism=GSSAPI"]);
    }

    #[test]
    fn one_file_may_have_a_key_and_its_certificate() {
        let block = |label| format!("-----BEGIN {label}-----\nAA==\n-----END {label}-----\n");
        let (key, certificate) = (block("PRIVATE KEY"), block("CERTIFICATE"));
        let both = format!("{key}{certificate}");
        assert_eq!(FILES.map(|(name, _)| blocks_for(name, &both)), [certificate, key]);
    }

    #[test]
    fn keys_and_certificates_are_read_from_their_files() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path().join("key.pem");
        std::fs::write(&path, "secret").expect("written");
        let path = path.to_string_lossy();
        let found = names(&[("ssl.key.location", &*path), ("ssl.key.password", "x")]);
        assert_eq!(found, ["ssl.key.password=x", "ssl.keystore.key=secret", "ssl.keystore.type=PEM"]);
        let missing = vec![("ssl.certificate.location".to_owned(), "/nowhere".to_owned())];
        assert!(renamed(missing).is_err_and(|told| told.starts_with("ssl.certificate.location=/nowhere: ")));
    }
}
