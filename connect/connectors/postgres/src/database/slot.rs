//! The replication slot, which keeps the log from its confirmed position on.

use connector::Fault;
use postgres_connection::{Connection, Purpose, Server, number};

use super::Facts;
use crate::position::Lsn;
use crate::settings::Options;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Slot {
    Missing,
    /// The server has removed log that the slot needs.
    Lost,
    /// The confirmed position.
    At(Lsn),
}

/// A transaction that sees exactly the commits before `lsn`.
pub(crate) struct View {
    pub(crate) connection: Connection,
    pub(crate) lsn: Lsn,
}

impl Slot {
    /// Fails if another process than `owner` uses the slot.
    pub(crate) async fn find(
        connection: &mut Connection,
        name: &str,
        owner: Option<&str>,
    ) -> Result<Self, Fault> {
        let sql = format!(
            "SELECT plugin = 'pgoutput' AND database = current_database(), active_pid, wal_status, confirmed_flush_lsn \
             FROM pg_replication_slots WHERE slot_name = '{name}'"
        );
        match connection.query::<4>(&sql).await?.pop() {
            None => Ok(Self::Missing),
            Some([fits, ..]) if fits != "t" => Err(Fault::lasting(
                format!("the slot {name} belongs to another database, or to another plugin than pgoutput"),
                "choose another slot.name",
            )),
            Some([_, process, ..]) if !process.is_empty() && owner != Some(&process) => {
                Err(Fault::temporary(format!(
                    "the slot {name} is in use by the server's process {process}; each connector needs its own slot.name"
                )))
            }
            Some([_, _, status, _]) if status == "lost" => Ok(Self::Lost),
            Some([.., confirmed]) => number(&confirmed).map(Self::At),
        }
    }

    /// Fails unless the slot has all changes from `start` on. The server would skip to the slot's position without an error.
    pub(crate) fn check(self, start: Lsn, options: &Options) -> Result<Lsn, Fault> {
        let state = match self {
            Self::At(confirmed) if confirmed <= start || options.accepts_gap => return Ok(confirmed),
            Self::At(confirmed) => format!("is already at {confirmed}"),
            Self::Missing => "does not exist".into(),
            Self::Lost => "has lost its log".into(),
        };
        Err(gap(format!(
            "the slot {} {state}, so the changes after the offset {start} cannot be read",
            options.slot
        )))
    }
}

pub(crate) fn gap(cause: String) -> Fault {
    Fault::lasting(
        cause,
        "take a new snapshot: stop the connector, delete its offsets and resume it, or set snapshot.mode=when_needed",
    )
}

impl View {
    /// Creates the connector's slot. Like any new slot, it waits for the transactions that are writing.
    pub(crate) async fn of_new_slot(
        server: &Server,
        options: &Options,
        facts: &Facts,
    ) -> Result<Self, Fault> {
        let fails_over = options.slot_fails_over && facts.version >= 17 && !facts.is_standby;
        let flags = if fails_over { "(SNAPSHOT 'use', FAILOVER)" } else { "USE_SNAPSHOT" };
        let connection = super::connect(server, Purpose::Replication).await?;
        Self::create(connection, &format!("\"{}\" LOGICAL pgoutput {flags}", options.slot)).await
    }

    /// Only the creation of a slot tells the position of a view. This slot ends with its connection.
    pub(crate) async fn of_temporary_slot(server: &Server) -> Result<Self, Fault> {
        let mut connection = super::connect(server, Purpose::Replication).await?;
        let [process] = connection.row("SELECT pg_backend_pid()").await?;
        Self::create(
            connection,
            &format!("milena_snapshot_{process} TEMPORARY LOGICAL pgoutput USE_SNAPSHOT"),
        )
        .await
    }

    /// A view that no stream continues, so that `lsn` is only a label.
    pub(crate) async fn without_slot(server: &Server, lsn: Lsn) -> Result<Self, Fault> {
        let mut connection = super::connect(server, Purpose::Queries).await?;
        connection.execute(BEGIN).await?;
        Ok(Self { connection, lsn })
    }

    async fn create(mut connection: Connection, slot: &str) -> Result<Self, Fault> {
        connection.execute(BEGIN).await?;
        let created = connection.row(&format!("CREATE_REPLICATION_SLOT {slot}")).await;
        let [_, lsn] = created.map_err(|fault| fault.about("creating a slot"))?;
        Ok(Self { connection, lsn: number(&lsn)? })
    }
}

const BEGIN: &str = "BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ";
