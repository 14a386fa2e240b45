//! Who asks S3: the keys in the settings or in their file, or the first source in the order of the SDK for Java.

use std::fmt;
use std::io::ErrorKind;

use security::Secret;
use security::aws::{KEY_VARIABLES, profile};
use security::java_options::{self, system_property};

use super::{AwsKeys, Environment, PlugIn, SettingError, read_aws_keys};

const ID: &str = "storage.aws.access.key.id";
const SECRET: &str = "storage.aws.secret.access.key";
const TOKEN: &str = "storage.aws.session.token";
const FILE: &str = "storage.aws.credentials.file";
const PROVIDER: &str = "storage.aws.credentials.provider.class";
const PACKAGE: &str = "software.amazon.awssdk.auth.credentials.";

type Source = fn(Environment<'_>) -> Result<Option<Credentials>, SettingError>;

/// Each with the class that uses it alone.
const SOURCES: [(&str, Source); 6] = [
    ("SystemPropertyCredentialsProvider", of_java_options),
    ("EnvironmentVariableCredentialsProvider", of_variables),
    ("WebIdentityTokenFileCredentialsProvider", of_web_identity),
    ("ProfileCredentialsProvider", of_profile),
    ("ContainerCredentialsProvider", of_container),
    ("InstanceProfileCredentialsProvider", of_instance),
];

/// Variables that choose an identity, each with the property of Java that the SDK prefers to the variable.
const PROPERTIES: [(&str, &str); 11] = [
    ("AWS_PROFILE", "aws.profile"),
    ("AWS_SHARED_CREDENTIALS_FILE", "aws.sharedCredentialsFile"),
    ("AWS_CONFIG_FILE", "aws.configFile"),
    ("AWS_ROLE_ARN", "aws.roleArn"),
    ("AWS_ROLE_SESSION_NAME", "aws.roleSessionName"),
    ("AWS_WEB_IDENTITY_TOKEN_FILE", "aws.webIdentityTokenFile"),
    ("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "aws.containerCredentialsPath"),
    ("AWS_CONTAINER_CREDENTIALS_FULL_URI", "aws.containerCredentialsFullUri"),
    ("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", "aws.containerAuthorizationTokenFile"),
    ("AWS_EC2_METADATA_DISABLED", "aws.disableEc2Metadata"),
    ("AWS_EC2_METADATA_SERVICE_ENDPOINT", "aws.ec2MetadataServiceEndpoint"),
];

/// The credentials for S3, or where they are fetched.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub enum Credentials {
    Keys {
        keys: AwsKeys,
        origin: String,
    },
    /// The path of a file with keys, which may change while the node runs.
    File(String),
    /// A service account of Kubernetes, whose token STS exchanges.
    WebIdentity {
        token_file: String,
        role: String,
        session: Option<String>,
        /// The URL of STS, which [`super::S3Settings`] sets, because it depends on the region.
        sts: String,
    },
    /// A task of ECS.
    Task {
        path: String,
    },
    /// A pod of EKS.
    Pod {
        url: String,
        token_file: String,
    },
    /// A machine of EC2; `None` for the usual address of its metadata.
    Instance {
        endpoint: Option<String>,
    },
}

impl Credentials {
    pub(super) fn find(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let found = Self::first(plug_in, environment)?;
        // The id and the token become headers.
        if let Self::Keys { keys: AwsKeys { id, token, .. }, .. } = &found
            && !token.iter().chain([id]).all(|it| it.reveal().bytes().all(|byte| byte.is_ascii_graphic()))
        {
            return Err(SettingError::new(
                found.to_string(),
                "an id and a token may only have visible ASCII",
            ));
        }
        Ok(found)
    }

    fn first(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let class = plug_in.get(PROVIDER);
        let mut chosen = [ID, FILE, PROVIDER].into_iter().filter(|key| plug_in.get(key).is_some());
        if let (Some(first), Some(second)) = (chosen.next(), chosen.next()) {
            return Err(plug_in.wrong(second, format!("it cannot be set together with {first}")));
        }
        let token = plug_in.get(TOKEN).map(Secret::from);
        if plug_in.get(ID).or(plug_in.get(SECRET)).is_some() {
            let (id, secret) = (plug_in.required(ID)?.into(), plug_in.required(SECRET)?.into());
            return Ok(Self::Keys { keys: AwsKeys { id, secret, token }, origin: "the settings".to_owned() });
        }
        if token.is_some() {
            return Err(plug_in.wrong(TOKEN, format!("it needs {ID} and {SECRET}")));
        }
        if let Some(path) = plug_in.get(FILE) {
            read_aws_keys(path).map_err(|reason| plug_in.wrong(FILE, reason))?;
            return Ok(Self::File(path.to_owned()));
        }
        let only = class
            .map(|it| it.strip_prefix(PACKAGE).unwrap_or(it))
            .filter(|it| *it != "DefaultCredentialsProvider");
        if only.is_some_and(|only| SOURCES.iter().all(|(name, _)| *name != only)) {
            return Err(plug_in.wrong(
                PROVIDER,
                format!("only the providers in {PACKAGE}* for variables, files and roles are supported"),
            ));
        }
        let set = |name: &str| setting(environment, name);
        let mut sources = SOURCES.iter().filter(|(name, _)| only.is_none_or(|only| only == *name));
        let found = sources.find_map(|(_, source)| source(&set).transpose());
        found.unwrap_or_else(|| {
            Err(plug_in.wrong(
                only.map_or(ID, |_| PROVIDER),
                "there are no credentials here, nor in the environment",
            ))
        })
    }
}

/// The value of a variable, or that of its property in `KAFKA_OPTS`.
fn setting(environment: Environment<'_>, variable: &str) -> Option<String> {
    let options = environment(java_options::VARIABLE).unwrap_or_default();
    let property =
        PROPERTIES.iter().find(|it| it.0 == variable).and_then(|it| system_property(&options, it.1));
    let value = property.map(str::to_owned).or_else(|| environment(variable))?;
    // Secrets of Kubernetes often end with a line feed.
    Some(value.trim().to_owned()).filter(|value| !value.is_empty())
}

/// `names` are those of the id, the secret and the token of a session.
fn keys(get: impl Fn(&str) -> Option<String>, names: [&str; 3], origin: &str) -> Option<Credentials> {
    Some(Credentials::Keys { keys: AwsKeys::named(&get, names)?, origin: origin.to_owned() })
}

fn of_java_options(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    let options = environment(java_options::VARIABLE).unwrap_or_default();
    let property = |name: &str| system_property(&options, name).map(str::to_owned);
    Ok(keys(property, ["aws.accessKeyId", "aws.secretAccessKey", "aws.sessionToken"], java_options::VARIABLE))
}

fn of_variables(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    Ok(keys(environment, KEY_VARIABLES, "the environment"))
}

fn of_web_identity(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    let (both, session) = (
        environment("AWS_WEB_IDENTITY_TOKEN_FILE").zip(environment("AWS_ROLE_ARN")),
        environment("AWS_ROLE_SESSION_NAME"),
    );
    Ok(both.map(|(token_file, role)| Credentials::WebIdentity {
        token_file,
        role,
        session,
        sts: String::new(),
    }))
}

/// A profile that is asked for but has no keys is an error: the next source would be another identity.
fn of_profile(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    let named = environment("AWS_PROFILE");
    let name = named.as_deref().unwrap_or("default");
    let (heading, long_heading) = (format!("[{name}]"), format!("[profile {name}]"));
    let path_of = |variable, usual| environment(variable).or_else(|| Some(environment("HOME")? + usual));
    let path = path_of("AWS_SHARED_CREDENTIALS_FILE", "/.aws/credentials").unwrap_or_default();
    // A service often may not enter its home directory.
    let is_visible = |path: &String| std::fs::metadata(path).is_ok();
    let config_path = path_of("AWS_CONFIG_FILE", "/.aws/config").filter(is_visible).unwrap_or_default();
    let entries = profile_entries(&path, &[&heading])?;
    // In `config`, only the default profile may have the short heading.
    let config_headings = [&long_heading, if name == "default" { &heading } else { &long_heading }];
    let config_entries = profile_entries(&config_path, &config_headings)?;
    let found =
        [(&path, &entries), (&config_path, &config_entries)].into_iter().find_map(|(path, entries)| {
            Some(Credentials::Keys { keys: profile::keys(entries)?, origin: format!("{heading} of {path}") })
        });
    if found.is_none() && (named.is_some() || !entries.is_empty()) {
        return Err(SettingError::new(
            path,
            format!("{heading} has no keys; profiles with roles, processes or SSO are not supported"),
        ));
    }
    Ok(found)
}

/// The entries below one of these headings; none if the file does not exist. A profile that is not supported is an error.
fn profile_entries(path: &str, headings: &[&String]) -> Result<Vec<(String, String)>, SettingError> {
    let file = match std::fs::read(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => return Err(SettingError::new(path, error)),
        file => file.unwrap_or_default(),
    };
    profile::entries(&file, headings).map_err(|reason| SettingError::new(path, reason))
}

fn of_container(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    const TOKEN_FILE: &str = "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE";
    if let Some(path) = environment("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") {
        return Ok(Some(Credentials::Task { path }));
    }
    let Some(url) = environment("AWS_CONTAINER_CREDENTIALS_FULL_URI") else { return Ok(None) };
    let token_file = environment(TOKEN_FILE).ok_or_else(|| SettingError::new(TOKEN_FILE, "it is not set"))?;
    Ok(Some(Credentials::Pod { url, token_file }))
}

fn of_instance(environment: Environment<'_>) -> Result<Option<Credentials>, SettingError> {
    let is_off = environment("AWS_EC2_METADATA_DISABLED").is_some_and(|it| it.eq_ignore_ascii_case("true"));
    Ok((!is_off)
        .then(|| Credentials::Instance { endpoint: environment("AWS_EC2_METADATA_SERVICE_ENDPOINT") }))
}

impl fmt::Display for Credentials {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Keys { origin, .. } => write!(f, "keys in {origin}"),
            Self::File(path) => write!(f, "keys in {path}"),
            Self::WebIdentity { role, .. } => write!(f, "the role {role}"),
            Self::Task { .. } | Self::Pod { .. } => f.write_str("the role of this container"),
            Self::Instance { .. } => f.write_str("the role of this machine"),
        }
    }
}
