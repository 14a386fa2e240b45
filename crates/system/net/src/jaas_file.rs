//! The JAAS file that Kafka's users name by an option of Java: `KAFKA_OPTS=-Djava.security.auth.login.config=FILE`.

use security::jaas::{JaasError, JaasFile};
use security::java_options::{self, system_property};

const OPTION: &str = "java.security.auth.login.config";

/// A JAAS file, and where it is.
#[derive(Clone, Debug)]
pub struct NamedJaasFile {
    /// As the option has it.
    pub path: String,
    /// Its login modules.
    pub modules: JaasFile,
}

impl NamedJaasFile {
    /// Reads the file on the calling thread; `None` if the variable of this process names none.
    ///
    /// # Errors
    /// Names the file, and says why it cannot be used.
    pub fn of_process() -> Result<Option<Self>, String> {
        let options = std::env::var(java_options::VARIABLE).unwrap_or_default();
        let Some(path) = system_property(&options, OPTION).map(without_scheme) else { return Ok(None) };
        let text = std::fs::read(path).map_err(|error| error.to_string());
        let modules = text.and_then(|text| parse(&text).map_err(|error| error.to_string()));
        match modules.map(|modules| modules.expanded(&|name| property(&options, name))) {
            Ok(modules) => Ok(Some(Self { path: path.to_owned(), modules })),
            Err(reason) => Err(format!("the file {path} of {OPTION}: {reason}")),
        }
    }
}

/// A system property of Java: from its options, or one that it sets itself.
fn property(options: &str, name: &str) -> Option<String> {
    system_property(options, name).map(str::to_owned).or_else(|| match name {
        "/" | "file.separator" => Some("/".to_owned()),
        "user.home" => Some(std::env::home_dir()?.display().to_string()),
        "user.dir" => Some(std::env::current_dir().ok()?.display().to_string()),
        "user.name" => std::env::var("USER").ok(),
        _ => None,
    })
}

/// The path of a file that Java also takes as a URL, and with a second `=`, which says that no other file is read.
fn without_scheme(named: &str) -> &str {
    let named = named.strip_prefix('=').unwrap_or(named);
    let path = named.strip_prefix("file:").unwrap_or(named);
    path.strip_prefix("//").filter(|path| path.starts_with('/')).unwrap_or(path)
}

/// As in Java, a comment in another encoding than UTF-8 does no harm.
fn parse(bytes: &[u8]) -> Result<JaasFile, JaasError> {
    types::text::decode_lossy(bytes).parse()
}

#[cfg(test)]
mod tests {
    use security::jaas::LoginModule;

    use super::*;

    #[test]
    fn a_file_is_named_as_java_allows() {
        for named in ["/etc/jaas.conf", "=/etc/jaas.conf", "file:/etc/jaas.conf", "=file:///etc/jaas.conf"] {
            assert_eq!(without_scheme(named), "/etc/jaas.conf", "{named}");
        }
        assert_eq!(without_scheme("jaas.conf"), "jaas.conf");
    }

    #[test]
    fn files_of_editors_are_read() {
        let section = b"KafkaClient { org.apache.kafka.common.security.plain.PlainLoginModule required username=ann; };";
        for begins in [&b"\xef\xbb\xbf"[..], b"// Gesch\xe4ftsstelle\r\n"] {
            let file = parse(&[begins, section].concat()).expect("well formed");
            assert!(file.of_client(LoginModule::Plain).is_some(), "{begins:?}");
        }
    }
}
