//! Published vectors, files, and seeded changes of everything that is read.

use sha2::{Digest, Sha256};

use crate::key::Key;
use crate::testing::*;
use crate::*;

fn bytes(hex: &str) -> Vec<u8> {
    (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
}

#[test]
fn the_vectors_of_rfc_8009_hold() {
    for (enctype, key, confounder, cipher, checksum) in [
        (
            19,
            "3705D96080C17728A0E800EAB6E0D23C",
            "7BCA285E2FD4130FB55B1A5C83BC5B24",
            "84D7F30754ED987BAB0BF3506BEB09CFB55402CEF7E6877CE99E247E52D16ED4421DFDF8976C",
            "D78367186643D67B411CBA9139FC1DEE",
        ),
        (
            20,
            "6D404D37FAF79F9DF0D33568D320669800EB4836472EA8A026D16B7182460C52",
            "B80D3251C1F6471494256FFE712D0B9A",
            "4ED7B37C2BCAC8F74F23C1CF07E62BC7B75FB3F637B9F559C7F664F69EAB7B6092237526EA0D1F61CB20D69D10F2",
            "45EE791567EEFCA37F4AC1E0222DE80D43C3BFA06699672A",
        ),
    ] {
        let (key, mut fresh, data) =
            (Key::new(Enctype(enctype), &bytes(key)).unwrap(), fresh(0), Vec::from_iter(0..21));
        fresh.random[32..48].copy_from_slice(&bytes(confounder));
        assert_eq!(key.encrypt(2, &data[..6], &fresh), bytes(cipher));
        assert_eq!(key.checksum(2, &data), bytes(checksum));
    }
}

/// From `t_decrypt.c` of MIT Kerberos: RFC 3962 has no vectors for whole messages.
#[test]
fn the_vectors_of_mit_hold() {
    for (enctype, usage, plain, key, cipher) in [
        (
            17,
            0,
            "",
            "5A5C0F0BA54F3828B2195E66CA24A289",
            "49FF8E11C173D9583A3254FBE7B1F1DF36C538E8416784A1672E6676",
        ),
        (
            17,
            3,
            "13 bytes byte",
            "033EE6502C54FD23E27791E987983827",
            "EC366D0327A933BF49330E650E49BC6B974637FE80BF532FE51795B4809718E6194724DB948D1FD637",
        ),
        (
            18,
            0,
            "",
            "17F275F2954F2ED1F90C377BA7F4D6A369AA0136E0BF0C927AD6133C693759A9",
            "E5094C55EE7B38262E2B044280B069379A95BF95BD8376FB3281B435",
        ),
        (
            18,
            3,
            "13 bytes byte",
            "E5A72BE9B7926C1225BAFEF9C1872E7BA4CDB2B17893D84ABD90ACDD8764D966",
            "D8F1AAFEEC84587CC3E700A774E56651A6D693E174EC4473B5E6D96F80297A653FB818AD893E719F96",
        ),
    ] {
        let (key, mut cipher) = (Key::new(Enctype(enctype), &bytes(key)).unwrap(), bytes(cipher));
        assert_eq!(key.decrypt(usage, &cipher).unwrap(), plain.as_bytes());
        cipher[0] ^= 1;
        assert_eq!(key.decrypt(usage, &cipher).unwrap_err().cause(), Cause::Checksum);
    }
}

#[test]
fn a_configuration_is_read_as_people_write_it() {
    let text = "includedir /d\r\n# a\r\n[libdefaults]\r\n default_realm = A # b\r\n clockskew = 9\n ticket_lifetime = 1d 2h\n\
        permitted_enctypes = DEFAULT -aes128-cts, rc4-hmac\n[realms]\nA =\n{\nkdc = one\nx = {\nkdc = no\n}\nkdc = [::1]:89\n}*\n\
        [domain_realm]\n.b.test = B\nc.b.test = C";
    let mut read =
        Config::parse(&[text.into()], &|_| Ok(vec!["[libdefaults]\nclockskew = 0:02".into()])).unwrap();
    assert_eq!(
        (read.default_realm(), read.clock_skew_ms, read.lifetime_ms),
        (Some("A"), 120_000, 26 * HOUR_MS)
    );
    assert_eq!(read.for_logins, [18, 20, 19].map(Enctype));
    assert_eq!(read.kdcs("A").unwrap(), [("one", 88), ("::1", 89)]);
    assert_eq!(
        ["a.b.test", "c.b.test", "b.test"].map(|host| read.realm_of_host(host)),
        [Some("B"), Some("C"), None]
    );
    read.set_default_realm("A", "x:90:y");
    assert_eq!(read.kdcs("A").unwrap(), [("x", 90), ("y", 88)]);
    for (text, words) in [
        ("include /self", "includes itself"),
        ("[libdefaults]\nclockskew = soon", "no duration"),
        ("[libdefaults]\npermitted_enctypes = rc4-hmac", "RC4"),
        ("[libdefaults]\ndns_lookup_kdc = False", "needs kdc = HOST"),
    ] {
        assert!(
            config(text).and_then(|it| it.kdcs("A").map(drop)).unwrap_err().to_string().contains(words),
            "{text}"
        );
    }
}

#[test]
fn a_slash_in_a_part_does_not_make_another_name() {
    assert_eq!(name(r"a\/b\@B").parts, ["a/b@B"]);
    assert_eq!(name(r"a\/b\@B").full(), r"a\/b\@B@A");
}

#[test]
fn renewal_is_due_in_the_window_and_pauses_after_a_failure() {
    let ticket = TicketCache::parse(&ticket_cache()).unwrap().granting_ticket(NOW_MS).unwrap();
    let due = |second: i64| {
        (Renewal::default().due_ms(&ticket, &Fresh { now_ms: NOW_MS + second * 1000, ..fresh(0) }) - NOW_MS)
            / 1000
    };
    assert_eq!([0, 3000, 3580].map(due), [2880, 3060, 3590]);
    let early = Renewal { window_factor: 0.5, jitter: 0.25, ..Renewal::default() };
    let seconds: Vec<_> =
        (0..=255).map(|seed| (early.due_ms(&ticket, &fresh(seed)) - NOW_MS) / 1000).collect();
    assert!(seconds.iter().all(|second| (1800..2700).contains(second)), "{seconds:?}");
    assert!(seconds.iter().any(|second| *second > 2250), "{seconds:?}");
}

#[test]
fn changed_bytes_never_panic_or_make_another_user() {
    for choice in (0..=255).filter(|choice| choice & 0x30 == 0) {
        assert_eq!(read_changed(choice, &|bytes| bytes), Ok(()));
    }
    let refused = (0..1000_u32).filter(|seed| {
        let random = Sha256::digest(seed.to_be_bytes());
        let change = |mut bytes: Vec<u8>| {
            let at = (usize::from(random[1]) << 8 | usize::from(random[2])) % (bytes.len() + 1);
            match (random[3] % 8, bytes.get_mut(at)) {
                (0, _) => bytes.truncate(at),
                (1, _) | (_, None) => bytes.insert(at, random[4]),
                (_, Some(byte)) => *byte = random[4],
            }
            bytes
        };
        read_changed(random[0], &change).is_err()
    });
    assert!(refused.count() > 700);
}
