//! BER (X.690), in which browsers and BouncyCastle write PKCS12: values without a length, and strings in pieces.

use security::der::{DerError, DerReader, tag};

/// Deeper values are refused. A key store needs about ten levels.
const DEPTH_MAX: u32 = 32;
/// The length of a value that ends with `END`.
const INDEFINITE: u8 = 0x80;
const END: [u8; 2] = [0, 0];
const CONSTRUCTED: u8 = 0x20;

/// The first value in `ber` as DER, as far as readers of DER depend on it: each value has a length, and each octet string is in
/// one piece. What octet strings contain is not changed.
pub(super) fn to_der(ber: &[u8]) -> Result<Vec<u8>, DerError> {
    let mut der = Vec::with_capacity(ber.len());
    convert(ber, &mut der, DEPTH_MAX)?;
    Ok(der)
}

/// The octet strings in `pieces` as one.
pub(super) fn joined(pieces: &[u8]) -> Result<Vec<u8>, DerError> {
    let (mut pieces, mut whole) = (DerReader::new(pieces), Vec::with_capacity(pieces.len()));
    while !pieces.is_empty() {
        whole.extend_from_slice(pieces.content(tag::OCTET_STRING)?);
    }
    Ok(whole)
}

/// Appends the first value to `der`; returns what follows it.
fn convert<'a>(ber: &'a [u8], der: &mut Vec<u8>, depth: u32) -> Result<&'a [u8], DerError> {
    let depth = depth.checked_sub(1).ok_or(DerError)?;
    let mut reader = DerReader::new(ber);
    let mut content = Vec::new();
    let (kind, after) = match *ber {
        [kind, INDEFINITE, ref rest @ ..] if kind & CONSTRUCTED != 0 => {
            let mut rest = rest;
            while !rest.starts_with(&END) {
                rest = convert(rest, &mut content, depth)?;
            }
            (kind, &rest[END.len()..])
        }
        _ => {
            let value = reader.value()?;
            if value.tag & CONSTRUCTED == 0 {
                der.extend_from_slice(value.encoded);
                return Ok(reader.rest());
            }
            let mut rest = value.content;
            while !rest.is_empty() {
                rest = convert(rest, &mut content, depth)?;
            }
            (value.tag, reader.rest())
        }
    };
    if kind == tag::OCTET_STRING | CONSTRUCTED {
        append(der, tag::OCTET_STRING, &joined(&content)?);
    } else {
        append(der, kind, &content);
    }
    Ok(after)
}

fn append(der: &mut Vec<u8>, kind: u8, content: &[u8]) {
    der.push(kind);
    match u8::try_from(content.len()) {
        Ok(length) if length < INDEFINITE => der.push(length),
        // As few bytes as possible: readers of private keys take no others.
        _ => {
            let length = (content.len() as u32).to_be_bytes();
            let bytes = &length[length.iter().take_while(|byte| **byte == 0).count()..];
            der.push(INDEFINITE | bytes.len() as u8);
            der.extend_from_slice(bytes);
        }
    }
    der.extend_from_slice(content);
}
