//! What the connector asks of the database, and what it creates there.

pub(crate) mod catalog;
mod coverage;
mod guard;
mod identities;
pub(crate) mod order;
pub(crate) mod partitions;
pub(crate) mod publication;
pub(crate) mod routes;
pub(crate) mod slot;
pub(crate) mod watch;

use std::time::Duration;

use change_events::progress::some_of;
use connector::Fault;
use postgres_connection::{Connection, Purpose, Server, number};

use crate::position::{History, Lsn};

/// A snapshot can take hours, must see all rows or fail, and relies on scans that begin at the first page.
const SESSION: &str = "SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('statement_timeout', \
    'transaction_timeout', 'idle_session_timeout', 'idle_in_transaction_session_timeout', 'row_security', \
    'synchronize_seqscans', 'max_parallel_workers_per_gather', 'jit')";

/// With any other schema in the path, its functions and operators could run with the connector's rights (CVE-2018-1058).
pub(crate) const OWN_PATH: &str = "SET search_path = pg_catalog, pg_temp";
/// For the statements in the settings. [`OWN_PATH`] must follow them.
pub(crate) const USER_PATH: &str = "RESET search_path";
/// How far a stream can get.
pub(crate) const LOG_END: &str =
    "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END";
const BEGIN_WRITING: &str = "BEGIN ISOLATION LEVEL READ COMMITTED";

pub(crate) struct Facts {
    /// The major version.
    pub(crate) version: u32,
    pub(crate) has_logical_log: bool,
    pub(crate) is_standby: bool,
    pub(crate) log_end: Lsn,
    /// The silence after which the server ends a stream.
    pub(crate) sender_timeout: Option<Duration>,
}

pub(crate) async fn connect(server: &Server, purpose: Purpose) -> Result<Connection, Fault> {
    let mut connection = server.connect(purpose).await?;
    // A session that waits for a lock does not notice that its client has left, so the server must give up first.
    let limit = lock_limit(server.login.query_time / 10 * 9);
    connection.execute(&format!("{OWN_PATH}; {SESSION}; {limit}")).await?;
    Ok(connection)
}

/// Needs a connection for replication.
pub(crate) async fn history(connection: &mut Connection) -> Result<History, Fault> {
    let [system, timeline, end] = connection.row("IDENTIFY_SYSTEM").await?;
    let timeline = number(&timeline)?;
    let mut file = String::new();
    if timeline > 1 {
        match connection.row(&format!("TIMELINE_HISTORY {timeline}")).await {
            Ok([_, content]) => file = content,
            // A server from a backup can lack the file.
            Err(fault) if fault.has_code("58P01") => drop(connection.next_of(b'Z').await?),
            Err(fault) => return Err(fault),
        }
    }
    Ok(History::new(&system, timeline, number(&end)?, &file))
}

/// The statement that lowers the session's `lock_timeout` to `limit`.
fn lock_limit(limit: Duration) -> String {
    let ms = i32::try_from(limit.as_millis()).unwrap_or(i32::MAX).max(1);
    format!(
        "SELECT set_config(name, least(nullif(setting::int, 0), {ms})::text, false) FROM pg_settings WHERE name = 'lock_timeout'"
    )
}

impl Facts {
    pub(crate) async fn ask(connection: &mut Connection) -> Result<Self, Fault> {
        let sql = "SELECT current_setting('server_version_num')::int / 10000, current_setting('wal_level'), pg_is_in_recovery(), \
            CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, setting \
            FROM pg_settings WHERE name = 'wal_sender_timeout'";
        let [version, level, is_standby, log_end, timeout_ms] = connection.row(sql).await?;
        let version = number(&version)?;
        if version < 13 {
            return Err(Fault::lasting(
                format!("version {version} is not supported"),
                "use PostgreSQL 13 or newer",
            ));
        }
        Ok(Self {
            version,
            has_logical_log: level == "logical",
            is_standby: is_standby == "t",
            log_end: number(&log_end)?,
            sender_timeout: Some(Duration::from_millis(number(&timeout_ms)?)).filter(|time| !time.is_zero()),
        })
    }
}
