//! The tokens of RFC 4121: the frame around Kerberos' messages, and the one wrapped message that each side sends.

use security::der::DerReader;

use crate::asn1::{self, Field};
use crate::error::{Cause, Result};
use crate::key::{Key, usage, verify};

/// The largest message of a peer or a KDC. Tickets of Active Directory list groups, in up to 64 KB, and a second one may be delegated.
pub const MESSAGE_BYTES_MAX: usize = 256 * 1024;

/// 1.2.840.113554.1.2.2
const MECHANISM: &[u8] = b"\x06\x09\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";
pub(crate) const REQUEST: u8 = 1;
pub(crate) const REPLY: u8 = 2;
pub(crate) const ERROR: u8 = 3;
pub(crate) const CHECKSUM_TYPE: u32 = 0x8003;
const DELEGATION: u8 = 1;
pub(crate) const MUTUAL: u8 = 2;
pub(crate) const REPLAY_OR_SEQUENCE: u8 = 4 | 8;
/// RFC 4752: no security layer, and so no size of a buffer.
pub(crate) const NO_LAYER: [u8; 4] = [1, 0, 0, 0];
const FROM_ACCEPTOR: u8 = 1;
const SEALED: u8 = 2;
const ACCEPTOR_SUBKEY: u8 = 4;

pub(crate) fn framed(id: u8, message: &[u8]) -> Vec<u8> {
    asn1::value(asn1::APPLICATION, &[MECHANISM, &[id, 0], message].concat())
}

pub(crate) fn unframed(id: u8, token: &[u8]) -> Result<Field<'_>> {
    Cause::Malformed.unless(token.len() <= MESSAGE_BYTES_MAX, "the token is too large")?;
    let mut reader = DerReader::new(token);
    let content = reader.content(asn1::APPLICATION).ok().filter(|_| reader.is_empty());
    let message = content.and_then(|content| content.strip_prefix(MECHANISM)?.strip_prefix(&[id, 0]));
    message.map(Field).ok_or_else(|| Cause::Malformed.error("this is not the expected token of Kerberos 5"))
}

/// The "checksum" of an authenticator: no channel bindings, and the flags for sequence and integrity beside `flags`.
pub(crate) fn context_checksum(flags: u8) -> Vec<u8> {
    let mut bytes = [0; 24];
    (bytes[0], bytes[20]) = (16, flags | 8 | 32);
    asn1::typed(CHECKSUM_TYPE, &bytes)
}

/// The known flags in such a checksum. Channel bindings, a delegated ticket and extensions are not used.
pub(crate) fn context_flags(checksum: Field<'_>) -> Result<u8> {
    let (flags, rest) = match checksum.typed() {
        Ok((CHECKSUM_TYPE, bytes @ [16, 0, 0, 0, ..])) if bytes.len() >= 24 => (bytes[20], &bytes[24..]),
        _ => return Err(Cause::Checksum.error("the authenticator is not made for GSSAPI")),
    };
    let has_ticket = match rest {
        [1, 0, low, high, ticket @ ..] => ticket.len() >= usize::from(u16::from_le_bytes([*low, *high])),
        _ => false,
    };
    Cause::Malformed
        .unless(flags & DELEGATION == 0 || has_ticket, "the delegated ticket is missing or cut off")?;
    Ok(flags)
}

#[derive(Clone, Copy)]
pub(crate) enum Sender {
    Initiator,
    Acceptor,
}

/// What both sides have agreed on.
#[derive(Debug)]
pub(crate) struct Context {
    pub key: Key,
    pub has_acceptor_subkey: bool,
    /// Whether the client has asked for checks of sequence numbers. sarama and franz-go do not, and always send 0.
    pub is_sequenced: bool,
    pub initiator_sequence: u32,
    pub acceptor_sequence: u32,
}

impl Context {
    /// The usage of the key, and the header as it is signed.
    fn header(&self, sender: Sender) -> (u32, Vec<u8>) {
        let (usage, flags, sequence) = match sender {
            Sender::Initiator => (usage::INITIATOR_WRAP, 0, self.initiator_sequence),
            Sender::Acceptor => (usage::ACCEPTOR_WRAP, FROM_ACCEPTOR, self.acceptor_sequence),
        };
        let flags = flags | if self.has_acceptor_subkey { ACCEPTOR_SUBKEY } else { 0 };
        (usage, [[5, 4, flags, 0xff, 0, 0, 0, 0], u64::from(sequence).to_be_bytes()].concat())
    }

    pub fn wrapped(&self, sender: Sender, data: &[u8]) -> Vec<u8> {
        let (usage, mut header) = self.header(sender);
        let checksum = self.key.checksum(usage, &[data, &header].concat());
        header[5] = checksum.len() as u8;
        [&header, data, &checksum].concat()
    }

    pub fn unwrapped(&self, sender: Sender, token: &[u8]) -> Result<Vec<u8>> {
        let is_wrap = (17..=MESSAGE_BYTES_MAX).contains(&token.len()) && matches!(token, [5, 4, _, 0xff, ..]);
        Cause::Malformed.unless(is_wrap, "this is no wrap token of at most 256 KiB")?;
        let (mut header, mut body) = (token[..16].to_vec(), token[16..].to_vec());
        let (usage, expected) = self.header(sender);
        let other_flags = header[2] ^ expected[2];
        Cause::Mismatch.unless(other_flags & FROM_ACCEPTOR == 0, "a token was reflected to its sender")?;
        Cause::Mismatch.unless(other_flags & ACCEPTOR_SUBKEY == 0, "a token names the wrong subkey")?;
        Cause::Mismatch.unless(
            !self.is_sequenced || header[8..] == expected[8..],
            "a token has the wrong sequence number",
        )?;
        let count = |at: usize| usize::from(u16::from_be_bytes([token[at], token[at + 1]]));
        let (extra, rotation) = (count(4), count(6) % body.len());
        body.rotate_left(rotation);
        let cut_off = || Cause::Malformed.error("a wrap token is cut off");
        if header[2] & SEALED == 0 {
            header[4..8].fill(0);
            let checksum = body.split_off(body.len().checked_sub(extra).ok_or_else(cut_off)?);
            verify(&self.key.checksum(usage, &[&body[..], &header].concat()), &checksum)?;
        } else {
            header[6..8].fill(0);
            body = self.key.decrypt(usage, &body)?;
            let trailer = body.split_off(body.len().checked_sub(extra + 16).ok_or_else(cut_off)?);
            verify(&header, &trailer[extra..])?;
        }
        Ok(body)
    }
}
