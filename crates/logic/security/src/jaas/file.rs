//! JAAS files, which Kafka finds by Java's option `java.security.auth.login.config`: sections with login modules.
//!
//! ```text
//! KafkaServer {
//!   org.apache.kafka.common.security.plain.PlainLoginModule required username="admin" password="a" user_ann="b";
//! };
//! ```

use std::collections::BTreeMap;
use std::str::FromStr;

use super::tokens::{Token, Tokens};
use super::{JaasConfig, JaasError, LoginModule};

/// The login modules of a file that Kafka has for SASL. Others, such as ZooKeeper's, are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JaasFile(BTreeMap<String, Vec<JaasConfig>>);

impl JaasFile {
    /// A login module for a listener: in the section `<listener>.KafkaServer`, or if there is none, in `KafkaServer`.
    pub fn of_listener(&self, listener: &str, module: LoginModule) -> Option<&JaasConfig> {
        const COMMON: &str = "KafkaServer";
        let own = format!("{}.{COMMON}", listener.to_lowercase());
        self.find(if self.0.contains_key(&own) { &own } else { COMMON }, module)
    }

    /// A login module for a client: in the section `KafkaClient`.
    pub fn of_client(&self, module: LoginModule) -> Option<&JaasConfig> {
        self.find("KafkaClient", module)
    }

    /// Replaces `${NAME}` in the options of Kerberos. An unknown name stays, and shows in the error about its file or principal.
    pub fn expanded(mut self, property: &dyn Fn(&str) -> Option<String>) -> Self {
        let modules = self.0.values_mut().flatten().filter(|config| config.module == LoginModule::Kerberos);
        for value in modules.flat_map(|config| config.options.values_mut()) {
            let mut text = String::new();
            for part in value.reveal().split_inclusive('}') {
                let named = part.strip_suffix('}').and_then(|part| part.split_once("${"));
                match named.and_then(|(before, name)| Some((before, property(name)?))) {
                    Some((before, found)) => text.extend([before, found.as_str()]),
                    None => text.push_str(part),
                }
            }
            *value = text.into();
        }
        self
    }

    fn find(&self, section: &str, module: LoginModule) -> Option<&JaasConfig> {
        self.0.get(section)?.iter().find(|config| config.module == module)
    }
}

impl FromStr for JaasFile {
    type Err = JaasError;

    fn from_str(text: &str) -> Result<Self, JaasError> {
        let mut tokens = Tokens::new(text);
        let mut sections = BTreeMap::new();
        while let Some(token) = tokens.next() {
            let (Token::Word(name), Some(Token::Open)) = (token, tokens.next()) else {
                return Err(JaasError::Form("a section does not begin with its name and {"));
            };
            let mut modules = Vec::new();
            loop {
                match tokens.next() {
                    Some(Token::Close) => break,
                    Some(Token::Word(module)) => match JaasConfig::read(&module, &mut tokens) {
                        Ok(config) => modules.push(config),
                        Err(JaasError::Module(_)) => {}
                        Err(error) => return Err(error),
                    },
                    _ => return Err(JaasError::Form("a section has no }; at its end")),
                }
            }
            if tokens.next() != Some(Token::Semicolon) {
                return Err(JaasError::Form("a section has no }; at its end"));
            }
            sections.insert(name, modules);
        }
        Ok(Self(sections))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"
        // Users of Kafka
        KafkaServer {
          org.apache.kafka.common.security.plain.PlainLoginModule required
            username="admin" password="a;}" user_admin="a;}";
          org.apache.kafka.common.security.scram.ScramLoginModule required username=node password=b;
          com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab="/x" principal="kafka/a@B";
        };
        inside.KafkaServer { org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="c"; };
        /* for ZooKeeper */
        Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="admin" password="d"; };
    "#;

    #[test]
    fn a_listener_has_its_own_section_or_the_common_one() {
        let file: JaasFile = FILE.parse().expect("well formed");
        let user = |listener, module| {
            let config = file.of_listener(listener, module);
            config.map(|config| config.credentials().map_or("", |(user, _)| user))
        };
        assert_eq!(user("OUTSIDE", LoginModule::Plain), Some("admin"));
        assert_eq!(user("OUTSIDE", LoginModule::Scram), Some("node"));
        assert_eq!(user("OUTSIDE", LoginModule::OauthBearer), None);
        assert_eq!(user("INSIDE", LoginModule::Plain), Some(""));
        assert_eq!(user("INSIDE", LoginModule::Scram), None, "its section replaces the common one");
        let kerberos = file.of_listener("OUTSIDE", LoginModule::Kerberos).expect("the third module");
        assert_eq!(kerberos.option("useKeyTab"), Some(&"true".into()));
        assert_eq!(kerberos.unknown_options().count(), 0);
        assert_eq!(file.of_client(LoginModule::Plain), None);
    }

    #[test]
    fn properties_are_expanded() {
        let file: JaasFile = FILE.replace("/x", "${a}/${b}/${a}${a").parse().expect("well formed");
        let file = file.expanded(&|name| (name == "a").then(|| "1".to_owned()));
        let kerberos = file.of_listener("OUTSIDE", LoginModule::Kerberos).expect("the third module");
        assert_eq!(kerberos.option("keyTab"), Some(&"1/${b}/1${a".into()));
    }

    #[test]
    fn a_malformed_file_is_refused_without_its_passwords() {
        let module = "org.apache.kafka.common.security.plain.PlainLoginModule required password=\"tiger\"";
        for text in [
            format!("KafkaServer {{ {module}; }}"),
            format!("KafkaServer {{ {module}; "),
            format!("KafkaServer {{ {module} }};"),
            format!("{module};"),
            "KafkaServer".to_owned(),
        ] {
            let told = text.parse::<JaasFile>().expect_err(&text).to_string();
            assert!(!told.contains("tiger"), "{told}");
        }
    }
}
