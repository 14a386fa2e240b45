//! The checks of a ticket and its authenticator (RFC 4120, 3.2.3; RFC 4121, 4.1.1).

use core::net::IpAddr;

use crate::asn1::{Field, bit};
use crate::config::Config;
use crate::error::{Cause, Result};
use crate::key::{Key, usage};
use crate::keytab::Keytab;
use crate::name::Name;
use crate::replay::ReplayCache;
use crate::ticket::{INVALID, MUTUAL_REQUIRED, kind};
use crate::token;

const USE_SESSION_KEY: u32 = bit(1);
const TRANSIT_CHECKED: u32 = bit(12);
const ANONYMOUS: u32 = bit(16);

/// Whose tickets a listener takes.
#[derive(Clone, Debug)]
pub enum ServiceName {
    /// Those of one principal.
    Exact(Name),
    /// `principal="*"`: those of all principals in the keytab with this first part and a host.
    AnyHost(String),
}

/// What logins are checked against.
#[derive(Debug)]
#[allow(missing_docs, reason = "the types say it")]
pub struct Service<'a> {
    pub name: &'a ServiceName,
    pub keytab: &'a Keytab,
    pub config: &'a Config,
    pub replays: &'a ReplayCache,
}

/// A request that has passed.
pub(crate) struct Admitted {
    pub client: Name,
    pub session_key: Key,
    /// The client's subkey, or else the session key.
    pub key: Key,
    pub sequence: u32,
    pub time_ms: i64,
    pub microseconds: u32,
    pub is_mutual: bool,
    pub is_sequenced: bool,
}

impl Service<'_> {
    pub(crate) fn admit(&self, request: Field<'_>, peer: Option<IpAddr>, now_ms: i64) -> Result<Admitted> {
        let [version, message, options, ticket, authenticator] =
            request.application(kind::AP_REQUEST)?.fields()?;
        let [ticket_version, realm, server, sealed] = ticket.application(kind::TICKET)?.fields()?;
        let numbers = [version.number()?, ticket_version.number()?, message.number()?];
        Cause::Malformed
            .unless(numbers == [5, 5, kind::AP_REQUEST.into()], "this is no request of version 5")?;
        let options = options.flags()?;
        Cause::Policy.unless(options & USE_SESSION_KEY == 0, "user-to-user tickets are not supported")?;
        let server = Name::read(realm, server)?;
        let (is_ours, ours) = match self.name {
            ServiceName::Exact(name) => (name.is_like(&server), name.to_string()),
            ServiceName::AnyHost(service) => (
                matches!(&server.parts[..], [first, _host] if first.eq_ignore_ascii_case(service)),
                format!("{service}/*"),
            ),
        };
        Cause::UnknownPrincipal
            .unless(is_ours, &format!("the ticket is for {server}, and this service is {ours}"))?;
        let plain = self.keytab.open(&server, usage::TICKET, sealed, &self.config.permitted)?;
        let ticket = Field(&plain).application(kind::TICKET_PART)?;
        let [_, key, realm, client] = ticket.fields()?;
        let client = Name::read(realm, client)?;
        self.check_ticket(ticket, &client, peer, now_ms)
            .and_then(|()| self.check_authenticator(authenticator, &client, self.key(key)?, options, now_ms))
            .map_err(|error| error.about(&format!("client {client}")))
    }

    fn key(&self, field: Field<'_>) -> Result<Key> {
        let key = Key::read(field)?;
        key.enctype().check(&self.config.permitted).map(|()| key)
    }

    fn check_ticket(
        &self,
        ticket: Field<'_>,
        client: &Name,
        peer: Option<IpAddr>,
        now_ms: i64,
    ) -> Result<()> {
        let [flags, _, _, _, transited, issued, start, end, _, addresses, restrictions] = ticket.fields()?;
        let (flags, skew_ms) = (flags.flags()?, self.config.clock_skew_ms);
        let (early_ms, late_ms) =
            (start.present().unwrap_or(issued).time_ms()? - now_ms, now_ms - end.time_ms()?);
        Cause::Policy.unless(flags & INVALID == 0, "the ticket is marked as invalid")?;
        Cause::NotYetValid.unless(
            early_ms <= skew_ms,
            &format!("the ticket starts in {} s, beyond the allowed clock skew", early_ms / 1000),
        )?;
        Cause::Expired.unless(late_ms <= skew_ms, &format!("the ticket ended {} s ago", late_ms / 1000))?;
        Cause::Policy
            .unless(flags & ANONYMOUS == 0 && client.parts[0] != "WELLKNOWN", "the ticket is anonymous")?;
        let is_trusted = transited.typed()?.1.is_empty() || flags & TRANSIT_CHECKED != 0;
        Cause::Policy.unless(is_trusted, "the KDC has not checked the transited realms")?;
        check_addresses(addresses, peer)?;
        check_restrictions(restrictions)
    }

    fn check_authenticator(
        &self,
        sealed: Field<'_>,
        owner: &Name,
        session_key: Key,
        options: u32,
        now_ms: i64,
    ) -> Result<Admitted> {
        let plain = session_key.open(usage::AUTHENTICATOR, sealed)?;
        let [version, realm, client, checksum, microseconds, time, subkey, sequence, restrictions] =
            Field(&plain).application(kind::AUTHENTICATOR)?.fields()?;
        let (client, microseconds) = (Name::read(realm, client)?, microseconds.number()?);
        Cause::Malformed.unless(
            version.number()? == 5 && microseconds < 1_000_000,
            "the authenticator has a wrong version or time",
        )?;
        Cause::Mismatch.unless(client == *owner, &format!("the authenticator is of {client}"))?;
        let (time_ms, skew_ms) =
            (time.time_ms()? + i64::from(microseconds / 1000), self.config.clock_skew_ms);
        let told = format!(
            "the client's clock differs by {:+} s, and {} s are allowed",
            (time_ms - now_ms) / 1000,
            skew_ms / 1000
        );
        Cause::ClockSkew.unless((time_ms - now_ms).abs() <= skew_ms, &told)?;
        check_restrictions(restrictions)?;
        let flags = token::context_flags(checksum)?;
        let is_mutual = flags & token::MUTUAL != 0 || options & MUTUAL_REQUIRED != 0;
        let is_sequenced = flags & token::REPLAY_OR_SEQUENCE != 0;
        let key = subkey.present().map_or_else(|| Ok(session_key.clone()), |subkey| self.key(subkey))?;
        let ([_, _, cipher], sequence) = (sealed.fields()?, sequence.number_or_zero()?);
        self.replays.admit(&client, cipher.octets()?, time_ms, now_ms - skew_ms)?;
        Ok(Admitted { client, session_key, key, sequence, time_ms, microseconds, is_mutual, is_sequenced })
    }
}

fn check_addresses(addresses: Field<'_>, peer: Option<IpAddr>) -> Result<()> {
    let mut is_bound = false;
    for address in addresses.items()? {
        match (address.typed()?, peer.map(|peer| peer.to_canonical())) {
            ((2, bytes), Some(IpAddr::V4(peer))) if bytes == peer.octets() => return Ok(()),
            ((24, bytes), Some(IpAddr::V6(peer))) if bytes == peer.octets() => return Ok(()),
            // The NetBIOS name that Windows adds.
            ((20, _), _) => {}
            _ => is_bound = true,
        }
    }
    Cause::Policy.unless(!is_bound, "the ticket is for other addresses")
}

/// Only AD-IF-RELEVANT, which holds the groups of Active Directory, and AD-KDC-ISSUED may be ignored (RFC 4120, 5.2.6).
fn check_restrictions(restrictions: Field<'_>) -> Result<()> {
    for restriction in restrictions.items()? {
        Cause::Policy.unless(
            matches!(restriction.typed()?.0, 1 | 4),
            "there are authorization data of an unknown type",
        )?;
    }
    Ok(())
}
