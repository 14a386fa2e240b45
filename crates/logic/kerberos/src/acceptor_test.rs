//! Logins and requests to KDCs, and each reason to refuse them.

use crate::asn1::{Field, bit, flags, list, message, number, text, time, typed};
use crate::key::usage;
use crate::testing::Stage::*;
use crate::testing::*;
use crate::ticket::kind;
use crate::token::{self, Context, Sender};
use crate::*;

pub(crate) const AES: Enctype = Enctype(18);

pub(crate) fn with(bytes: &[u8], number: usize, value: &[u8]) -> Vec<u8> {
    let mut fields: [Field<'_>; 13] = Field(bytes).application(bytes[0]).unwrap().fields().unwrap();
    fields[number] = Field(value);
    message(bytes[0], &(0..).zip(fields.map(|field| field.0)).collect::<Vec<_>>())
}

#[track_caller]
pub(crate) fn tells<T>(result: Result<T>, words: &str) {
    let told = result.map_or_else(|error| error.to_string(), |_| "OK".to_owned());
    assert!(told.contains(words), "{told:?} lacks {words:?}");
}

pub(crate) fn ticket(server: &str) -> Ticket {
    issued(name("ann"), name(server), AES, NOW_MS, &|part| part)
}

#[test]
fn each_field_is_checked() {
    for (stage, field, value, words) in [
        (TicketPart, 0, flags(bit(7)), "marked as invalid"),
        (TicketPart, 0, flags(bit(16)), "anonymous"),
        (TicketPart, 1, typed(23, &[0; 16]), "RC4"),
        (TicketPart, 1, typed(18, &[0; 16]), "wrong length"),
        (TicketPart, 1, typed(18, &[0; 32]), "bad checksum"),
        (TicketPart, 3, name("WELLKNOWN/ANONYMOUS").as_client(), "anonymous"),
        (TicketPart, 4, typed(1, b"B"), "transited"),
        (TicketPart, 6, time(NOW_MS + 300_000), "OK"),
        (TicketPart, 6, time(NOW_MS + 301_000), "not yet valid"),
        (TicketPart, 7, time(NOW_MS - 300_000), "OK"),
        (TicketPart, 7, time(NOW_MS - 301_000), "expired"),
        (TicketPart, 9, list(&typed(2, &[127, 0, 0, 1])), "OK"),
        (TicketPart, 9, list(&typed(2, &[127, 0, 0, 2])), "other addresses"),
        (TicketPart, 9, list(&typed(20, b"PC")), "OK"),
        (TicketPart, 10, list(&typed(1, &[7; 70_000])), "OK"),
        (TicketPart, 10, list(&typed(1, &vec![7; MESSAGE_BYTES_MAX])), "too large"),
        (TicketPart, 10, list(&typed(8, &[])), "authorization data"),
        (Authenticator, 0, number(4), "wrong version"),
        (Authenticator, 1, text("B\n"), r"is of ann@B\n"),
        (Authenticator, 2, name("Ann").as_client(), "mismatch"),
        (Authenticator, 3, vec![], "not made for GSSAPI"),
        (Authenticator, 3, typed(0x8003, &[16, 0, 0, 0]), "not made for GSSAPI"),
        (Authenticator, 3, typed(0x8003, &[0; 24]), "not made for GSSAPI"),
        (Authenticator, 5, time(NOW_MS + 301_000), "clock skew"),
        (Authenticator, 5, time(NOW_MS - 301_000), "clock skew"),
        (Authenticator, 6, typed(3, &[0; 8]), "DES"),
        (Authenticator, 6, vec![], "OK"),
        (Authenticator, 7, number(1), "sequence number"),
        (Authenticator, 7, vec![], "sequence number"),
        (Authenticator, 8, list(&typed(8, &[])), "authorization data"),
        (Request, 0, number(4), "version 5"),
        (Request, 1, number(15), "version 5"),
        (Request, 2, flags(bit(1)), "user-to-user"),
        (Request, 3, ticket("kafka/other").encoded, "unknown principal"),
        (ReplyPart, 1, number(999_999), "another login"),
        (ReplyPart, 2, vec![], "wrong subkey"),
    ] {
        tells(login(&Server::new(1, AES), AES, stage, &|bytes| with(&bytes, field, &value)), words);
    }
    tells(login(&Server::new(1, AES), AES, Empty, &|_| vec![0]), "not empty");
    let checked = |part: Vec<u8>| with(&with(&part, 4, &typed(1, b"B")), 0, &flags(bit(12)));
    tells(login(&Server::new(1, AES), AES, TicketPart, &checked), "OK");
}

#[test]
fn the_key_has_to_fit() {
    let run = |server| login(&server, AES, Empty, &|bytes| bytes);
    tells(run(Server::new(300, AES)), "the ticket has key version 1 of kafka/h@A, the keytab has [300]");
    tells(run(Server::new(1, Enctype(17))), "no aes256-cts-hmac-sha1-96 key");
    tells(run(Server::new(1, Enctype(23))), "RC4");
    let config = config("[libdefaults]\npermitted_enctypes = aes256-sha2").unwrap();
    tells(run(Server { config, ..Server::new(1, AES) }), "does not permit");
    for (service, words) in [("kafka", "OK"), ("http", "unknown principal")] {
        tells(run(Server { name: ServiceName::AnyHost(service.into()), ..Server::new(1, AES) }), words);
    }
}

#[test]
fn a_service_for_any_host_needs_a_name_of_two_parts() {
    for (principal, words) in [("kafka/i", "OK"), ("kafka", "is kafka/*"), ("kafka/h/i", "is kafka/*")] {
        let server = Server {
            name: ServiceName::AnyHost("kafka".into()),
            keytab: Keytab::parse(&keytab(principal, 1, AES)).unwrap(),
            ..Server::new(1, AES)
        };
        tells(login(&server, AES, Request, &|bytes| with(&bytes, 3, &ticket(principal).encoded)), words);
    }
}

#[test]
fn a_replay_is_seen_whatever_its_clear_text_says() {
    let server = Server::new(1, AES);
    tells(login(&server, AES, Request, &|bytes| bytes), "OK");
    let renamed = with(&ticket("kafka/h").encoded, 2, &name("KAFKA/h").as_server());
    tells(login(&server, AES, Request, &|bytes| with(&with(&bytes, 2, &flags(0)), 3, &renamed)), "replay");
    // Another authenticator of the same microsecond.
    tells(login(&server, AES, Authenticator, &|bytes| with(&bytes, 6, &[])), "OK");
}

#[test]
fn a_recorded_login_fails_after_a_restart() {
    let (_, first) = Initiating::start(&ticket("kafka/h"), &fresh(1));
    // The option for mutual authentication is in clear text, so an attacker can remove it.
    let request = token::unframed(token::REQUEST, &first).unwrap();
    let first = token::framed(token::REQUEST, &with(request.0, 2, &flags(0)));
    let replayed = |choice: Vec<u8>| {
        let (server, mut login) = (Server::new(1, AES), Accepting::new(None));
        tells(server.step(&mut login, &first, 9).and(server.step(&mut login, &[], 9)), "OK");
        tells(server.step(&mut login, &choice, 9), "bad checksum");
        tells(server.step(&mut login, &first, 9), "has ended");
        choice
    };
    tells(login(&Server::new(1, AES), AES, Choice, &replayed), "OK");
}

#[test]
fn the_cache_is_shared_fairly_and_forgets_only_what_is_too_old() {
    let cache = ReplayCache::with_capacity(8);
    let admitted = |user, from: u8, time| {
        (from..from + 9).filter(|it| cache.admit(&name(user), &[*it], time, time - 5).is_ok()).count()
    };
    assert_eq!([admitted("ann", 0, 10), admitted("bob", 10, 15)], [4, 2]);
    let replay = cache.admit(&name("ann"), &[0], 10, 10);
    assert!(replay.as_ref().is_err_and(Error::is_transient));
    tells(replay, "was used before");
    assert_eq!(admitted("ann", 20, 21), 4);
    tells(cache.admit(&name("eve"), &[0], 10, 5), "set back");
}

#[test]
fn a_login_without_mutual_authentication_checks_its_wrap_token() {
    let (ticket, sequence) = (ticket("kafka/h"), fresh(1).number());
    let authenticator = ticket.authenticator(&token::context_checksum(0), &[], &fresh(1));
    let first =
        token::framed(token::REQUEST, &ticket.request(0, usage::AUTHENTICATOR, &authenticator, &fresh(1)));
    let context = Context {
        key: ticket.key,
        has_acceptor_subkey: false,
        is_sequenced: true,
        initiator_sequence: sequence,
        acceptor_sequence: sequence,
    };
    let (choice, offer) = (
        |data| context.wrapped(Sender::Initiator, data),
        context.wrapped(Sender::Acceptor, &token::NO_LAYER),
    );
    let mut rotated = choice(b"\x01\0\0\0");
    rotated[16..].rotate_right(12);
    rotated[7] = 12 + 16;
    let mut sealed = [&[5, 4, 2, 255, 0, 3, 0, 0], &rotated[8..16]].concat();
    sealed.extend(context.key.encrypt(
        usage::INITIATOR_WRAP,
        &[&b"\x01\0\0\0\xff\xff\xff"[..], &sealed].concat(),
        &fresh(5),
    ));
    let mut unsigned = choice(b"\x01\0\0\0")[..20].to_vec();
    unsigned[5] = 0;
    for (last, words) in [
        (choice(b"\x01\x01\0\0admin"), "OK"),
        (rotated, "OK"),
        (sealed, "OK"),
        (unsigned, "bad checksum"),
        (offer.clone(), "reflected"),
        (choice(b"\x02\0\0\0"), "layer"),
        (choice(b"\x07\0\0\0"), "layer"),
        (choice(b"\x01"), "layer"),
        (choice(b"\x01\0\0\0\xff"), "UTF-8"),
    ] {
        let (server, mut login) = (Server::new(1, AES), Accepting::new(None));
        assert_eq!(server.step(&mut login, &first, 2), Ok(Accepted::Challenge(offer.clone())));
        tells(
            server.step(&mut login, &last, 3).map(|end| assert_eq!(end, Accepted::Client(name("ann")))),
            words,
        );
    }
}

#[test]
fn replies_of_the_kdc_are_checked() {
    let (config, keytab) = (config("").unwrap(), Keytab::parse(&keytab("ann", 1, AES)).unwrap());
    let mut exchange = KdcExchange::login(&config, &name("ann"), &keytab);
    for (enctype, words) in [(23, "none of the keytab's"), (18, "OK"), (18, "error 25")] {
        tells(exchange.reply(&demand_for_timestamp(enctype), NOW_MS), words);
    }
    for (code, words) in [(12, "disabled"), (18, "expired"), (24, "needs the salt AAnn")] {
        tells(exchange.reply(&message(kind::ERROR, &[(6, &number(code))]), NOW_MS), words);
    }
    let request = exchange.request(&fresh(1)).unwrap();
    for (field, value, words) in [
        (2, number(1), "nonce"),
        (6, time(NOW_MS + HOUR_MS), "clock skew"),
        (9, text("B"), "another realm"),
        (10, name("krbtgt/B").as_server(), "is for krbtgt/B"),
    ] {
        tells(
            exchange
                .reply(&changed_reply(&request, NOW_MS, &|part| with(&part, field, &value)).unwrap(), NOW_MS),
            words,
        );
    }
    let mut exchange = KdcExchange::service(&config, ticket("krbtgt/A"), "kafka", "h");
    let referred = (0..11).try_for_each(|_| {
        let reply = changed_reply(&exchange.request(&fresh(1))?, NOW_MS, &|part| {
            with(&part, 10, &name("krbtgt/B").as_server())
        })?;
        exchange.reply(&reply, NOW_MS).map(|_| assert_eq!(exchange.realm(), "B"))
    });
    tells(referred, "too many realms");
}

#[test]
fn clients_of_gokrb5_do_not_count_their_tokens() {
    let (ticket, mut checksum) = (ticket("kafka/h"), [0; 24]);
    (checksum[0], checksum[20]) = (16, 48);
    let authenticator = ticket.authenticator(&typed(token::CHECKSUM_TYPE, &checksum), &[], &fresh(1));
    let request = ticket.request(0, usage::AUTHENTICATOR, &authenticator, &fresh(1));
    let context = Context {
        key: ticket.key,
        has_acceptor_subkey: false,
        is_sequenced: false,
        initiator_sequence: 0,
        acceptor_sequence: 0,
    };
    let (server, mut login) = (Server::new(1, AES), Accepting::new(None));
    tells(server.step(&mut login, &token::framed(token::REQUEST, &request), 2), "OK");
    let choice = context.wrapped(Sender::Initiator, &token::NO_LAYER);
    assert_eq!(server.step(&mut login, &choice, 3), Ok(Accepted::Client(name("ann"))));
}

#[test]
fn keytabs_of_active_directory_have_rc4_and_invented_versions() {
    for version in [0, 3, 0x8123_0001_u32] {
        let mut file = [&keytab("kafka/h", 1, Enctype(23))[..], &keytab("kafka/h", 1, AES)[2..]].concat();
        let end = file.len();
        // The short version is before the key, the long one after it.
        file[end - 41] = version as u8;
        file[end - 4..].copy_from_slice(&version.to_be_bytes());
        let server = Server {
            keytab: Keytab::parse(&file).unwrap(),
            name: ServiceName::Exact(name("KAFKA/H")),
            ..Server::new(1, AES)
        };
        tells(login(&server, AES, Empty, &|bytes| bytes), "OK");
    }
}

#[test]
fn ciphertext_of_any_length_is_refused_without_a_panic() {
    for enctype in Enctype::ALL {
        let key = issued(name("ann"), name("kafka/h"), enctype, NOW_MS, &|part| part).key;
        assert!((0..100).all(|length| key.decrypt(usage::TICKET, &vec![7; length]).is_err()));
    }
}
