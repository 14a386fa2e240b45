//! Distinguished names as Java's `X500Principal.getName()` prints them (RFC 2253): the last part first.
//!
//! ACLs and mapping rules of existing clusters contain these texts, so that every character counts.

pub use super::der::InvalidDer;
use super::der::{OBJECT_IDENTIFIER, Reader, SEQUENCE, SET, Value, dotted};

/// The attributes with names in RFC 2253. All others are printed as numbers, and their values in hexadecimal.
const KEYWORDS: &[(&str, &str)] = &[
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
const TEXTS: &[u8] = &[12, 19, 20, 22, 27, 30];

/// The subject of a certificate, as DER for [`distinguished_name`].
///
/// # Errors
/// If it is not a certificate in DER.
pub fn subject_of_certificate(certificate: &[u8]) -> Result<&[u8], InvalidDer> {
    let mut signed = Reader::new(certificate).expect(SEQUENCE)?.expect(SEQUENCE)?;
    // The version is optional; serial number, algorithm, issuer and validity follow.
    let explicit_version = 0xa0;
    if signed.next()?.tag == explicit_version {
        signed.next()?;
    }
    for _ in ["algorithm", "issuer", "validity"] {
        signed.next()?;
    }
    let subject = signed.next()?;
    if subject.tag == SEQUENCE { Ok(subject.encoded) } else { Err(InvalidDer) }
}

/// The text of a name, such as `CN=kafka1,OU=Brokers,O=Acme,C=DE`.
///
/// # Errors
/// If it is not a name in DER.
pub fn distinguished_name(der: &[u8]) -> Result<String, InvalidDer> {
    let mut all = Reader::new(der);
    let mut name = all.expect(SEQUENCE)?;
    let mut parts = Vec::new();
    while !name.is_empty() {
        let mut set = name.expect(SET)?;
        let mut attributes = Vec::new();
        while !set.is_empty() {
            let mut attribute = set.expect(SEQUENCE)?;
            let id = attribute.next()?;
            let value = attribute.next()?;
            if id.tag != OBJECT_IDENTIFIER || !attribute.is_empty() {
                return Err(InvalidDer);
            }
            attributes.push(printed(&dotted(id.contents)?, value));
        }
        parts.push(attributes.join("+"));
    }
    parts.reverse();
    if all.is_empty() { Ok(parts.join(",")) } else { Err(InvalidDer) }
}

fn printed(id: &str, value: Value<'_>) -> String {
    let keyword = KEYWORDS.iter().find(|(known, _)| *known == id).map(|(_, keyword)| keyword);
    match keyword {
        // Whatever the type of the text, Java reads UTF-8.
        Some(keyword) if TEXTS.contains(&value.tag) => {
            format!("{keyword}={}", escaped(&String::from_utf8_lossy(value.contents)))
        }
        _ => {
            let hex: String = value.encoded.iter().map(|byte| format!("{byte:02x}")).collect();
            format!("{}=#{hex}", keyword.unwrap_or(&id))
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
