//! The login at Amazon MSK with IAM: OAUTHBEARER with a signed URL as its token. MSK also takes it from clients whose settings name the
//! mechanism `AWS_MSK_IAM`.

use super::{ALGORITHM, AwsKeys, Signing, sha256};
use crate::jaas::JaasConfig;
use crate::{Secret, base64};

/// The classes of AWS's library for Java that the settings of a client may name, each with its key.
pub const CLASSES: [(&str, &str); 3] = [
    ("sasl.client.callback.handler.class", "software.amazon.msk.auth.iam.IAMClientCallbackHandler"),
    ("sasl.client.callback.handler.class", BEARER_HANDLER),
    ("sasl.login.callback.handler.class", BEARER_HANDLER),
];
/// The option of the login module with the path of a file of profiles.
pub const FILE_OPTION: &str = "awsCredentialsFile";
const BEARER_HANDLER: &str = "software.amazon.msk.auth.iam.IAMOAuthBearerLoginCallbackHandler";
const KEY_OPTIONS: [&str; 3] = ["awsAccessKeyId", "awsSecretAccessKey", "awsSessionToken"];
const OTHER_OPTIONS: [&str; 7] = [
    FILE_OPTION,
    "awsProfileName",
    "awsRegion",
    "awsStsRegion",
    "awsDebugCreds",
    "awsMaxRetries",
    "awsMaxBackOffTimeMs",
];

/// Whether the settings of a client choose this login.
pub fn is_chosen<'a>(get: impl Fn(&'static str) -> &'a str) -> bool {
    let mechanism = get("sasl.mechanism").trim();
    mechanism.eq_ignore_ascii_case("AWS_MSK_IAM")
        || mechanism.eq_ignore_ascii_case("OAUTHBEARER")
            && CLASSES.iter().any(|(key, _)| get(key).trim() == BEARER_HANDLER)
}

/// Where the keys of a login are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeySource {
    /// In the options of the login module.
    Options(AwsKeys),
    /// In a file of profiles with this path.
    File(String),
    /// In the variables or the home directory of the process.
    Process,
}

impl KeySource {
    /// # Errors
    /// For an option that is not supported: without it, the login might be that of another identity.
    pub fn of(jaas: &JaasConfig) -> Result<Self, String> {
        let is_known = |name: &&str| KEY_OPTIONS.iter().chain(&OTHER_OPTIONS).any(|known| known == name);
        if let Some(name) = jaas.options_after("").map(|(name, _)| name).find(|name| !is_known(name)) {
            return Err(format!(
                "the option {name} is not supported; give the keys of the identity, or keep those of a role in {FILE_OPTION}"
            ));
        }
        let get = |name: &str| jaas.option(name).map(|value| value.reveal().trim().to_owned());
        match (AwsKeys::named(&get, KEY_OPTIONS), get(FILE_OPTION)) {
            (Some(keys), None) => Ok(Self::Options(keys)),
            _ if KEY_OPTIONS.iter().any(|name| get(name).is_some()) => Err(format!(
                "awsAccessKeyId and awsSecretAccessKey need each other, and exclude {FILE_OPTION}"
            )),
            (_, path) => Ok(path.filter(|path| !path.is_empty()).map_or(Self::Process, Self::File)),
        }
    }
}

/// The region in the name of the first broker, such as `b-1.events.abc123.c2.kafka.eu-west-1.amazonaws.com:9098`.
pub fn region_in(servers: &str) -> Option<&str> {
    let (start, _) = servers.split(',').next()?.rsplit_once(".amazonaws.com")?;
    start.rsplit_once('.').map(|(_, region)| region)
}

/// A token that holds for 15 minutes from `seconds` since 1970.
pub fn token(keys: &AwsKeys, region: &str, seconds: i64) -> Secret {
    let (signing, host) =
        (Signing::new(seconds, region, "kafka-cluster"), format!("kafka.{region}.amazonaws.com"));
    let credential = escaped(&format!("{}/{}", keys.id.reveal(), signing.scope));
    let session = keys
        .token
        .as_ref()
        .map(|it| format!("&X-Amz-Security-Token={}", escaped(it.reveal())))
        .unwrap_or_default();
    let query = format!(
        "Action=kafka-cluster%3AConnect&X-Amz-Algorithm={ALGORITHM}&X-Amz-Credential={credential}&X-Amz-Date={}&X-Amz-Expires=900\
         {session}&X-Amz-SignedHeaders=host",
        signing.time
    );
    let signature = signing
        .signature(keys.secret.reveal(), &format!("GET\n/\n{query}\nhost:{host}\n\nhost\n{}", sha256("")));
    base64::encode_url(
        format!("https://{host}/?{query}&X-Amz-Signature={signature}&User-Agent=milena").as_bytes(),
    )
    .into()
}

fn escaped(text: &str) -> String {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    text.bytes()
        .map(|byte| if is_plain(byte) { char::from(byte).to_string() } else { format!("%{byte:02X}") })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_signatures_are_those_of_aws_msk_iam_sasl_signer_python_1_0_2() {
        for (session, signature) in [
            (None, "66e576d70b97e094afc1fa8cafff9a525004155996a53c779b607387c4e71ca8"),
            (Some("a/b+c= d~"), "2d1cb437e7afb6e3a4463b83b105a2c8d20ffe7d3e3c782541757468f5a56fc2"),
        ] {
            let keys = AwsKeys { id: "ann".into(), secret: "tiger".into(), token: session.map(Secret::from) };
            let url = base64::decode_url(token(&keys, "eu-west-1", 1_772_600_767).reveal()).unwrap();
            let url = String::from_utf8(url).unwrap();
            assert!(
                url.starts_with("https://kafka.eu-west-1.amazonaws.com/?") && url.contains(signature),
                "{url}"
            );
        }
    }

    #[test]
    fn the_names_of_brokers_have_the_region() {
        assert_eq!(region_in("b-1.a.abc.c2.kafka.cn-north-1.amazonaws.com.cn:9098,b:1"), Some("cn-north-1"));
        assert_eq!(region_in("boot-abc.c1.kafka-serverless.us-east-1.amazonaws.com:9098"), Some("us-east-1"));
        assert_eq!(region_in("localhost:9098"), None);
    }

    #[test]
    fn no_other_identity_takes_the_place_of_a_role_or_of_half_a_key() {
        let of = |options| {
            KeySource::of(
                &format!("software.amazon.msk.auth.iam.IAMLoginModule required {options};").parse().unwrap(),
            )
        };
        assert_eq!(of("awsDebugCreds=true"), Ok(KeySource::Process));
        assert_eq!(of("awsCredentialsFile=\"/a\""), Ok(KeySource::File("/a".to_owned())));
        assert!(
            of("awsRoleArn=\"a\"").unwrap_err().contains("awsRoleArn") && of("awsAccessKeyId=a").is_err()
        );
    }
}
