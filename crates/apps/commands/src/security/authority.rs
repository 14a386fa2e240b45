//! A certificate authority for the nodes of one cluster.

use std::net::IpAddr;
use std::time::Duration;

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, Error, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, date_time_ymd,
};
use security::der::{DerError, DerReader, tag};

/// The name of every authority that this command makes. A node does not look at it: what counts is the signature.
const NAME: &str = "Milena cluster authority";
/// How long the certificate of an authority is valid.
const DAYS: u32 = 3650;
const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// A private key with its certificate, both as PEM.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) key: String,
    pub(crate) certificate: String,
}

/// The key that signs certificates.
pub(crate) struct Authority {
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    /// A new authority, and its own certificate, which clients trust.
    pub(crate) fn new(now_ms: i64) -> Result<(Self, Identity), Error> {
        let key = KeyPair::generate()?;
        let params = params(now_ms, DAYS);
        let certificate = params.self_signed(&key)?.pem();
        let identity = Identity { key: key.serialize_pem(), certificate };
        Ok((Self { issuer: Issuer::new(params, key) }, identity))
    }

    /// The authority with this private key.
    pub(crate) fn from_key(pem: &str) -> Result<Self, Error> {
        Ok(Self { issuer: Issuer::new(params(0, DAYS), KeyPair::from_pem(pem)?) })
    }

    /// Its private key, as PEM.
    pub(super) fn key(&self) -> String {
        self.issuer.key().serialize_pem()
    }

    /// A key and a certificate for a node that has these names and addresses.
    pub(crate) fn node(&self, names: &[String], now_ms: i64, days: u32) -> Result<Identity, Error> {
        let key = KeyPair::generate()?;
        let mut params = CertificateParams::new(names)?;
        params.distinguished_name = named(&names[0]);
        limit(&mut params, now_ms, days);
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        // A node is a client of the others.
        params.extended_key_usages =
            vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        params.use_authority_key_identifier_extension = true;
        let certificate = params.signed_by(&key, &self.issuer)?.pem();
        Ok(Identity { key: key.serialize_pem(), certificate })
    }
}

/// The first certificate of a chain, as PEM.
pub(super) fn first_certificate(chain: &str) -> Option<&str> {
    chain.split_inclusive("-----END CERTIFICATE-----").next()
}

/// The names and addresses in the first certificate of a chain, as [`Authority::node`] got them; `None` if it has none.
pub(super) fn names(chain: &str) -> Option<Vec<String>> {
    let lines = first_certificate(chain)?.lines().map(str::trim).filter(|line| !line.starts_with('-'));
    let der = types::base64::decode(&lines.collect::<String>())?;
    alternative_names(&der).ok().filter(|names| !names.is_empty())
}

/// RFC 5280, 4.2.1.6.
fn alternative_names(certificate: &[u8]) -> Result<Vec<String>, DerError> {
    let mut fields = DerReader::new(certificate).sequence()?.sequence()?;
    let mut extensions = loop {
        let field = fields.value()?;
        if field.tag == tag::context_constructed(3) {
            break DerReader::new(field.content).sequence()?;
        }
    };
    let mut entries = loop {
        let mut extension = extensions.sequence()?;
        if extension.object_identifier()? == "2.5.29.17" {
            break extension.inside(tag::OCTET_STRING)?.sequence()?;
        }
    };
    let mut names = Vec::new();
    while !entries.is_empty() {
        let name = entries.value()?;
        names.push(match (<[u8; 4]>::try_from(name.content), <[u8; 16]>::try_from(name.content)) {
            _ if name.tag == tag::context(2) => String::from_utf8_lossy(name.content).into_owned(),
            (Ok(address), _) if name.tag == tag::context(7) => IpAddr::from(address).to_string(),
            (_, Ok(address)) if name.tag == tag::context(7) => IpAddr::from(address).to_string(),
            _ => return Err(DerError),
        });
    }
    Ok(names)
}

fn params(now_ms: i64, days: u32) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name = named(NAME);
    limit(&mut params, now_ms, days);
    params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
    params
}

fn named(name: &str) -> DistinguishedName {
    let mut distinguished = DistinguishedName::new();
    distinguished.push(DnType::CommonName, name);
    distinguished
}

/// From a day ago, because the clocks of other machines may be slow.
fn limit(params: &mut CertificateParams, now_ms: i64, days: u32) {
    let (epoch, now) = (date_time_ymd(1970, 1, 1), Duration::from_millis(u64::try_from(now_ms).unwrap_or(0)));
    params.not_before = epoch + now.saturating_sub(DAY);
    params.not_after = epoch + now + DAY * days;
}

#[test]
fn a_certificate_tells_the_names_that_it_was_made_for() {
    let (authority, own) = Authority::new(0).expect("a key");
    let expected = ["kafka-1", "host", "10.0.0.1", "::1"].map(str::to_owned);
    let node = authority.node(&expected, 0, 1).expect("a certificate");
    assert_eq!(names(&format!("{}{}", node.certificate, own.certificate)), Some(expected.to_vec()));
    assert_eq!([names(&own.certificate), names("text")], [None, None]);
}
