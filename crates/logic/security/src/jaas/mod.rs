//! JAAS lines of a `server.properties` (`listener.name.NAME.MECHANISM.sasl.jaas.config`) and of clients
//! (`sasl.jaas.config`), read as data: `org.apache.kafka…PlainLoginModule required user_alice="secret";`.
//!
//! No class is ever loaded. Kafka's four login modules for SASL and that of MSK are known by their names, and every other name is refused
//! (CVE-2023-25194, CVE-2025-27818 and CVE-2025-27819 made Kafka load modules that run the code of strangers).

mod file;
mod initial_password;
mod tokens;

use std::collections::BTreeMap;
use std::str::FromStr;

pub use self::file::JaasFile;
pub use self::initial_password::has_initial_password;
use self::tokens::{Token, Tokens};
use crate::Secret;
use crate::sasl::{Extensions, InvalidExtension, Mechanism, PlainUsers, UnsecuredTokens};

const KERBEROS_OPTIONS: &str = "useKeyTab keyTab principal useTicketCache ticketCache renewTGT serviceName isInitiator \
    storeKey doNotPrompt debug refreshKrb5Config useFirstPass tryFirstPass storePass clearPass";

/// A login module that Kafka has for SASL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginModule {
    /// `PlainLoginModule`, for PLAIN.
    Plain,
    /// `ScramLoginModule`, for SCRAM.
    Scram,
    /// `OAuthBearerLoginModule`, for OAUTHBEARER.
    OauthBearer,
    /// Java's `Krb5LoginModule`, for GSSAPI.
    Kerberos,
    /// AWS's `IAMLoginModule`, for clients of MSK.
    MskIam,
}

/// A login module with its options, all of which may be secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JaasConfig {
    module: LoginModule,
    options: BTreeMap<String, Secret>,
}

/// What is wrong with a JAAS line. The line itself is not repeated, because it contains passwords.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JaasError {
    /// The form is not `MODULE required NAME="VALUE" …;`.
    #[error("not a JAAS configuration: {0}; expected MODULE required NAME=\"VALUE\" ...;")]
    Form(&'static str),
    /// The login module is none of [`LoginModule`].
    #[error(
        "the login module {0} is not supported: there are PlainLoginModule, ScramLoginModule and \
         OAuthBearerLoginModule of org.apache.kafka.common.security, and com.sun.security.auth.module.Krb5LoginModule"
    )]
    Module(String),
    /// `extension_NAME` with a name or a value that no message can contain.
    #[error("{0}")]
    Extension(#[from] InvalidExtension),
    /// An option has a value that it cannot have.
    #[error("the option {0} is not a number")]
    Number(&'static str),
}

impl FromStr for JaasConfig {
    type Err = JaasError;

    fn from_str(text: &str) -> Result<Self, JaasError> {
        let mut tokens = Tokens::new(text);
        let Some(Token::Word(module)) = tokens.next() else {
            return Err(JaasError::Form("the login module is missing"));
        };
        let config = Self::read(&module, &mut tokens)?;
        match tokens.next() {
            Some(_) => Err(JaasError::Form("there is something after the semicolon")),
            None => Ok(config),
        }
    }
}

fn options(tokens: &mut Tokens<'_>) -> Result<BTreeMap<String, Secret>, JaasError> {
    let mut options = BTreeMap::new();
    loop {
        let name = match tokens.next() {
            Some(Token::Word(name)) => name,
            Some(Token::Semicolon) => return Ok(options),
            None => return Err(JaasError::Form("the semicolon at the end is missing")),
            Some(_) => return Err(JaasError::Form("the name of an option is missing")),
        };
        let (Some(Token::Equals), Some(Token::Word(value))) = (tokens.next(), tokens.next()) else {
            return Err(JaasError::Form("an option has no value, or one that needs quotes"));
        };
        options.insert(name, Secret::from(value));
    }
}

impl LoginModule {
    /// The module of a mechanism.
    pub fn of(mechanism: Mechanism) -> Self {
        match mechanism {
            Mechanism::Plain => Self::Plain,
            Mechanism::Scram(_) => Self::Scram,
            Mechanism::OauthBearer => Self::OauthBearer,
            Mechanism::Gssapi => Self::Kerberos,
        }
    }

    fn from_class(name: &str) -> Result<Self, JaasError> {
        match name.strip_prefix("org.apache.kafka.common.security.") {
            Some("plain.PlainLoginModule") => Ok(Self::Plain),
            Some("scram.ScramLoginModule") => Ok(Self::Scram),
            Some("oauthbearer.OAuthBearerLoginModule") => Ok(Self::OauthBearer),
            None if name == "com.sun.security.auth.module.Krb5LoginModule" => Ok(Self::Kerberos),
            None if name == "software.amazon.msk.auth.iam.IAMLoginModule" => Ok(Self::MskIam),
            _ => Err(JaasError::Module(name.to_owned())),
        }
    }

    /// Whether the module has an option of this name.
    fn has(self, option: &str) -> bool {
        let begins = |prefixes: &[&str]| prefixes.iter().any(|prefix| option.starts_with(prefix));
        match self {
            Self::Plain => matches!(option, "username" | "password") || begins(&["user_"]),
            Self::Scram => matches!(option, "username" | "password" | "tokenauth"),
            Self::MskIam => begins(&["aws"]),
            Self::Kerberos => KERBEROS_OPTIONS.split(' ').any(|known| known == option),
            Self::OauthBearer => {
                matches!(option, "clientId" | "clientSecret" | "scope")
                    || begins(&["extension_", "ssl.", "unsecuredLogin", "unsecuredValidator"])
            }
        }
    }
}

impl JaasConfig {
    /// Reads what follows the name of a login module, up to its semicolon.
    fn read(module: &str, tokens: &mut Tokens<'_>) -> Result<Self, JaasError> {
        let flag = tokens.next();
        let known = |flag: &String| {
            let flags = ["required", "requisite", "sufficient", "optional"];
            flags.iter().any(|known| flag.eq_ignore_ascii_case(known))
        };
        if !matches!(&flag, Some(Token::Word(flag)) if known(flag)) {
            return Err(JaasError::Form("the word required is missing after the login module"));
        }
        let options = options(tokens)?;
        Ok(Self { module: LoginModule::from_class(module.trim())?, options })
    }

    /// `tokenauth="true"`: name and password are the id and the HMAC of a delegation token (KIP-48).
    pub fn is_delegation_token(&self) -> bool {
        let is_true = |value: &Secret| value.reveal().eq_ignore_ascii_case("true");
        self.module == LoginModule::Scram && self.option("tokenauth").is_some_and(is_true)
    }

    /// The login module.
    pub fn module(&self) -> LoginModule {
        self.module
    }

    /// The value of an option.
    pub fn option(&self, name: &str) -> Option<&Secret> {
        self.options.get(name)
    }

    /// The options whose names begin with a prefix, without it.
    pub fn options_after<'a>(&'a self, prefix: &'a str) -> impl Iterator<Item = (&'a str, &'a Secret)> {
        let options = self.options.iter();
        options.filter_map(move |(name, value)| Some((name.strip_prefix(prefix)?, value)))
    }

    /// The name and the password with which this side authenticates; `None` if one of them is missing.
    pub fn credentials(&self) -> Option<(&str, &Secret)> {
        Some((self.option("username")?.reveal(), self.option("password")?))
    }

    /// The users whom a server with PLAIN knows: `user_NAME="PASSWORD"`.
    pub fn users(&self) -> PlainUsers {
        let users = self.options_after("user_").filter(|_| self.module == LoginModule::Plain);
        users.map(|(name, password)| (name.to_owned(), password.clone())).collect()
    }

    /// The rules for tokens without a signature.
    ///
    /// # Errors
    /// If the option for the clock skew is not a number.
    pub fn unsecured_tokens(&self) -> Result<UnsecuredTokens, JaasError> {
        let option = |name: &str| self.option(name).map(|value| value.reveal().to_owned());
        UnsecuredTokens::from_options(option).map_err(JaasError::Number)
    }

    /// What a client with OAUTHBEARER adds to its token: `extension_NAME="VALUE"`.
    ///
    /// # Errors
    /// If a name or a value contains characters that it cannot have.
    pub fn extensions(&self) -> Result<Extensions, JaasError> {
        let mut extensions = Extensions::default();
        for (name, value) in self.options_after("extension_") {
            extensions.insert(name, value.reveal())?;
        }
        Ok(extensions)
    }

    /// The names of the options that the module does not have. Kafka ignores them; the node should say that it does.
    pub fn unknown_options(&self) -> impl Iterator<Item = &str> {
        self.options.keys().map(String::as_str).filter(|name| !self.module.has(name))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::sasl::Exchange;

    const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
    const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

    #[test]
    fn lines_are_read_as_by_kafka() {
        let golden = include_str!("../../testdata/jaas.tsv");
        let unquoted = |text: &str| serde_json::from_str::<String>(text).expect("a quoted text");
        let mut checked = 0;
        for line in golden.lines() {
            let mut columns = line.split('\t');
            let text = unquoted(columns.next().expect("a text"));
            let found = text.parse::<JaasConfig>();
            if columns.next() == Some("refused") {
                assert!(found.is_err(), "{line}\n{found:?}");
            } else {
                let expected: Vec<String> = columns.map(unquoted).collect();
                let found = found.expect(line);
                let options = found.options.iter().flat_map(|(name, value)| [name.as_str(), value.reveal()]);
                assert_eq!(options.collect::<Vec<_>>(), expected, "{line}");
            }
            checked += 1;
        }
        assert!(checked > 50, "{checked} lines");
    }

    #[test]
    fn a_server_finds_its_users_and_itself() {
        let text = format!(
            r#"{PLAIN} required username="admin" password="a" user_admin="a" user_ann="b" usr_bob="c";"#
        );
        let config: JaasConfig = text.parse().expect("well formed");
        assert_eq!(config.credentials(), Some(("admin", &Secret::from("a"))));
        assert_eq!(config.unknown_options().collect::<Vec<_>>(), ["usr_bob"]);
        let is_let_in =
            |message: &[u8]| Exchange::plain(Arc::new(config.users()), 100).step(message, 0).is_ok();
        assert!(is_let_in(b"\0ann\0b"));
        assert!(!is_let_in(b"\0bob\0c"));
        let debug = format!("{config:?}");
        assert!(!debug.contains("\"a\"") && debug.contains("hidden"), "{debug}");
    }

    #[test]
    fn cve_2023_25194_and_cve_2025_27818_no_module_of_others_is_taken() {
        for class in [
            "com.sun.security.auth.module.JndiLoginModule",
            "com.sun.security.auth.module.LdapLoginModule",
            "org.example.PlainLoginModule",
            "PlainLoginModule",
        ] {
            let found = format!("{class} required user.provider.url=\"x\";").parse::<JaasConfig>();
            assert_eq!(found, Err(JaasError::Module(class.to_owned())));
        }
    }

    #[test]
    fn tokenauth_marks_a_delegation_token() {
        let with = |value: &str| format!("{SCRAM} required tokenauth={value};").parse::<JaasConfig>();
        assert!(with("True").is_ok_and(|it| it.is_delegation_token()));
        assert!(with("false").is_ok_and(|it| !it.is_delegation_token()));
    }

    #[test]
    fn an_error_does_not_repeat_a_password() {
        for text in [
            format!("{PLAIN} required password=top secret;"),
            format!("{PLAIN} required password=\"top\" secret"),
            format!("{PLAIN} secret password=top;"),
            format!("{PLAIN} required password=top; secret"),
        ] {
            let told = text.parse::<JaasConfig>().expect_err(&text).to_string();
            assert!(!told.contains("secret") && !told.contains("top"), "{told}");
        }
    }
}
