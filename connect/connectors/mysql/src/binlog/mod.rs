//! The stream of a binlog's events, as a replica gets it.

mod event;
mod metadata;
#[cfg(test)]
mod metadata_test;

use std::io::Read;
use std::time::Duration;

use bytes::{Buf, Bytes};
use connect_model::Text;
use connector::Fault;
pub(crate) use event::{Content, Event, Query, Rows};
pub(crate) use metadata::Metadata;
use mysql_common::binlog::events::TransactionPayloadReader;
use mysql_common::packets::{BinlogDumpFlags, ComBinlogDump, ComBinlogDumpGtid};
use mysql_common::proto::MySerialize;
use mysql_connection::{Connection, MESSAGE_BYTES_MAX, malformed};

use crate::position::Place;
use crate::server::{Facts, Session};

/// The code of a fault after which the binlog lacks changes.
const LOST: &str = "lost";
/// An idle server sends an event after this time.
pub(crate) const HEARTBEAT_TIME: Duration = Duration::from_secs(2);

pub(crate) struct Binlog {
    connection: Connection,
    has_checksums: bool,
    /// The file of the last event.
    pub(crate) file: Text,
    /// Whether the server has sent all that it had, for a reader without an id.
    pub(crate) has_ended: bool,
}

impl Binlog {
    /// Asks for the events after `place`, by its GTIDs if it has any. Without a `server_id`, the stream ends with the binlog.
    pub(crate) async fn open(
        mut session: Session,
        facts: &Facts,
        place: &Place,
        server_id: Option<u32>,
        has_queries: bool,
    ) -> Result<Self, Fault> {
        let heartbeat_ns = HEARTBEAT_TIME.as_nanos();
        let mut setup = Vec::from_iter(["master", "source"].map(|side| {
            format!("@{side}_binlog_checksum = @@global.binlog_checksum, @{side}_heartbeat_period = {heartbeat_ns}")
        }));
        if facts.is_mariadb {
            setup.push("@mariadb_slave_capability = 4".into());
            setup.extend(place.gtids.as_ref().map(|gtids| format!("@slave_connect_state = '{gtids}'")));
        }
        let [checksum] =
            session.row(&format!("SET {}; SELECT @master_binlog_checksum", setup.join(", "))).await?;
        // MariaDB's flag for statements has the number of one that MySQL uses only with GTIDs.
        let flags = BinlogDumpFlags::from_bits_retain(
            u16::from(server_id.is_none()) | u16::from(facts.is_mariadb && has_queries) << 1,
        );
        let (mut request, server_id) = (Vec::new(), server_id.unwrap_or(0));
        match &place.gtids {
            Some(gtids) if !facts.is_mariadb => {
                ComBinlogDumpGtid::new(server_id)
                    .with_pos(4)
                    .with_flags(flags)
                    .with_sids(gtids.sids())
                    .serialize(&mut request);
            }
            Some(_) => ComBinlogDump::new(server_id).with_pos(4).with_flags(flags).serialize(&mut request),
            None => {
                let pos = place.pos.try_into().map_err(|_| {
                    lost(format!("the position {place} is beyond what a replica can ask for"))
                })?;
                ComBinlogDump::new(server_id)
                    .with_filename(place.file.as_bytes())
                    .with_pos(pos)
                    .with_flags(flags)
                    .serialize(&mut request);
            }
        }
        session.connection.command(&request).await?;
        Ok(Self {
            connection: session.connection,
            has_checksums: checksum != "NONE",
            file: place.file.clone(),
            has_ended: false,
        })
    }

    /// The next event; `None` if [`Self::has_ended`]. The future can be dropped without a loss.
    pub(crate) async fn next(&mut self) -> Result<Option<Event>, Fault> {
        let message = self.connection.message().await.map_err(|error| explained(error.into()))?;
        self.event(message)
    }

    /// The next event, if it has arrived.
    pub(crate) fn buffered(&mut self) -> Result<Option<Event>, Fault> {
        let message = self.connection.buffered().map_err(|error| explained(error.into()))?;
        message.map_or(Ok(None), |message| self.event(message))
    }

    fn event(&mut self, mut message: Bytes) -> Result<Option<Event>, Fault> {
        match message[..] {
            [0, ..] => message.advance(1),
            [0xfe, ..] => {
                self.has_ended = true;
                return Ok(None);
            }
            _ => return Err(malformed().into()),
        }
        let mut event = Event::of(message.clone()).ok_or_else(malformed)?;
        if event.is_format() {
            // The first event of each file tells whether its events have checksums.
            self.has_checksums = event.body.len().checked_sub(5).is_some_and(|at| event.body[at] == 1);
        } else if self.has_checksums {
            let (content, checksum) =
                message.split_last_chunk().filter(|_| event.body.len() >= 4).ok_or_else(malformed)?;
            let mut sum = flate2::Crc::new();
            sum.update(content);
            if sum.sum() != u32::from_le_bytes(*checksum) {
                return Err(Fault::temporary(format!(
                    "an event before {}:{} has a wrong checksum",
                    self.file, event.end
                )));
            }
            event.body.truncate(event.body.len() - 4);
        }
        if let Some((file, _)) = event.rotation() {
            self.file = file;
        }
        Ok(Some(event))
    }
}

/// The next event of a compressed transaction. It has the place of that transaction.
pub(crate) fn unpack(
    reader: &mut TransactionPayloadReader<'_>,
    outer: &Event,
) -> Result<Option<Event>, Fault> {
    let mut read = || -> std::io::Result<_> {
        if !reader.has_data_left()? {
            return Ok(None);
        }
        let mut bytes = vec![0; event::HEADER_BYTES];
        reader.read_exact(&mut bytes)?;
        let rest = (u32::from_le_bytes([bytes[9], bytes[10], bytes[11], bytes[12]]) as usize)
            .saturating_sub(bytes.len());
        reader.by_ref().take(rest.min(MESSAGE_BYTES_MAX) as u64).read_to_end(&mut bytes)?;
        Ok(Some(bytes))
    };
    let Some(bytes) = read().map_err(|_| malformed())? else { return Ok(None) };
    Ok(Some(Event { end: outer.end, size: outer.size, ..Event::of(bytes.into()).ok_or_else(malformed)? }))
}

/// The fault for changes that no stream can bring any more.
pub(crate) fn lost(cause: String) -> Fault {
    let remedy = "set snapshot.mode=when_needed for a new snapshot, which lacks the deletes meanwhile; or connect to a server that has the changes";
    Fault::lasting(cause, remedy).with_code(LOST)
}

pub(crate) fn is_lost(fault: &Fault) -> bool {
    fault.has_code(LOST)
}

/// One code stands for all faults of a stream.
fn explained(fault: Fault) -> Fault {
    let says = |words: &[&str]| fault.has_code("1236") && words.iter().any(|word| fault.cause.contains(word));
    if fault.has_code("4052") || says(&["same server_"]) {
        Fault::lasting(fault.cause, "give each connector and replica its own database.server.id")
    } else if says(&[
        "purged",
        "Could not find",
        "not in the",
        "file size",
        "impossible position",
        "more GTIDs",
        "diverged",
    ]) {
        lost(fault.cause)
    } else {
        fault
    }
}
