//! The names of users and services.

use std::fmt;

use crate::asn1::{self, Field};
use crate::error::{Cause, Result, printable};

/// A principal, such as `kafka/host@REALM`. It is displayed escaped and shortened; [`Name::full`] is exact.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Name {
    /// What the slashes separate.
    pub parts: Vec<String>,
    /// What follows the `@`.
    pub realm: String,
}

impl Name {
    /// Reads a name, in which a backslash makes the next letter ordinary.
    pub fn parse(text: &str, default_realm: Option<&str>) -> Result<Self> {
        let wrong = |why: &str| Cause::Configuration.error(&format!("the principal {text:?} {why}"));
        let (mut parts, mut part, mut is_in_realm) = (Vec::new(), String::new(), false);
        let mut letters = text.chars();
        while let Some(letter) = letters.next() {
            match letter {
                '\\' => part.push(letters.next().ok_or_else(|| wrong("ends with a backslash"))?),
                '/' | '@' if is_in_realm => return Err(wrong("has / or @ in its realm")),
                '/' | '@' => {
                    parts.push(std::mem::take(&mut part));
                    is_in_realm = letter == '@';
                }
                _ => part.push(letter),
            }
        }
        if !is_in_realm {
            let realm =
                default_realm.ok_or_else(|| wrong("has no realm, and krb5.conf has no default_realm"))?;
            parts.push(std::mem::replace(&mut part, realm.to_owned()));
        }
        if part.is_empty() || parts.iter().any(String::is_empty) {
            return Err(wrong("has an empty part"));
        }
        Ok(Self { parts, realm: part })
    }

    /// `service/host@realm`.
    pub fn service(service: &str, host: &str, realm: &str) -> Self {
        Self { parts: vec![service.to_owned(), host.to_owned()], realm: realm.to_owned() }
    }

    /// The whole name. Different principals have different texts.
    pub fn full(&self) -> String {
        let escaped = |part: &String| part.replace('\\', r"\\").replace('/', r"\/").replace('@', r"\@");
        format!("{}@{}", self.parts.iter().map(escaped).collect::<Vec<_>>().join("/"), escaped(&self.realm))
    }

    /// Equality without case, as Active Directory has it. For finding keys and tickets, not for telling clients apart.
    pub fn is_like(&self, other: &Self) -> bool {
        self.realm.eq_ignore_ascii_case(&other.realm)
            && self.parts.len() == other.parts.len()
            && self.parts.iter().zip(&other.parts).all(|(ours, theirs)| ours.eq_ignore_ascii_case(theirs))
    }

    /// The realm whose KDC takes tickets for this name, if it is that of a ticket-granting service.
    pub fn granted_realm(&self) -> Option<&str> {
        match &self.parts[..] {
            [service, realm] if service == "krbtgt" => Some(realm),
            _ => None,
        }
    }

    pub(crate) fn read(realm: Field<'_>, name: Field<'_>) -> Result<Self> {
        Cause::Malformed.unless(realm.0.len() + name.0.len() <= 2048, "a name has more than 2048 bytes")?;
        let [_, texts] = name.fields()?;
        let mut parts = Vec::new();
        for part in texts.items()? {
            parts.push(part.text()?.to_owned());
        }
        Cause::Malformed.unless(parts.first().is_some_and(|first| !first.is_empty()), "a name is empty")?;
        Ok(Self { parts, realm: realm.text()?.to_owned() })
    }

    pub(crate) fn as_client(&self) -> Vec<u8> {
        self.encoded(1)
    }

    /// KDCs refer to other realms only for the type 3, a service on a host.
    pub(crate) fn as_server(&self) -> Vec<u8> {
        self.encoded(if self.granted_realm().is_some() { 2 } else { 3 })
    }

    fn encoded(&self, kind: u32) -> Vec<u8> {
        let parts: Vec<u8> = self.parts.iter().flat_map(|part| asn1::text(part)).collect();
        asn1::fields(&[(0, &asn1::number(kind)), (1, &asn1::list(&parts))])
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&printable(&self.full(), 200))
    }
}
