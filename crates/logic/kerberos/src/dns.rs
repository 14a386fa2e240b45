//! The question for the KDCs of a realm, and its answer (RFC 4120, 7.2.3.2; RFC 2782).
//!
//! Answers need no trust, since a false KDC has no keys.

use crate::binary::Reader;
use crate::error::{Cause, Result};

const SRV: u8 = 33;
const KDCS_MAX: usize = 8;
const RECORDS_MAX: u32 = 512;

/// Asks for the SRV records of `_kerberos._tcp.REALM`. It is alone on its TCP connection, so its id is 0.
pub fn question(realm: &str) -> Result<Vec<u8>> {
    let mut bytes = vec![0, 0, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in format!("_kerberos._tcp.{realm}").split('.').map(str::as_bytes) {
        Cause::Configuration.unless(is_label(label) && realm.len() <= 238, "the realm is no name of DNS")?;
        bytes.push(label.len() as u8);
        bytes.extend(label);
    }
    bytes.extend([0, 0, SRV, 0, 1]);
    Ok(bytes)
}

/// Hosts and ports, by priority and then in the server's order. `None` if the answer is malformed, or the server has failed.
pub fn kdcs(answer: &[u8]) -> Option<Vec<(String, u16)>> {
    let [0, 0, 0x80..=0x87, code, 0, 1, rest @ ..] = answer else { return None };
    let (mut reader, mut kdcs) = (Reader(rest), Vec::<(u32, (String, u16))>::new());
    // 3 says that the name does not exist.
    let count = reader.number(2).ok().filter(|_| matches!(code & 15, 0 | 3))?;
    let _other_counts = reader.take(4).ok()?;
    name(answer, &mut reader)?;
    let _type_and_class = reader.take(4).ok()?;
    for _ in 0..count.min(RECORDS_MAX) {
        name(answer, &mut reader)?;
        let (head, mut data) = (reader.take(8).ok()?, Reader(reader.counted(2).ok()?));
        if head.starts_with(&[0, SRV]) {
            let (priority, _weight, port) =
                (data.number(2).ok()?, data.number(2).ok()?, data.number(2).ok()?);
            let host = name(answer, &mut data)?;
            if !host.is_empty() {
                kdcs.insert(kdcs.partition_point(|kdc| kdc.0 <= priority), (priority, (host, port as u16)));
                kdcs.truncate(KDCS_MAX);
            }
        }
    }
    Some(kdcs.into_iter().map(|kdc| kdc.1).collect())
}

fn is_label(label: &[u8]) -> bool {
    (1..64).contains(&label.len()) && label.iter().all(|it| it.is_ascii_alphanumeric() || b"-_".contains(it))
}

/// A name can go on elsewhere in the answer, also in a circle.
fn name<'a>(answer: &'a [u8], reader: &mut Reader<'a>) -> Option<String> {
    let (mut labels, mut elsewhere) = (Vec::new(), None);
    for _ in 0..64 {
        let reader = elsewhere.as_mut().unwrap_or(&mut *reader);
        match reader.number(1).ok()? {
            0 => return Some(labels.join(".")),
            high @ 0xc0.. => {
                let at = (high & 0x3f) << 8 | reader.number(1).ok()?;
                elsewhere = Some(Reader(answer.get(at as usize..)?));
            }
            length => labels.push(str::from_utf8(reader.take(length).ok().filter(|it| is_label(it))?).ok()?),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::dns_answer;

    #[test]
    fn answers_are_ordered_and_bounded() {
        let answer = dns_answer(&[(2, b"\x01x\0"), (1, b"\x01y\xc0\x1b"), (0, b"\0")]);
        assert_eq!(kdcs(&answer), Some(vec![("y.A".into(), 88), ("x".into(), 88)]));
        assert!((0..answer.len()).all(|end| kdcs(&answer[..end]).is_none()));
        assert_eq!(kdcs(&dns_answer(&[(0, &b"\x01x\0"[..]); 20])).unwrap().len(), KDCS_MAX);
        for host in [&b"\xc0\x34"[..], b"\xff\xff", b"\x01\n\0"] {
            assert_eq!(kdcs(&dns_answer(&[(0, host)])), None, "{host:?}");
        }
        assert!(question("A..B").is_err());
    }
}
