//! The settings of TLS, as Kafka's `ssl.*` keys have them.

use super::store_settings::{StorePurpose, StoreSettings};
use super::{TlsError, cipher_suites};

/// Settings of a listener or a client. [`TlsSettings::read`] checks them without reading a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsSettings {
    /// `ssl.keystore.*`: our private key and its certificates.
    pub key_store: Option<StoreSettings>,
    /// `ssl.truststore.*`: whom we trust; `None`: whom the operating system trusts.
    pub trust_store: Option<StoreSettings>,
    /// `ssl.client.auth`.
    pub client_auth: ClientAuth,
    /// `ssl.enabled.protocols`; not empty.
    pub protocols: Vec<TlsVersion>,
    /// `ssl.protocol`: clients use no newer version.
    pub client_version_max: TlsVersion,
    /// `ssl.cipher.suites` by Java's names; empty: all.
    pub cipher_suites: Vec<String>,
    /// Keys and values that are not supported, and were left out because others of the same key are.
    pub left_out: Vec<(&'static str, String)>,
    /// `ssl.endpoint.identification.algorithm`.
    pub endpoint_identification: EndpointIdentification,
    /// `ssl.allow.dn.changes`: a renewed certificate may have another distinguished name (KIP-978).
    pub allow_dn_changes: bool,
    /// `ssl.allow.san.changes`: a renewed certificate may lack alternative names of the old one (KIP-978).
    pub allow_san_changes: bool,
}

/// Whether clients of a listener have certificates.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClientAuth {
    /// They are not asked.
    #[default]
    None,
    /// Those without one are served, too.
    Requested,
    /// Those without one are refused.
    Required,
}

/// A version of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum TlsVersion {
    /// `TLSv1.2`.
    V1_2,
    /// `TLSv1.3`.
    V1_3,
}

/// Whether a client compares the name of the server with its certificate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum EndpointIdentification {
    /// `https`: as browsers do.
    #[default]
    Https,
    /// Empty: any certificate that is trusted is taken.
    Disabled,
    /// Any certificate is taken, trusted or not, as with PostgreSQL's `sslmode=require`. No key of Kafka gives this value.
    Unverified,
}

impl Default for TlsSettings {
    fn default() -> Self {
        Self {
            key_store: None,
            trust_store: None,
            client_auth: ClientAuth::default(),
            protocols: vec![TlsVersion::V1_2, TlsVersion::V1_3],
            client_version_max: TlsVersion::V1_3,
            cipher_suites: Vec::new(),
            left_out: Vec::new(),
            endpoint_identification: EndpointIdentification::default(),
            allow_dn_changes: false,
            allow_san_changes: false,
        }
    }
}

impl TlsSettings {
    /// Reads the settings. `get` gives the value of a key such as `ssl.keystore.location`, after it has looked for one with the
    /// prefix of a listener; `None` if it is not set.
    ///
    /// # Errors
    /// Names the key, what was found, and how to repair it.
    pub fn read(get: impl Fn(&str) -> Option<String>) -> Result<Self, TlsError> {
        refuse_java(&get)?;
        let mut left_out = Vec::new();
        let protocols = supported(
            &get,
            "ssl.enabled.protocols",
            TlsVersion::find,
            &["TLSv1.2", "TLSv1.3"],
            &mut left_out,
        )?;
        let provider = super::provider();
        let suites: Vec<String> =
            provider.cipher_suites.iter().map(|suite| cipher_suites::name(suite.suite())).collect();
        let find = |name: &str| cipher_suites::find(&provider, name).map(|_| name.to_owned());
        let suites: Vec<&str> = suites.iter().map(String::as_str).collect();
        let cipher_suites = supported(&get, "ssl.cipher.suites", find, &suites, &mut left_out)?;
        let default = Self::default();
        Ok(Self {
            key_store: StoreSettings::read(StorePurpose::KeyStore, &get)?,
            trust_store: StoreSettings::read(StorePurpose::TrustStore, &get)?,
            client_auth: ClientAuth::read(get("ssl.client.auth").as_deref())?,
            protocols: if protocols.is_empty() { default.protocols } else { protocols },
            client_version_max: match get("ssl.protocol").as_deref() {
                // Java's older name of the same.
                None | Some("TLS" | "SSL") => TlsVersion::V1_3,
                // In Java, it does not keep a listener from its ssl.enabled.protocols.
                Some(old @ ("SSLv3" | "TLSv1" | "TLSv1.1")) => {
                    left_out.push(("ssl.protocol", old.to_owned()));
                    TlsVersion::V1_3
                }
                Some(name) => TlsVersion::find(name).ok_or_else(|| {
                    let repair = "choose TLSv1.2 or TLSv1.3";
                    TlsError::new("ssl.protocol", name, "this version is not supported", repair)
                })?,
            },
            cipher_suites,
            left_out,
            endpoint_identification: EndpointIdentification::read(
                get("ssl.endpoint.identification.algorithm").as_deref(),
            )?,
            allow_dn_changes: read_flag(&get, "ssl.allow.dn.changes")?,
            allow_san_changes: read_flag(&get, "ssl.allow.san.changes")?,
        })
    }
}

/// The entries of a list that are supported. Kafka supports more: the others are left out as long as one remains, which makes
/// connections only safer.
fn supported<T>(
    get: &dyn Fn(&str) -> Option<String>,
    key: &'static str,
    find: impl Fn(&str) -> Option<T>,
    all: &[&str],
    left_out: &mut Vec<(&'static str, String)>,
) -> Result<Vec<T>, TlsError> {
    let text = get(key).unwrap_or_default();
    let (mut found, mut others) = (Vec::new(), Vec::new());
    for name in text.split(',').map(str::trim).filter(|name| !name.is_empty()) {
        match find(name) {
            Some(entry) => found.push(entry),
            None => others.push((key, name.to_owned())),
        }
    }
    if found.is_empty() && !others.is_empty() {
        let repair = format!("choose from {}", all.join(", "));
        return Err(TlsError::new(key, text, "nothing of this is supported", repair));
    }
    left_out.extend(others);
    Ok(found)
}

impl TlsVersion {
    fn find(name: &str) -> Option<Self> {
        match name {
            "TLSv1.2" => Some(Self::V1_2),
            "TLSv1.3" => Some(Self::V1_3),
            _ => None,
        }
    }
}

impl ClientAuth {
    fn read(text: Option<&str>) -> Result<Self, TlsError> {
        match text {
            None | Some("none") => Ok(Self::None),
            Some("requested") => Ok(Self::Requested),
            Some("required") => Ok(Self::Required),
            Some(other) => {
                let repair = "choose none, requested or required";
                Err(TlsError::new("ssl.client.auth", other, "the value is unknown", repair))
            }
        }
    }
}

impl EndpointIdentification {
    fn read(text: Option<&str>) -> Result<Self, TlsError> {
        match text {
            None => Ok(Self::Https),
            Some("") => Ok(Self::Disabled),
            Some(text) if text.eq_ignore_ascii_case("https") => Ok(Self::Https),
            Some(other) => {
                let key = "ssl.endpoint.identification.algorithm";
                let repair = "choose https, or leave it empty so that names are not compared";
                Err(TlsError::new(key, other, "the algorithm is unknown", repair))
            }
        }
    }
}

fn read_flag(get: &dyn Fn(&str) -> Option<String>, key: &str) -> Result<bool, TlsError> {
    match get(key).as_deref().map(str::trim) {
        None => Ok(false),
        Some(text) if text.eq_ignore_ascii_case("false") => Ok(false),
        Some(text) if text.eq_ignore_ascii_case("true") => Ok(true),
        Some(text) => Err(TlsError::new(key, text, "the value is unknown", "choose true or false")),
    }
}

/// Refuses settings that name classes of Java. Names of Java's own implementations say what happens here, too.
fn refuse_java(get: &dyn Fn(&str) -> Option<String>) -> Result<(), TlsError> {
    const KNOWN: [(&str, &[&str]); 4] = [
        (
            "ssl.engine.factory.class",
            &[
                "org.apache.kafka.common.security.ssl.DefaultSslEngineFactory",
                "org.apache.kafka.common.security.ssl.CommonNameLoggingSslEngineFactory",
            ],
        ),
        ("ssl.provider", &["SunJSSE"]),
        ("ssl.keymanager.algorithm", &["SunX509", "NewSunX509", "PKIX"]),
        ("ssl.trustmanager.algorithm", &["PKIX", "SunX509", "X509", "X.509"]),
    ];
    for (key, known) in KNOWN {
        if let Some(value) = get(key).filter(|value| !value.is_empty() && !known.contains(&value.as_str())) {
            return Err(TlsError::new(key, value, "Java classes are not loaded", "remove the key"));
        }
    }
    Ok(())
}
