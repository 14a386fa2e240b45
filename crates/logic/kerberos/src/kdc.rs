//! The requests that lead to one ticket: with a keytab (RFC 4120, 3.1), or with a ticket-granting ticket through any realms (3.3, RFC 6806).

use crate::asn1::{Field, bit, fields, flags, list, message, number, octets, text, time, typed};
use crate::config::Config;
use crate::error::{Cause, Error, Result, printable};
use crate::key::{Enctype, Fresh, Key, usage};
use crate::keytab::Keytab;
use crate::name::Name;
use crate::ticket::{Ticket, kind};

const CANONICALIZE: u32 = bit(15);
const RENEW: u32 = bit(8) | bit(30);
const PREAUTH_REQUIRED: u32 = 25;
const PA_TICKET: u32 = 1;
const PA_TIMESTAMP: u32 = 2;
const PA_ETYPE_INFO2: u32 = 19;
const PA_COOKIE: u32 = 133;
const REALMS_MAX: usize = 10;

/// Send [`Self::request`] to a KDC of [`Self::realm`] and pass on its [`Self::reply`], until there is a ticket.
#[derive(Debug)]
pub struct KdcExchange<'a> {
    config: &'a Config,
    proof: Proof<'a>,
    client: Name,
    server: Name,
    options: u32,
    nonce: u32,
    realms: usize,
}

#[derive(Debug)]
enum Proof<'a> {
    Keytab { keytab: &'a Keytab, timestamp_key: Option<&'a Key>, cookie: Vec<u8>, salt: Option<String> },
    Ticket(Ticket),
}

/// What follows from a reply.
#[derive(Debug)]
pub enum KdcStep {
    /// Another request.
    Again,
    /// The end.
    Ticket(Ticket),
}

impl<'a> KdcExchange<'a> {
    /// For a ticket-granting ticket.
    pub fn login(config: &'a Config, client: &Name, keytab: &'a Keytab) -> Self {
        let proof = Proof::Keytab { keytab, timestamp_key: None, cookie: Vec::new(), salt: None };
        let server = Name::service("krbtgt", &client.realm, &client.realm);
        Self { config, proof, client: client.clone(), server, options: 0, nonce: 0, realms: 0 }
    }

    /// For the same ticket with a later end.
    pub fn renewal(config: &'a Config, granting: Ticket) -> Self {
        let (client, server) = (granting.client.clone(), granting.server.clone());
        Self { config, proof: Proof::Ticket(granting), client, server, options: RENEW, nonce: 0, realms: 0 }
    }

    /// For a ticket to `service/host`.
    pub fn service(config: &'a Config, granting: Ticket, service: &str, host: &str) -> Self {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        let realm = config.realm_of_host(&host).or(config.default_realm()).unwrap_or(&granting.client.realm);
        let server = Name::service(service, &host, realm);
        Self { server, options: CANONICALIZE, ..Self::renewal(config, granting) }
    }

    /// The realm that gets the next request.
    pub fn realm(&self) -> &str {
        match &self.proof {
            Proof::Keytab { .. } => &self.client.realm,
            Proof::Ticket(ticket) => ticket.server.granted_realm().unwrap_or(&ticket.server.realm),
        }
    }

    /// The server, or the way to its realm.
    fn asked(&self) -> Name {
        if self.realm().eq_ignore_ascii_case(&self.server.realm) {
            self.server.clone()
        } else {
            Name::service("krbtgt", &self.server.realm, self.realm())
        }
    }

    fn kind(&self) -> u8 {
        if matches!(self.proof, Proof::Ticket(_)) { kind::TGS_REQUEST } else { kind::AS_REQUEST }
    }

    /// The next request.
    pub fn request(&mut self, fresh: &Fresh) -> Result<Vec<u8>> {
        self.nonce = fresh.number();
        let padata = |kind, bytes: &[u8]| fields(&[(1, &number(kind)), (2, &octets(bytes))]);
        let (body, proofs) = match &self.proof {
            Proof::Keytab { keytab, timestamp_key, cookie, .. } => {
                keytab.check(&self.client)?;
                let mut enctypes = self.config.for_logins.clone();
                enctypes.retain(|enctype| !keytab.keys(&self.client, *enctype).is_empty());
                Cause::Enctype
                    .unless(!enctypes.is_empty(), "krb5.conf permits none of the keytab's types")?;
                let now = fields(&[(0, &time(fresh.now_ms)), (1, &number(fresh.microseconds()))]);
                let timestamp =
                    timestamp_key.map(|key| padata(PA_TIMESTAMP, &key.seal(usage::TIMESTAMP, &now, fresh)));
                let proofs = timestamp.map(|timestamp| list(&[&cookie[..], &timestamp].concat()));
                (
                    self.body(&self.client.as_client(), fresh.now_ms + self.config.lifetime_ms, &enctypes),
                    proofs.unwrap_or_default(),
                )
            }
            Proof::Ticket(ticket) => {
                let end_ms = if self.options == RENEW { ticket.renewable_until_ms } else { ticket.end_ms };
                let body = self.body(&[], end_ms, &self.config.for_services);
                let checksum =
                    typed(ticket.key.checksum_type(), &ticket.key.checksum(usage::TGS_BODY, &body));
                let request = ticket.request(
                    0,
                    usage::TGS_AUTHENTICATOR,
                    &ticket.authenticator(&checksum, &[], fresh),
                    fresh,
                );
                (body, list(&padata(PA_TICKET, &request)))
            }
        };
        Ok(message(
            self.kind(),
            &[(1, &number(5)), (2, &number(self.kind().into())), (3, &proofs), (4, &body)],
        ))
    }

    fn body(&self, client: &[u8], end_ms: i64, enctypes: &[Enctype]) -> Vec<u8> {
        let enctypes: Vec<u8> = enctypes.iter().flat_map(|enctype| number(enctype.0)).collect();
        let renewable_until = if self.options == RENEW { time(end_ms) } else { Vec::new() };
        fields(&[
            (0, &flags(self.options)),
            (1, client),
            (2, &text(self.realm())),
            (3, &self.asked().as_server()),
            (5, &time(end_ms)),
            (6, &renewable_until),
            (7, &number(self.nonce)),
            (8, &list(&enctypes)),
        ])
    }

    /// Takes a reply. After an error, another KDC can be asked.
    pub fn reply(&mut self, bytes: &[u8], now_ms: i64) -> Result<KdcStep> {
        let step = match Field(bytes).application(kind::ERROR) {
            Ok(error) => self.preauthenticate(error),
            Err(_) => self.ticket(Field(bytes), now_ms).and_then(|ticket| self.follow(ticket)),
        };
        step.map_err(|error| {
            let mut subject = format!("{} asked the KDC for {}", self.client, self.asked());
            // In Active Directory, the right password often gives a wrong key, because ktutil guesses another salt.
            if let (Cause::KeyVersion, Proof::Keytab { salt: Some(salt), .. }) = (error.cause(), &self.proof)
            {
                subject += &format!("; a key from a password needs the salt {salt}");
            }
            error.about(&subject)
        })
    }

    fn preauthenticate(&mut self, error: Field<'_>) -> Result<KdcStep> {
        let [_, _, _, _, _, _, code, _, _, _, _, _, methods] = error.fields()?;
        let (PREAUTH_REQUIRED, Proof::Keytab { keytab, timestamp_key: key @ None, cookie, salt }) =
            (code.number()?, &mut self.proof)
        else {
            return Err(refusal(error)?);
        };
        let mut enctypes = self.config.for_logins.clone();
        for method in Field(methods.octets().unwrap_or_default()).items()? {
            let [_, kind, data] = method.fields()?;
            match kind.number()? {
                PA_COOKIE => *cookie = method.0.to_vec(),
                PA_ETYPE_INFO2 => {
                    enctypes.clear();
                    for entry in Field(data.octets()?).items()? {
                        let [enctype, named] = entry.fields()?;
                        *salt = salt.take().or(named.text().ok().map(|text| printable(text, 200)));
                        enctypes.push(Enctype(enctype.number()?));
                    }
                }
                _ => {}
            }
        }
        enctypes.retain(|enctype| self.config.for_logins.contains(enctype));
        *key = enctypes.iter().find_map(|enctype| Some(keytab.keys(&self.client, *enctype).first()?.1));
        Cause::Enctype
            .unless(key.is_some(), "the KDC takes none of the keytab's types")
            .map(|()| KdcStep::Again)
    }

    fn ticket(&self, reply: Field<'_>, now_ms: i64) -> Result<Ticket> {
        let [_, _, _, realm, client, ticket, sealed] = reply.application(self.kind() + 1)?.fields()?;
        let client = Name::read(realm, client)?;
        ticket.application(kind::TICKET)?;
        let plain = match &self.proof {
            Proof::Keytab { keytab, .. } => {
                keytab.open(&self.client, usage::AS_REPLY, sealed, &self.config.for_logins)?
            }
            Proof::Ticket(ticket) => ticket.key.open(usage::TGS_REPLY, sealed)?,
        };
        // MIT's KDC has the second number in both replies.
        let part = Field(&plain)
            .application(kind::AS_REPLY_PART)
            .or(Field(&plain).application(kind::TGS_REPLY_PART))?;
        let [key, _, nonce, _, _, issued, start, end, renewable_until, realm, server] = part.fields()?;
        Cause::Mismatch.unless(
            nonce.number()? == self.nonce && client.is_like(&self.client),
            "the reply has another nonce or client",
        )?;
        let (key, start_ms, end_ms) =
            (Key::read(key)?, start.present().unwrap_or(issued).time_ms()?, end.time_ms()?);
        key.enctype().check(&self.config.permitted)?;
        Cause::ClockSkew.unless(
            start_ms - now_ms <= self.config.clock_skew_ms && now_ms < end_ms,
            "the new ticket is not valid by this machine's clock",
        )?;
        let renewable_until_ms = renewable_until.present().map_or(Ok(0), Field::time_ms)?;
        Ok(Ticket {
            client,
            server: Name::read(realm, server)?,
            start_ms,
            end_ms,
            renewable_until_ms,
            key,
            encoded: ticket.0.to_vec(),
        })
    }

    fn follow(&mut self, ticket: Ticket) -> Result<KdcStep> {
        Cause::Mismatch.unless(
            ticket.server.realm.eq_ignore_ascii_case(self.realm()),
            "the ticket is from another realm",
        )?;
        if ticket.server.is_like(&self.server) {
            return Ok(KdcStep::Ticket(ticket));
        }
        let next = ticket.server.granted_realm().filter(|_| self.options == CANONICALIZE);
        let next =
            next.ok_or_else(|| Cause::Mismatch.error(&format!("the ticket is for {}", ticket.server)))?;
        self.realms += 1;
        Cause::Policy.unless(self.realms <= REALMS_MAX, "the KDCs refer to too many realms")?;
        if self.asked() == self.server {
            self.server.realm = next.to_owned();
        }
        self.proof = Proof::Ticket(ticket);
        Ok(KdcStep::Again)
    }
}

/// What a KRB-ERROR says (RFC 4120, 7.5.9).
pub(crate) fn refusal(error: Field<'_>) -> Result<Error> {
    let [_, _, _, _, _, _, code, _, _, _, _, remark] = error.fields()?;
    let code = code.number()?;
    let (cause, meaning) = match code {
        1 | 2 | 23 => (Cause::Expired, "the principal or its password has ended"),
        6 | 68 => (Cause::UnknownPrincipal, "the realm does not have the client"),
        7 | 35 => (Cause::UnknownPrincipal, "the realm does not have the service"),
        11 | 37 => (Cause::ClockSkew, "the clocks differ too much"),
        12 => (Cause::Policy, "a principal is disabled, or may not log in here or now"),
        14 => (Cause::Enctype, "there is no common AES type, and RC4 and DES are not supported"),
        18 => (Cause::Policy, "the client is locked, disabled or expired"),
        21 | 22 | 33 => (Cause::NotYetValid, "the principal or its ticket starts later"),
        24 | 31 | 41 | 44 => (Cause::KeyVersion, "the key is not the principal's current one"),
        29 => (Cause::Unavailable, "the KDC is out of service"),
        32 => (Cause::Expired, "the ticket has ended"),
        34 => (Cause::Replay, "the request was seen before"),
        _ => (Cause::Policy, "the request is not granted"),
    };
    let remark = printable(remark.text().unwrap_or_default(), 100);
    Ok(cause.error(format!("{meaning}; Kerberos error {code} {remark}").trim_end()))
}
