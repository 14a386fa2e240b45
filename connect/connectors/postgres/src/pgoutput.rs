//! The messages of a replication stream, with version 1 of `pgoutput`. Transactions arrive whole, in the order of their commits.

use postgres_connection::Reader;

use crate::position::Lsn;
use crate::relation::{Cell, Column, DataType, Oid, Relation, TableName};

/// 2000-01-01, from which the server counts.
const EPOCH_US: i64 = 946_684_800_000_000;

#[derive(Debug)]
pub(crate) enum Message<'a> {
    /// All transactions that commit before its LSN have been sent.
    Keepalive {
        wants_reply: bool,
    },
    /// `commit` is the start of the commit record, and `time_us` counts from 1970.
    Begin {
        commit: Lsn,
        time_us: i64,
        xid: u32,
    },
    /// Its LSN is the end of the commit record.
    Commit,
    Origin {
        lsn: Lsn,
        name: &'a str,
    },
    /// The columns lack what only the catalog tells, and have the rank 0 if they are in the primary key.
    Relation(Relation),
    Type,
    /// An insert has no `old`, a delete no `new`, and an update has `old` only as its replica identity demands.
    Change {
        operation: Operation,
        table: Oid,
        old: Option<Vec<Cell<'a>>>,
        new: Option<Vec<Cell<'a>>>,
    },
    Truncate(Vec<Oid>),
    /// Of `pg_logical_emit_message`. Its LSN is the end of its record, so the next change can have the same.
    Custom {
        prefix: &'a str,
        content: &'a [u8],
    },
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Operation {
    Insert,
    Update,
    Delete,
}

/// Reads the content of a `CopyData`. Descriptions have the LSN 0, and so has a `Begin` that an `Origin` follows.
pub(crate) fn parse(data: &[u8]) -> Option<(Lsn, Message<'_>)> {
    let mut data = Reader(data);
    let (tag, lsn) = (data.u8()?, Lsn(data.i64()?));
    match tag {
        b'k' => Some((lsn, Message::Keepalive { wants_reply: data.bytes(9)?[8] != 0 })),
        b'w' => Some((lsn, message(Reader(data.0.get(16..)?))?)),
        _ => None,
    }
}

/// A report to the server. With `confirmed`, the server may forget what is before it, and is asked for a keepalive.
pub(crate) fn status(received: Lsn, confirmed: Option<Lsn>, now_ms: i64) -> Vec<u8> {
    let flushed = confirmed.unwrap_or_default().0;
    let numbers = [received.0, flushed, flushed, now_ms * 1000 - EPOCH_US].map(i64::to_be_bytes);
    [b"r", numbers.as_flattened(), &[confirmed.is_some().into()]].concat()
}

fn message(mut data: Reader<'_>) -> Option<Message<'_>> {
    Some(match data.u8()? {
        b'B' => Message::Begin {
            commit: Lsn(data.i64()?),
            time_us: data.i64()?.saturating_add(EPOCH_US),
            xid: data.u32()?,
        },
        b'C' => Message::Commit,
        b'O' => Message::Origin { lsn: Lsn(data.i64()?), name: data.name()? },
        b'R' => Message::Relation(relation(data)?),
        b'Y' => Message::Type,
        b'I' => change(Operation::Insert, data)?,
        b'U' => change(Operation::Update, data)?,
        b'D' => change(Operation::Delete, data)?,
        b'T' => {
            let (count, _options) = (data.u32()?, data.u8()?);
            Message::Truncate((0..count).map(|_| data.u32()).collect::<Option<_>>()?)
        }
        b'M' => {
            let (_flags_and_lsn, prefix, length) = (data.bytes(9)?, data.name()?, data.u32()?);
            Message::Custom { prefix, content: data.bytes(length as usize)? }
        }
        _ => return None,
    })
}

fn relation(mut data: Reader<'_>) -> Option<Relation> {
    let (oid, name) = (data.u32()?, TableName { schema: data.name()?.into(), table: data.name()?.into() });
    let marks_primary_key = data.u8()? == b'd';
    let columns = data.list(|data| {
        let is_in_identity = data.u8()? == 1;
        Some(Column {
            key_rank: (is_in_identity && marks_primary_key).then_some(0),
            is_outside_identity: !is_in_identity,
            name: data.name()?.into(),
            type_oid: data.u32()?,
            data_type: DataType { modifier: data.u32()?.cast_signed(), ..DataType::default() },
            ..Column::default()
        })
    })?;
    Some(Relation { oid, name, columns, withheld: Vec::new() })
}

fn change(operation: Operation, mut data: Reader<'_>) -> Option<Message<'_>> {
    let (table, mut old, mut new) = (data.u32()?, None, None);
    while let Some(tag) = data.u8() {
        *(if tag == b'N' { &mut new } else { &mut old }) = Some(data.list(|data| match data.u8()? {
            b'n' => Some(Cell::Null),
            b'u' => Some(Cell::Unchanged),
            b't' => data.cell()?.map(Cell::Text),
            _ => None,
        })?);
    }
    for (old, new) in old.iter().flatten().zip(new.iter_mut().flatten()) {
        if *new == Cell::Unchanged && *old != Cell::Null {
            *new = *old;
        }
    }
    let is_whole = if operation == Operation::Delete { old.is_some() } else { new.is_some() };
    is_whole.then_some(Message::Change { operation, table, old, new })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_takes_unchanged_values_from_the_old_row_and_must_be_whole() {
        let data = [&b"w"[..], &[0; 24], b"U\0\0\0\x07K\0\x02t\0\0\0\x01anN\0\x02uu"].concat();
        let Some((_, Message::Change { table: 7, new, .. })) = parse(&data) else { panic!("no change") };
        assert_eq!(new.unwrap(), [Cell::Text("a"), Cell::Unchanged]);
        assert!((0..data.len()).all(|end| parse(&data[..end]).is_none()));
    }
}
