//! The events of a binlog. `mysql_common` reads MySQL's; this file adds those of MariaDB.

use std::borrow::Cow;
use std::io::Read;

use bytes::Bytes;
use change_events::TableName;
use connect_model::Text;
use mysql_common::binlog::BinlogCtx;
use mysql_common::binlog::consts::{BinlogVersion, StatusVarKey};
use mysql_common::binlog::events::{
    FormatDescriptionEvent, GtidEvent, QueryEvent, StatusVarVal, TableMapEvent, TransactionPayloadEvent,
};
use mysql_common::collations::{Collation, CollationId};
use mysql_common::io::ParseBuf;
use mysql_common::proto::MyDeserialize;
use mysql_common::uuid::Uuid;
use mysql_connection::{Fields, MESSAGE_BYTES_MAX};

use super::Metadata;
use crate::gtids::Gtid;

pub(super) const HEADER_BYTES: usize = 19;
const NO_FOREIGN_KEY_CHECKS: u64 = 1 << 1;
const NO_BACKSLASH_ESCAPES: u64 = 1 << 20;
/// The flags of a GTID in MariaDB, and those of its additional byte.
const STANDALONE: u8 = 1;
const HAS_COMMIT_ID: u8 = 1 << 1;
const XA: u8 = 3 << 6;
const START_ALTER: u8 = 1 << 1;
const ROLLBACK_ALTER: u8 = 1 << 3;

/// All supported servers have the same lengths of headers.
static FORMAT: std::sync::LazyLock<FormatDescriptionEvent<'static>> =
    std::sync::LazyLock::new(|| FormatDescriptionEvent::new(BinlogVersion::Version4));

pub(crate) struct Event {
    pub(super) kind: u8,
    pub(crate) time_s: i64,
    pub(crate) server_id: u32,
    pub(crate) size: u64,
    /// The position after it, without the bits from 2³² on; 0 for an event that is in no file.
    pub(crate) end: u64,
    pub(crate) body: Bytes,
}

pub(crate) enum Content<'a> {
    /// The first event of a transaction or of DDL. `is_begin` if no statement `BEGIN` follows.
    Group {
        gtid: Option<Gtid>,
        is_begin: bool,
        /// Whether its statement changes nothing. With `binlog_alter_two_phase`, MariaDB also logs an `ALTER` when it starts or fails.
        is_void: bool,
        time_us: Option<i64>,
    },
    Query(Query),
    /// The statement that has caused the next rows.
    Cause(Cow<'a, str>),
    TableMap(u64),
    Rows(Rows<'a>),
    /// A commit, or the `XA PREPARE` of a transaction.
    End {
        is_prepared: bool,
    },
    Compressed(TransactionPayloadEvent<'a>),
    /// The server could not log some changes.
    Incident,
    Heartbeat,
    Other,
}

pub(crate) struct Query {
    pub(crate) database: String,
    pub(crate) text: Vec<u8>,
    /// That of the client.
    pub(crate) charset: String,
    /// `character_set_server` of the session.
    pub(crate) server_charset: String,
    pub(crate) has_escapes: bool,
    pub(crate) thread: u32,
    /// Whether it is DDL that MySQL 8 has committed as a transaction. A statement that has done nothing is none.
    pub(crate) has_xid: bool,
    /// The database of all tables that it has used, also through views and triggers. Only MySQL tells it.
    pub(crate) only_database: Option<String>,
}

pub(crate) struct Rows<'a> {
    pub(crate) table_id: u64,
    pub(crate) has_old: bool,
    pub(crate) has_new: bool,
    /// Whether the rows have all columns, and whole values of JSON.
    pub(crate) is_whole: bool,
    /// Whether the session had `foreign_key_checks`, without which nothing cascades.
    pub(crate) checks_keys: bool,
    pub(crate) data: Cow<'a, [u8]>,
}

impl Event {
    pub(super) fn of(bytes: Bytes) -> Option<Self> {
        let mut fields = Fields(&bytes);
        let (time_s, kind, server_id) =
            (fields.integer(4)?.cast_signed(), fields.u8()?, fields.integer(4)? as u32);
        let (size, end, _flags) = (fields.integer(4)?, fields.integer(4)?, fields.bytes(2)?);
        (size == bytes.len() as u64).then(|| Self {
            kind,
            time_s,
            server_id,
            size,
            end,
            body: bytes.slice(HEADER_BYTES..),
        })
    }

    /// Whether it is the first event of a file. It has the time at which the file was created.
    pub(crate) fn is_format(&self) -> bool {
        self.kind == 15
    }

    /// The file and the position of the next event.
    pub(crate) fn rotation(&self) -> Option<(Text, u64)> {
        let (pos, file) = self.body.split_first_chunk().filter(|_| self.kind == 4)?;
        Some((String::from_utf8_lossy(file).into(), u64::from_le_bytes(*pos)))
    }

    /// `None` if the event is malformed.
    pub(crate) fn content(&self) -> Option<Content<'_>> {
        let mut fields = Fields(&self.body);
        Some(match self.kind {
            2 | 165 => Content::Query(self.query()?),
            16 => Content::End { is_prepared: false },
            // `LOAD DATA` as a statement has 13 further bytes about its file.
            18 => {
                let body = [self.body.get(..13)?, self.body.get(26..)?].concat().into();
                Content::Query(Self { kind: 2, body, ..*self }.query()?)
            }
            // The byte tells a commit in one phase.
            38 => Content::End { is_prepared: fields.u8()? == 0 },
            19 => Content::TableMap(fields.integer(6)?),
            23..=25 | 30..=32 | 39 | 166..=171 => Content::Rows(self.rows()?),
            26 => Content::Incident,
            27 | 41 => Content::Heartbeat,
            29 => Content::Cause(String::from_utf8_lossy(self.body.get(1..)?)),
            160 => Content::Cause(String::from_utf8_lossy(&self.body)),
            33 | 34 | 42 => {
                let event: GtidEvent = self.parse()?;
                let source = || {
                    event
                        .tag()
                        .into_iter()
                        .fold(Uuid::from_bytes(event.sid()).to_string(), |uuid, tag| format!("{uuid}:{tag}"))
                };
                let time_us = Some(event.immediate_commit_timestamp().cast_signed())
                    .filter(|time| *time > 0 && self.kind != 34);
                Content::Group {
                    gtid: (self.kind != 34).then(|| Gtid::MySql(source(), event.gno())),
                    is_begin: false,
                    is_void: false,
                    time_us,
                }
            }
            162 => {
                let (number, domain, flags) = (fields.integer(8)?, fields.integer(4)? as u32, fields.u8()?);
                // The id of an XA transaction would come between them, but DDL has none.
                let more = fields.0.get(if flags & HAS_COMMIT_ID == 0 { 0 } else { 8 }).copied().unwrap_or(0);
                Content::Group {
                    gtid: Some(Gtid::MariaDb(domain, self.server_id, number)),
                    is_begin: flags & STANDALONE == 0,
                    is_void: flags & XA == 0 && more & (START_ALTER | ROLLBACK_ALTER) != 0,
                    time_us: None,
                }
            }
            40 => Content::Compressed(self.parse()?),
            _ => Content::Other,
        })
    }

    /// The table of a `TABLE_MAP` event, and its columns unless one has an unknown type.
    pub(crate) fn table_map(&self, is_mariadb: bool) -> Option<(TableName, Option<Metadata>)> {
        let map: TableMapEvent<'_> = self.parse()?;
        let name = TableName { schema: map.database_name().into(), table: map.table_name().into() };
        Some((name, Metadata::read(&map, is_mariadb)))
    }

    fn query(&self) -> Option<Query> {
        let event: QueryEvent<'_> = self.parse()?;
        let text = if self.kind == 165 { inflated(event.query_raw())? } else { event.query_raw().to_vec() };
        let mut query = Query {
            database: event.schema().into(),
            text,
            charset: String::new(),
            server_charset: String::new(),
            has_escapes: true,
            thread: event.thread_id(),
            has_xid: false,
            only_database: None,
        };
        for key in [
            StatusVarKey::SqlMode,
            StatusVarKey::Charset,
            StatusVarKey::DdlLoggedWithXid,
            StatusVarKey::UpdatedDbNames,
        ]
        .into_iter()
        .filter(|_| query.text.len() > "ROLLBACK".len())
        {
            match event.status_vars().get_status_var(key).as_ref().map(|variable| variable.get_value()) {
                Some(Ok(StatusVarVal::SqlMode(mode))) => {
                    query.has_escapes = mode.0 & NO_BACKSLASH_ESCAPES == 0
                }
                Some(Ok(StatusVarVal::Charset { charset_client, collation_server, .. })) => {
                    [query.charset, query.server_charset] = [charset_client, collation_server]
                        .map(|id| Collation::from(CollationId::from(id)).charset().into());
                }
                Some(Ok(StatusVarVal::DdlLoggedWithXid(_))) => query.has_xid = true,
                // The library misreads all names after the first.
                Some(Ok(StatusVarVal::UpdatedDbNames(names))) if names.len() == 1 => {
                    query.only_database = Some(names[0].as_str().into_owned()).filter(|name| !name.is_empty())
                }
                _ => {}
            }
        }
        Some(query)
    }

    fn rows(&self) -> Option<Rows<'_>> {
        let plain = match self.kind {
            166..=168 => self.kind - 143,
            169..=171 => self.kind - 139,
            other => other,
        };
        let mut fields = Fields(&self.body);
        let (table_id, flags) = (fields.integer(6)?, fields.integer(2)?);
        if plain >= 30 {
            let extra = fields.integer(2)?.checked_sub(2)?;
            fields.bytes(extra as usize)?;
        }
        let (has_old, has_new, columns) =
            (!matches!(plain, 23 | 30), !matches!(plain, 25 | 32), fields.count()? as usize);
        let mut is_whole = plain != 39;
        for _ in 0..usize::from(has_old) + usize::from(has_new) {
            let present = fields.bytes(columns.div_ceil(8))?;
            is_whole &= (0..columns).all(|at| present[at / 8] >> (at % 8) & 1 == 1);
        }
        Some(Rows {
            table_id,
            has_old,
            has_new,
            is_whole,
            checks_keys: flags & NO_FOREIGN_KEY_CHECKS == 0,
            data: if plain == self.kind { fields.0.into() } else { inflated(fields.0)?.into() },
        })
    }

    fn parse<'a, T: MyDeserialize<'a, Ctx = BinlogCtx<'a>>>(&'a self) -> Option<T> {
        ParseBuf(&self.body).parse(self.context()).ok()
    }

    fn context(&self) -> BinlogCtx<'static> {
        BinlogCtx::new(HEADER_BYTES + self.body.len(), &FORMAT, self.kind)
    }
}

/// MariaDB's `log_bin_compress`: a byte with the width of the length, the length, and zlib.
fn inflated(packed: &[u8]) -> Option<Vec<u8>> {
    let (packed, mut plain) = (packed.get(1 + usize::from(packed.first()? & 7)..)?, Vec::new());
    flate2::read::ZlibDecoder::new(packed)
        .take(MESSAGE_BYTES_MAX as u64)
        .read_to_end(&mut plain)
        .ok()
        .map(|_| plain)
}
