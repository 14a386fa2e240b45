//! The settings of Aiven's `AzureBlobStorage`.

use security::Secret;
use web::client::HttpAddress;

use super::{Environment, PlugIn, SettingError};

const CONTAINER: &str = "storage.azure.container.name";
const CONNECTION: &str = "storage.azure.connection.string";
const ACCOUNT: &str = "storage.azure.account.name";
const ENDPOINT: &str = "storage.azure.endpoint.url";
/// The keys, and the names of the same values in a connection string.
const FIELDS: [(&str, &str); 4] = [
    (ACCOUNT, "AccountName"),
    ("storage.azure.account.key", "AccountKey"),
    ("storage.azure.sas.token", "SharedAccessSignature"),
    (ENDPOINT, "BlobEndpoint"),
];
/// The variables of a service principal, a workload identity or a managed identity.
const IDENTITY: [&str; 5] = [
    "AZURE_CLIENT_ID",
    "AZURE_TENANT_ID",
    "AZURE_CLIENT_SECRET",
    "AZURE_FEDERATED_TOKEN_FILE",
    "AZURE_AUTHORITY_HOST",
];
/// Where Container Apps and App Service issue the tokens of a managed identity. The library reads `IDENTITY_HEADER` by itself.
const IDENTITY_ENDPOINT: &str = "IDENTITY_ENDPOINT";
/// The library does not know this variable, and would use the identity of the machine in its place.
const CERTIFICATE: &str = "AZURE_CLIENT_CERTIFICATE_PATH";
const KEY: &str = "AZURE_STORAGE_ACCOUNT_KEY";
const TOKEN: &str = "AZURE_STORAGE_SAS_TOKEN";

/// A container of Azure Blob Storage.
#[derive(Clone, Debug)]
#[allow(missing_docs, reason = "the names say it")]
pub struct AzureSettings {
    pub account: String,
    pub container: String,
    pub service: HttpAddress,
    /// By the names that Azure's libraries have for them in the environment.
    pub credentials: Vec<(&'static str, Secret)>,
    /// Where these come from, in words.
    pub origin: &'static str,
}

impl AzureSettings {
    pub(super) fn read(plug_in: &PlugIn<'_>, environment: Environment<'_>) -> Result<Self, SettingError> {
        let container = plug_in.required(CONTAINER)?;
        plug_in.check_name(CONTAINER, container)?;
        let connection = plug_in.get(CONNECTION);
        if let Some((key, _)) =
            FIELDS.iter().find(|(key, _)| plug_in.get(key).is_some() && connection.is_some())
        {
            return Err(plug_in.wrong(key, format!("it cannot be set together with {CONNECTION}")));
        }
        let in_connection = |name: &str| {
            let mut fields = connection?.split(';').filter_map(|field| field.trim().split_once('='));
            fields.find(|(field, _)| field.eq_ignore_ascii_case(name)).map(|(_, value)| value)
        };
        let [account, key, token, endpoint] =
            FIELDS.map(|(key, name)| plug_in.get(key).or_else(|| in_connection(name)));
        if account.is_none() && (key.is_some() || endpoint.is_none()) {
            return Err(plug_in.wrong(ACCOUNT, "it is not set"));
        }
        let account = account.unwrap_or_default();
        plug_in.check_name(ACCOUNT, account)?;
        let usual = format!(
            "{}://{account}.blob.{}",
            in_connection("DefaultEndpointsProtocol").unwrap_or("https"),
            in_connection("EndpointSuffix").unwrap_or("core.windows.net")
        );
        let (credentials, origin) = match (key, token) {
            (Some(key), _) => (vec![(KEY, key.into())], "a key in the settings"),
            (None, Some(token)) => (vec![(TOKEN, token.into())], "a token in the settings"),
            (None, None) if connection.is_some() => {
                return Err(plug_in.wrong(CONNECTION, "it needs AccountKey or SharedAccessSignature"));
            }
            (None, None) => {
                if environment(CERTIFICATE).is_some_and(|path| !path.is_empty())
                    && environment("AZURE_CLIENT_SECRET").is_none()
                {
                    return Err(SettingError::new(
                        CERTIFICATE,
                        "certificate authentication is not supported",
                    ));
                }
                let set =
                    IDENTITY.into_iter().filter_map(|name| Some((name, environment(name)?.trim().into())));
                match environment(IDENTITY_ENDPOINT).filter(|url| !url.trim().is_empty()) {
                    Some(url) => (
                        set.chain([(IDENTITY_ENDPOINT, url.trim().into())]).collect(),
                        "the identity in AZURE_CLIENT_ID, or the one at IDENTITY_ENDPOINT",
                    ),
                    None => (set.collect(), "the identity in AZURE_CLIENT_ID, or that of this machine"),
                }
            }
        };
        let service = plug_in.endpoint(ENDPOINT, endpoint.unwrap_or(&usual))?;
        Ok(Self {
            account: account.to_owned(),
            container: container.to_owned(),
            service,
            credentials,
            origin,
        })
    }

    /// Whether the credentials are in the settings.
    pub(crate) fn has_key(&self) -> bool {
        self.credentials.iter().any(|(name, _)| [KEY, TOKEN].contains(name))
    }
}
