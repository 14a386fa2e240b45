//! Distinguished names as Java's `X500Principal.getName()` prints them (RFC 2253): the last part first.
//!
//! ACLs and mapping rules of existing clusters contain these texts, so that every character counts.

use crate::der::{DerError, DerReader, DerValue, dotted, tag};

/// Contents that end too early, or a length that cannot be right.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a certificate or a name in DER")]
pub struct InvalidDer;

impl From<DerError> for InvalidDer {
    fn from(_: DerError) -> Self {
        Self
    }
}

/// The attributes with names in RFC 2253. All others are printed as numbers, and their values in hexadecimal.
pub(super) const KEYWORDS: &[(&str, &str)] = &[
    ("2.5.4.3", "CN"),
    ("2.5.4.6", "C"),
    ("2.5.4.7", "L"),
    ("2.5.4.8", "ST"),
    ("2.5.4.9", "STREET"),
    ("2.5.4.10", "O"),
    ("2.5.4.11", "OU"),
    ("0.9.2342.19200300.100.1.1", "UID"),
    ("0.9.2342.19200300.100.1.25", "DC"),
];

/// The types of texts: UTF8String, PrintableString, TeletexString, IA5String, GeneralString and BMPString.
pub(super) const TEXTS: &[u8] = &[12, 19, 20, 22, 27, 30];

/// The subject of a certificate, as DER for [`distinguished_name`].
///
/// # Errors
/// If it is not a certificate in DER.
pub fn subject_of_certificate(certificate: &[u8]) -> Result<&[u8], InvalidDer> {
    let mut signed = DerReader::new(certificate).sequence()?.sequence()?;
    // The version is optional; serial number, algorithm, issuer and validity follow.
    let explicit_version = tag::context_constructed(0);
    if next(&mut signed)?.tag == explicit_version {
        next(&mut signed)?;
    }
    for _ in ["algorithm", "issuer", "validity"] {
        next(&mut signed)?;
    }
    let subject = next(&mut signed)?;
    if subject.tag == tag::SEQUENCE { Ok(subject.encoded) } else { Err(InvalidDer) }
}

/// The text of a name, such as `CN=kafka1,OU=Brokers,O=Acme,C=DE`.
///
/// # Errors
/// If it is not a name in DER.
pub fn distinguished_name(der: &[u8]) -> Result<String, InvalidDer> {
    let print =
        |part: &Part<'_>| part.iter().map(|(id, value)| printed(id, *value)).collect::<Vec<_>>().join("+");
    Ok(parts(der)?.iter().rev().map(print).collect::<Vec<_>>().join(","))
}

/// The attributes in a part of a name: their ids with dots, and their values.
type Part<'a> = Vec<(String, DerValue<'a>)>;

pub(super) fn parts(der: &[u8]) -> Result<Vec<Part<'_>>, InvalidDer> {
    let mut all = DerReader::new(der);
    let mut name = all.sequence()?;
    let mut parts = Vec::new();
    while !name.is_empty() {
        let mut set = name.inside(tag::SET)?;
        let mut attributes = Vec::new();
        while !set.is_empty() {
            let mut attribute = set.sequence()?;
            let id = next(&mut attribute)?;
            let value = next(&mut attribute)?;
            let is_finished = id.content.last().is_some_and(|byte| byte & 0x80 == 0);
            if id.tag != tag::OBJECT_IDENTIFIER || !is_finished || !attribute.is_empty() {
                return Err(InvalidDer);
            }
            attributes.push((dotted(id.content)?, value));
        }
        parts.push(attributes);
    }
    if all.is_empty() { Ok(parts) } else { Err(InvalidDer) }
}

/// The next value. Types with a number above 30 have another form of tag, and occur nowhere in names.
fn next<'a>(reader: &mut DerReader<'a>) -> Result<DerValue<'a>, InvalidDer> {
    let value = reader.value()?;
    if value.tag & 0x1f == 0x1f { Err(InvalidDer) } else { Ok(value) }
}

fn printed(id: &str, value: DerValue<'_>) -> String {
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == id).map(|(_, keyword)| keyword);
    match keyword {
        // Whatever the type of the text, Java reads UTF-8.
        Some(keyword) if TEXTS.contains(&value.tag) => {
            format!("{keyword}={}", escaped(&String::from_utf8_lossy(value.content)))
        }
        _ => {
            format!("{}=#{}", keyword.unwrap_or(&id), hex::encode(value.encoded))
        }
    }
}

fn escaped(text: &str) -> String {
    let is_space = |letter: char| matches!(letter, ' ' | '\r');
    let begin = text.len() - text.trim_start_matches(is_space).len();
    let end = text.trim_end_matches(is_space).len();
    let mut escaped = String::with_capacity(text.len());
    for (at, letter) in text.char_indices() {
        match letter {
            '\0' => escaped.push_str("\\00"),
            ',' | '=' | '+' | '<' | '>' | '#' | ';' | '"' | '\\' => escaped.extend(['\\', letter]),
            _ if at < begin || at >= end => escaped.extend(['\\', letter]),
            _ => escaped.push(letter),
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(hex: &str) -> Vec<u8> {
        let digits = hex.as_bytes().chunks(2).map(|pair| std::str::from_utf8(pair).expect("ASCII"));
        digits.map(|pair| u8::from_str_radix(pair, 16).expect("hexadecimal")).collect()
    }

    #[test]
    fn names_are_printed_as_by_java() {
        let mut checked = 0;
        for line in include_str!("../../testdata/distinguished-names.tsv").lines() {
            let (hex, text) = line.split_once('\t').expect("two columns");
            let expected: String = serde_json::from_str(text).expect("a quoted text");
            assert_eq!(distinguished_name(&bytes(hex)), Ok(expected), "{line}");
            checked += 1;
        }
        assert!(checked > 90, "{checked} names");
    }

    #[test]
    fn the_subject_is_found_in_a_certificate() {
        let (issuer, subject) = ("300d310b3009060355040a0c0278 79", "300b31093007060355040a0c00");
        let issuer = issuer.replace(' ', "");
        let certificate = |version: &str| {
            let fields = format!("{version}02010130003{}3000{subject}3000", &issuer[1..]);
            let length = fields.len() / 2;
            bytes(&format!("30{:02x}30{length:02x}{fields}", length + 2))
        };
        for version in ["", "a003020102"] {
            assert_eq!(subject_of_certificate(&certificate(version)), Ok(&bytes(subject)[..]), "{version}");
        }
        let whole = certificate("a003020102");
        for end in 0..whole.len() {
            assert_eq!(subject_of_certificate(&whole[..end]), Err(InvalidDer));
        }
    }

    #[test]
    fn what_is_no_name_is_refused() {
        for hex in [
            "",
            "30",
            "3001",
            "3080",
            "3100",
            "300000",
            "30023000",
            "3004310230 00",
            "30053103300100",
            "3085",
            "300c310a3008060355048312017800",
            "300a310830060602558 00c00",
        ] {
            let hex = hex.replace(' ', "");
            assert_eq!(distinguished_name(&bytes(&hex)), Err(InvalidDer), "{hex}");
        }
    }
}
