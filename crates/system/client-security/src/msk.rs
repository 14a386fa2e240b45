//! The tokens of logins at Amazon MSK. Each is signed anew, so keys that another program renews in a file are picked up.

use io::{Blocking, BoxFuture, Clock};
use net::client::TokenSource;
use security::Secret;
use security::aws::msk::{self, FILE_OPTION, KeySource};
use security::aws::{AwsKeys, KEY_VARIABLES, profile};
use security::jaas::JaasConfig;

pub(crate) struct MskTokens {
    keys: Keys,
    region: String,
}

#[derive(Clone)]
enum Keys {
    Fixed(AwsKeys),
    Profile { path: String, heading: String },
}

impl MskTokens {
    /// Fails if there is no region, or if there are no keys now.
    pub(crate) fn new(jaas: &JaasConfig, servers: &str) -> Result<Self, String> {
        let option = |name| jaas.option(name).map(|value| value.reveal().trim().to_owned());
        let region = option("awsRegion").or_else(|| msk::region_in(servers).map(str::to_owned));
        let region = region.or_else(|| variable("AWS_REGION")).or_else(|| variable("AWS_DEFAULT_REGION"));
        let region = region
            .ok_or("the names of the brokers have no region of AWS, so the option awsRegion is needed")?;
        let profile = |path, name: Option<String>| Keys::Profile {
            path,
            heading: format!("[{}]", name.as_deref().unwrap_or("default")),
        };
        let keys = match (
            KeySource::of(jaas)?,
            option("awsProfileName"),
            AwsKeys::named(&variable, KEY_VARIABLES),
        ) {
            (KeySource::Options(keys), ..) | (KeySource::Process, None, Some(keys)) => Keys::Fixed(keys),
            (KeySource::File(path), name, _) => profile(path, name),
            (KeySource::Process, name, _) => {
                let usual = || variable("HOME").unwrap_or_default() + "/.aws/credentials";
                profile(
                    variable("AWS_SHARED_CREDENTIALS_FILE").unwrap_or_else(usual),
                    name.or_else(|| variable("AWS_PROFILE")),
                )
            }
        };
        let remedy = format!(
            "MSK needs keys in AWS_ACCESS_KEY_ID, in awsAccessKeyId, or in {FILE_OPTION}; roles of machines are not asked"
        );
        keys.clone().read().map_err(|reason| format!("{reason}. {remedy}"))?;
        Ok(Self { keys, region })
    }
}

impl Keys {
    fn read(self) -> Result<AwsKeys, String> {
        let (path, heading) = match self {
            Self::Fixed(keys) => return Ok(keys),
            Self::Profile { path, heading } => (path, heading),
        };
        let file = std::fs::read(&path).map_err(|error| format!("{path}: {error}"))?;
        let entries = profile::entries(&file, &[&heading]).map_err(|reason| format!("{path}: {reason}"))?;
        profile::keys(&entries).ok_or_else(|| format!("{path} has no keys below {heading}"))
    }
}

impl TokenSource for MskTokens {
    fn token(&self) -> BoxFuture<'_, Result<Secret, String>> {
        let keys = self.keys.clone();
        Box::pin(async move {
            let keys = Blocking::Threads.run(move || keys.read()).await?;
            Ok(msk::token(&keys, &self.region, Clock::System.now_ms() / 1000))
        })
    }
}

fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty())
}

#[cfg(test)]
mod tests {
    use net::client::{Connector, SaslLogin};
    use security::base64;

    use crate::ClientSecurity;

    #[tokio::test]
    async fn each_login_is_signed_with_the_keys_that_the_file_has_then() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let write = |id| {
            std::fs::write(&file, format!("[a]\naws_access_key_id={id}\naws_secret_access_key=s")).unwrap()
        };
        let options = format!("awsCredentialsFile={:?} awsProfileName=a", file.path());
        let jaas = format!("software.amazon.msk.auth.iam.IAMLoginModule required {options};");
        let read = || {
            ClientSecurity::new(Connector::Tcp, |key| match key {
                "bootstrap.servers" => "b-1.a.c2.kafka.eu-west-1.amazonaws.com:9098",
                "security.protocol" => "SASL_PLAINTEXT",
                "sasl.mechanism" => "AWS_MSK_IAM",
                "sasl.jaas.config" => &jaas,
                _ => "",
            })
        };
        assert!(read().unwrap_err().reason.contains("no keys below [a]"));
        write("first");
        let Some(SaslLogin::OauthBearer { tokens, .. }) = read().unwrap().login else {
            panic!("another login")
        };
        for id in ["first", "second"] {
            write(id);
            let url = String::from_utf8(base64::decode_url(tokens.token().await.unwrap().reveal()).unwrap())
                .unwrap();
            assert!(
                url.starts_with("https://kafka.eu-west-1.") && url.contains(&format!("Credential={id}%2F")),
                "{url}"
            );
        }
    }
}
