//! Keytabs, tickets and a KDC for tests and fuzzing. Keys follow from names, and so are not secret.

use sha2::{Digest, Sha256};

use crate::asn1::{Field, flags, message, number, octets, text, time, typed};
use crate::key::{Key, usage};
use crate::ticket::kind;
use crate::{
    Accepted, Accepting, Config, Enctype, Fresh, Initiating, KdcExchange, Keytab, Name, ReplayCache, Result,
    Service, ServiceName, Ticket, TicketCache, asn1, token,
};

/// The time of the tests.
pub const NOW_MS: i64 = 1_800_000_000_000;
/// The lifetime of tickets.
pub const HOUR_MS: i64 = 3_600_000;

pub(crate) fn name(text: &str) -> Name {
    Name::parse(text, Some("A")).expect("a name")
}

pub(crate) fn fresh(seed: u8) -> Fresh {
    Fresh { now_ms: NOW_MS, random: [seed; _] }
}

pub(crate) fn config(text: &str) -> Result<Config> {
    Config::parse(&[text.to_owned()], &|_| Ok(vec![text.to_owned()]))
}

fn key_bytes(name: &Name, version: u32, enctype: Enctype) -> Vec<u8> {
    Sha256::digest(format!("{name}{version}"))[..if enctype.0 % 2 == 1 { 16 } else { 32 }].to_vec()
}

fn key(name: &Name, version: u32, enctype: Enctype) -> Key {
    Key::new(enctype, &key_bytes(name, version, enctype)).expect("a supported type")
}

fn counted(width: usize, bytes: &[u8]) -> Vec<u8> {
    [&(bytes.len() as u32).to_be_bytes()[4 - width..], bytes].concat()
}

fn stored(width: usize, name: &Name) -> Vec<u8> {
    let mut bytes = (name.parts.len() as u32).to_be_bytes()[4 - width..].to_vec();
    bytes.extend(
        [&name.realm].into_iter().chain(&name.parts).flat_map(|part| counted(width, part.as_bytes())),
    );
    bytes
}

/// A keytab with a removed entry and one key. The default realm is `A`. The KDC has version 1 of type 18.
pub fn keytab(principal: &str, version: u32, enctype: Enctype) -> Vec<u8> {
    let key = counted(2, &key_bytes(&name(principal), version, enctype));
    let entry = [
        &stored(2, &name(principal))[..],
        &[0; 8],
        &[version as u8, 0, enctype.0 as u8],
        &key,
        &version.to_be_bytes(),
    ];
    [&[5, 2, 255, 255, 255, 255, 0][..], &counted(4, &entry.concat())].concat()
}

/// The ticket cache of `ann@A`, from [`NOW_MS`] for an hour, and renewable.
pub fn ticket_cache() -> Vec<u8> {
    let ticket = issued(name("ann"), name("krbtgt/A"), Enctype(18), NOW_MS, &|part| part);
    let [client, server] =
        [&ticket.client, &ticket.server].map(|name| [vec![0; 4], stored(4, name)].concat());
    let times = [0, 0, 1, 24].map(|hours| (((NOW_MS + hours * HOUR_MS) / 1000) as u32).to_be_bytes());
    let key = counted(4, &key_bytes(&ticket.client, 0, Enctype(18)));
    [
        &[5, 4, 0, 0][..],
        &client,
        &client,
        &server,
        &[0, 18],
        &key,
        times.as_flattened(),
        &[0; 13],
        &counted(4, &ticket.encoded),
        &[0; 4],
    ]
    .concat()
}

type Change<'a> = &'a dyn Fn(Vec<u8>) -> Vec<u8>;

pub(crate) fn issued(
    client: Name,
    server: Name,
    enctype: Enctype,
    start_ms: i64,
    change: Change<'_>,
) -> Ticket {
    let (session, end_ms) = (key(&client, 0, enctype), start_ms + HOUR_MS);
    let part = message(
        kind::TICKET_PART,
        &[
            (0, &flags(0)),
            (1, &session.encoded()),
            (2, &text(&client.realm)),
            (3, &client.as_client()),
            (4, &typed(1, &[])),
            (5, &time(start_ms)),
            (7, &time(end_ms)),
        ],
    );
    let cipher = key(&server, 1, enctype).encrypt(usage::TICKET, &change(part), &fresh(0));
    let sealed = asn1::fields(&[(0, &number(enctype.0)), (1, &number(1)), (2, &octets(&cipher))]);
    let encoded = message(
        kind::TICKET,
        &[(0, &number(5)), (1, &text(&server.realm)), (2, &server.as_server()), (3, &sealed)],
    );
    Ticket { client, server, start_ms, end_ms, renewable_until_ms: 0, key: session, encoded }
}

/// The reply of a KDC that grants every request.
pub fn kdc_reply(request: &[u8], now_ms: i64) -> Result<Vec<u8>> {
    changed_reply(request, now_ms, &|part| part)
}

pub(crate) fn changed_reply(request: &[u8], now_ms: i64, change: Change<'_>) -> Result<Vec<u8>> {
    let asked = request[0] & !asn1::APPLICATION;
    let [_, _, _, proofs, body] = Field(request).application(asked)?.fields()?;
    let [_, client, realm, server, _, _, _, nonce] = body.fields()?;
    let (client, version, usage) = if asked == kind::AS_REQUEST {
        (Name::read(realm, client)?, 1, usage::AS_REPLY)
    } else {
        let [_, _, proof] = proofs.items()?[0].fields()?;
        let [_, _, _, ticket] = Field(proof.octets()?).application(kind::AP_REQUEST)?.fields()?;
        let [_, realm, server, sealed] = ticket.application(kind::TICKET)?.fields()?;
        let plain = key(&Name::read(realm, server)?, 1, Enctype(18)).open(usage::TICKET, sealed)?;
        let [_, _, realm, client] = Field(&plain).application(kind::TICKET_PART)?.fields()?;
        (Name::read(realm, client)?, 0, usage::TGS_REPLY)
    };
    let ticket = issued(client.clone(), Name::read(realm, server)?, Enctype(18), now_ms, &|part| part);
    let part = message(
        kind::TGS_REPLY_PART,
        &[
            (0, &ticket.key.encoded()),
            (2, nonce.0),
            (5, &time(now_ms)),
            (7, &time(ticket.end_ms)),
            (9, realm.0),
            (10, server.0),
        ],
    );
    let sealed = key(&client, version, Enctype(18)).seal(usage, &change(part), &fresh(0));
    Ok(message(
        asked + 1,
        &[(3, &text(&client.realm)), (4, &client.as_client()), (5, &ticket.encoded), (6, &sealed)],
    ))
}

/// The service `kafka/h@A`.
pub(crate) struct Server {
    pub name: ServiceName,
    pub keytab: Keytab,
    pub config: Config,
    pub replays: ReplayCache,
}

impl Server {
    pub fn new(version: u32, enctype: Enctype) -> Self {
        let keytab = Keytab::parse(&keytab("kafka/h", version, enctype)).expect("a keytab");
        Self {
            name: ServiceName::Exact(name("kafka/h")),
            keytab,
            config: config("").expect("the defaults"),
            replays: ReplayCache::default(),
        }
    }

    pub fn step(&self, login: &mut Accepting, bytes: &[u8], seed: u8) -> Result<Accepted> {
        let Self { name, keytab, config, replays } = self;
        login.step(bytes, &Service { name, keytab, config, replays }, &fresh(seed))
    }
}

/// The messages of a login that can be changed. Parts are changed before their encryption.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    TicketPart,
    Authenticator,
    Request,
    ReplyPart,
    Reply,
    Empty,
    Offer,
    Choice,
}

/// A whole login of `ann@A` from 127.0.0.1.
pub(crate) fn login(
    server: &Server,
    enctype: Enctype,
    changed: Stage,
    change: Change<'_>,
) -> Result<Accepted> {
    let at = |stage, bytes| if stage == changed { change(bytes) } else { bytes };
    let challenge = |step| if let Accepted::Challenge(bytes) = step { bytes } else { panic!("an early end") };
    let ticket = issued(name("ann"), name("kafka/h"), enctype, NOW_MS, &|part| at(Stage::TicketPart, part));
    let (mut client, first) = Initiating::start(&ticket, &fresh(1));
    let [_, _, options, _, sealed] =
        token::unframed(token::REQUEST, &first)?.application(kind::AP_REQUEST)?.fields()?;
    let authenticator = at(Stage::Authenticator, ticket.key.open(usage::AUTHENTICATOR, sealed)?);
    let request =
        at(Stage::Request, ticket.request(options.flags()?, usage::AUTHENTICATOR, &authenticator, &fresh(1)));
    let mut login = Accepting::new("::ffff:127.0.0.1".parse().ok());
    let reply = challenge(server.step(&mut login, &token::framed(token::REQUEST, &request), 2)?);
    let [version, number, sealed] =
        token::unframed(token::REPLY, &reply)?.application(kind::AP_REPLY)?.fields()?;
    let sealed = ticket.key.seal(
        usage::AP_REPLY,
        &at(Stage::ReplyPart, ticket.key.open(usage::AP_REPLY, sealed)?),
        &fresh(2),
    );
    let reply =
        token::framed(token::REPLY, &message(kind::AP_REPLY, &[(0, version.0), (1, number.0), (2, &sealed)]));
    let empty = client.step(&at(Stage::Reply, reply))?;
    let offer = challenge(server.step(&mut login, &at(Stage::Empty, empty), 3)?);
    server.step(&mut login, &at(Stage::Choice, client.step(&at(Stage::Offer, offer))?), 4)
}

/// Passes one valid message or file, picked by `choice`, through `change` and to its reader. Panics if an invariant breaks.
pub fn read_changed(choice: u8, change: &dyn Fn(Vec<u8>) -> Vec<u8>) -> Result<()> {
    use Stage::*;
    let enctype = Enctype::ALL[usize::from(choice >> 6)];
    let read = || match choice % 16 {
        stage @ 0..8 => {
            let stage = [TicketPart, Authenticator, Request, ReplyPart, Reply, Empty, Offer, Choice]
                [usize::from(stage)];
            login(&Server::new(1, enctype), enctype, stage, change)
                .map(|end| assert_eq!(end, Accepted::Client(name("ann"))))
        }
        kind @ 8..11 => {
            let (config, keytab) = (config("")?, Keytab::parse(&keytab("ann", 1, Enctype(18)))?);
            let mut exchange = KdcExchange::login(&config, &name("ann"), &keytab);
            let request = exchange.request(&fresh(1))?;
            let reply = match kind {
                8 => changed_reply(&request, NOW_MS, change)?,
                9 => change(kdc_reply(&request, NOW_MS)?),
                _ => change(demand_for_timestamp(18)),
            };
            exchange.reply(&reply, NOW_MS).map(drop)
        }
        11 => Keytab::parse(&change(keytab("ann", 1, enctype)))?.check(&name("ann")),
        14 => crate::dns::kdcs(&change(dns_answer(&[(0, b"\x01x\xc0\x1b")])))
            .map(drop)
            .ok_or_else(|| crate::Cause::Malformed.error("no answer")),
        12 => TicketCache::parse(&change(ticket_cache()))?.granting_ticket(NOW_MS).map(drop),
        _ => {
            let text =
                change(b"[libdefaults]\nclockskew = 1m 3s\n[realms]\nA = {\nkdc = [::1]:88\n}".to_vec());
            config(&String::from_utf8_lossy(&text))?.kdcs("A").map(drop)
        }
    };
    read().inspect_err(|error| {
        assert!(error.to_string().len() < 900 && !error.to_string().contains(char::is_control), "{error}")
    })
}

pub(crate) fn demand_for_timestamp(enctype: u32) -> Vec<u8> {
    let types = asn1::list(&asn1::fields(&[(0, &number(enctype)), (1, &text("AAnn"))]));
    let methods = asn1::list(&asn1::fields(&[(1, &number(19)), (2, &octets(&types))]));
    message(kind::ERROR, &[(6, &number(25)), (12, &octets(&methods))])
}

/// SRV records of the realm `A`, from priorities and encoded hosts.
pub fn dns_answer(records: &[(u8, &[u8])]) -> Vec<u8> {
    let mut bytes = crate::dns::question("A").expect("a name");
    (bytes[2], bytes[7]) = (0x81, records.len() as u8);
    for (priority, host) in records {
        bytes.extend([0xc0, 12, 0, 33, 0, 1, 0, 0, 0, 0]);
        bytes.extend(counted(2, &[&[0, *priority, 0, 0, 0, 88], *host].concat()));
    }
    bytes
}
