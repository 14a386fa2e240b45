//! What RFC 4121 and RFC 4752 say about the bytes of tokens.

use crate::acceptor_test::{AES, tells, ticket, with};
use crate::asn1::{Field, message, number, typed};
use crate::key::usage;
use crate::testing::Stage::*;
use crate::testing::{Server, Stage, fresh, login};
use crate::ticket::kind;
use crate::token::{self, Context, NO_LAYER, Sender};
use crate::{Accepted, MESSAGE_BYTES_MAX, Result};

fn changed(stage: Stage, change: &dyn Fn(Vec<u8>) -> Vec<u8>) -> Result<Accepted> {
    login(&Server::new(1, AES), AES, stage, change)
}

/// That of `login`.
fn context() -> Context {
    Context {
        key: ticket("kafka/h").key.subkey(&fresh(2)),
        has_acceptor_subkey: true,
        is_sequenced: true,
        initiator_sequence: fresh(1).number(),
        acceptor_sequence: fresh(2).number(),
    }
}

#[test]
fn a_frame_has_the_mechanism_and_the_expected_id() {
    let frame = token::framed(token::REQUEST, &[]);
    tells(token::unframed(token::REQUEST, &frame), "OK");
    for at in 0..frame.len() {
        let mut other = frame.clone();
        other[at] ^= 4;
        tells(token::unframed(token::REQUEST, &other), "not the expected token");
    }
    tells(changed(Reply, &|_| frame.clone()), "not the expected token");
    tells(changed(Reply, &|reply| [reply, vec![0]].concat()), "not the expected token");
    let error = message(kind::ERROR, &[(6, &number(37))]);
    tells(changed(Reply, &|_| token::framed(token::ERROR, &error)), "clock skew");
}

#[test]
fn the_checksum_is_whole_and_its_unknown_parts_are_ignored() {
    for (kind, from_flags, words) in [
        (0x8003, &b"\x02\0\0\0"[..], "OK"),
        (0x8004, b"\x02\0\0\0", "not made for GSSAPI"),
        (0x8003, b"\x02\0\0", "not made for GSSAPI"),
        (0x8003, b"\xfe\xff\xff\xffextension", "OK"),
        (0x8003, b"\x03\0\0\0\x01\0\x06\0ticket", "OK"),
        (0x8003, b"\x03\0\0\0\x01\0\x06\0ticket, extension", "OK"),
        (0x8003, b"\x03\0\0\0", "delegated ticket"),
        (0x8003, b"\x03\0\0\0\x01\0\x07\0ticket", "delegated ticket"),
        (0x8003, b"\x03\0\0\0\x02\0\x06\0ticket", "delegated ticket"),
    ] {
        let checksum = typed(kind, &[b"\x10\0\0\0channel bindings", from_flags].concat());
        tells(changed(Authenticator, &|bytes| with(&bytes, 3, &checksum)), words);
    }
}

#[test]
fn our_tokens_have_no_bindings_no_buffer_and_no_unknown_flags() {
    let authenticator = |bytes: Vec<u8>| {
        let [_, _, _, checksum] = Field(&bytes).application(kind::AUTHENTICATOR).unwrap().fields().unwrap();
        assert_eq!(checksum.0, typed(0x8003, &[&[16][..], &[0; 19], &[2 + 8 + 32, 0, 0, 0]].concat()));
        bytes
    };
    tells(changed(Authenticator, &authenticator), "OK");
    for (stage, flags) in [(Offer, 5), (Choice, 4)] {
        let wrapped = |bytes: Vec<u8>| {
            assert_eq!(bytes[..8], [5, 4, flags, 0xff, 0, 12, 0, 0]);
            assert_eq!(bytes[16..bytes.len() - 12], [1, 0, 0, 0]);
            bytes
        };
        tells(changed(stage, &wrapped), "OK");
    }
}

#[test]
fn a_header_is_checked_also_if_it_is_signed() {
    for (stage, usage) in [(Offer, usage::ACCEPTOR_WRAP), (Choice, usage::INITIATOR_WRAP)] {
        for (at, bits, words) in [
            (0, 1, "no wrap token"),
            (2, 1, "reflected"),
            (2, 4, "wrong subkey"),
            (2, 0xf8, "OK"),
            (3, 1, "no wrap token"),
            (8, 1, "sequence number"),
            (15, 1, "sequence number"),
        ] {
            let signed = |mut header: Vec<u8>| {
                header.truncate(16);
                header[at] ^= bits;
                header[5] = 0;
                let checksum = context().key.checksum(usage, &[&NO_LAYER[..], &header].concat());
                header[5] = 12;
                [&header[..], &NO_LAYER, &checksum].concat()
            };
            tells(changed(stage, &signed), words);
        }
    }
}

#[test]
fn no_byte_of_a_wrap_token_can_be_changed_but_it_can_be_rotated() {
    let context = context();
    let signed = context.wrapped(Sender::Initiator, b"abc");
    let mut sealed = [&[5, 4, 6, 0xff, 0, 2, 0, 0], &signed[8..16]].concat();
    sealed.extend(context.key.encrypt(usage::INITIATOR_WRAP, &[&b"abc--"[..], &sealed].concat(), &fresh(5)));
    for token in [signed, sealed] {
        for at in 0..token.len() {
            let mut other = token.clone();
            other[at] ^= 8;
            assert!(context.unwrapped(Sender::Initiator, &other).is_err(), "changed at {at}");
            assert!(context.unwrapped(Sender::Initiator, &token[..at]).is_err(), "cut at {at}");
        }
        for count in (0..100).chain([u16::MAX]) {
            let mut rotated = token.clone();
            rotated[6..8].copy_from_slice(&count.to_be_bytes());
            rotated[16..].rotate_right(usize::from(count) % (token.len() - 16));
            assert_eq!(context.unwrapped(Sender::Initiator, &rotated).unwrap(), b"abc");
        }
    }
}

#[test]
fn a_wrap_token_holds_64_kib() {
    for (length, words) in [(64 * 1024, "OK"), (MESSAGE_BYTES_MAX, "at most 256 KiB")] {
        tells(changed(Choice, &|_| context().wrapped(Sender::Initiator, &vec![1; length])), words);
    }
}

#[test]
fn the_client_takes_only_the_layer_none() {
    for (offer, words) in [
        (&[1, 1, 0, 0][..], "OK"),
        (&[0xff, 1, 0, 0], "OK"),
        (&[6, 1, 0, 0], "demands"),
        (&[1, 0, 0], "4 bytes"),
        (&[1, 0, 0, 0, 0], "4 bytes"),
    ] {
        tells(changed(Offer, &|_| context().wrapped(Sender::Acceptor, offer)), words);
    }
}
