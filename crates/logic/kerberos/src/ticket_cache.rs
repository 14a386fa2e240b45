//! The file that `kinit` writes, in the versions 3 and 4.

use crate::binary::Reader;
use crate::error::{Cause, Result};
use crate::key::{Enctype, Key};
use crate::name::Name;
use crate::ticket::{INVALID, Ticket};

/// The tickets of one user.
#[derive(Debug)]
pub struct TicketCache {
    /// The user.
    pub client: Name,
    tickets: Vec<(Name, Result<Ticket>)>,
}

impl TicketCache {
    /// Reads the file.
    pub fn parse(bytes: &[u8]) -> Result<Self> {
        let mut file = Reader(bytes);
        let version = file.number(2)?;
        Cause::Malformed
            .unless(matches!(version, 0x503 | 0x504), "the file is no ticket cache of version 3 or 4")?;
        if version == 0x504 {
            file.counted(2)?;
        }
        let name = |file: &mut Reader<'_>| file.take(4).and_then(|_type| file.name(4));
        let mut cache = Self { client: name(&mut file)?, tickets: Vec::new() };
        while !file.0.is_empty() {
            let (client, server) = (name(&mut file)?, name(&mut file)?);
            // Version 3 has the type twice.
            if version == 0x503 {
                file.take(2)?;
            }
            let key = Key::new(Enctype(file.number(2)?), file.counted(4)?);
            let mut time = || file.number(4).map(|seconds| i64::from(seconds) * 1000);
            let (start_ms, end_ms, renewable_until_ms) = (time()?.max(time()?), time()?, time()?);
            let (is_user_to_user, flags) = (file.number(1)? != 0, file.number(4)?);
            for _list in ["addresses", "authorization data"] {
                for _ in 0..file.number(4)? {
                    file.take(2)?;
                    file.counted(4)?;
                }
            }
            let (encoded, _second_ticket) = (file.counted(4)?.to_vec(), file.counted(4)?);
            if client == cache.client && !is_user_to_user && flags & INVALID == 0 {
                cache.tickets.push((
                    server.clone(),
                    key.map(|key| Ticket {
                        client,
                        server,
                        start_ms,
                        end_ms,
                        renewable_until_ms,
                        key,
                        encoded,
                    }),
                ));
            }
        }
        Ok(cache)
    }

    /// The last ticket-granting ticket for the user's realm, if it has not expired.
    pub fn granting_ticket(&self, now_ms: i64) -> Result<Ticket> {
        let wanted = Name::service("krbtgt", &self.client.realm, &self.client.realm);
        let found = self.tickets.iter().rfind(|(server, _)| server.is_like(&wanted));
        let ticket = found
            .ok_or_else(|| Cause::Configuration.error("the cache has no ticket-granting ticket; run kinit"))?
            .1
            .clone()?;
        Cause::Expired.unless(now_ms < ticket.end_ms, "the ticket in the cache has ended; run kinit")?;
        Ok(ticket)
    }
}
