//! Queries: what the server is, where its binlog ends, and which tables it has.

use std::collections::BTreeMap;
use std::time::Duration;

use change_events::TableName;
use connect_model::Text;
use connector::Fault;
use mysql_connection::{Connection, Login, malformed};
use tokio::time::timeout;

use crate::catalog::Column;
use crate::gtids::Gtids;
use crate::position::Place;
use crate::values::Charset;

/// A source stops reading while Kafka is slow or the connector is paused. Other modes would change `SHOW CREATE TABLE`.
const SESSION: &str = "SET NAMES utf8mb4, time_zone = '+00:00', sql_mode = '', autocommit = 1, sql_quote_show_create = 1, \
    net_write_timeout = 2000000, wait_timeout = 2000000, lock_wait_timeout = 30, lc_messages = 'en_US', sql_select_limit = 18446744073709551615";
const VARIABLES: &str = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'log_bin', 'binlog_format', 'binlog_row_image', \
    'binlog_row_value_options', 'gtid_mode', 'server_uuid', 'server_id', 'lower_case_table_names', 'character_set_server', 'read_only', \
    'show_gipk_in_create_table_and_information_schema', 'innodb_native_foreign_keys', 'log_slave_updates', 'log_replica_updates')";

/// A connection for queries, each within `database.query.timeout.ms`.
pub(crate) struct Session {
    pub(crate) connection: Connection,
    query_time: Duration,
}

pub(crate) struct Facts {
    pub(crate) is_mariadb: bool,
    /// The first two numbers.
    pub(crate) version: (u32, u32),
    pub(crate) has_gtids: bool,
    /// Tells the servers of a topology apart.
    pub(crate) identity: Text,
    pub(crate) is_read_only: bool,
    pub(crate) charset: String,
    pub(crate) ignores_case: bool,
    /// Whether definitions lack the first column that the server gives a table without a key.
    pub(crate) hides_keys: bool,
    /// Whether the binlog has the rows that foreign keys change, as from MySQL 9.6 on.
    pub(crate) logs_cascades: bool,
    /// Whether the binlog has the changes that the server applies as a replica.
    pub(crate) logs_replicated: bool,
    /// Why changes cannot be streamed.
    pub(crate) obstacle: Option<Fault>,
}

/// A table of the server.
pub(crate) struct Listed {
    pub(crate) name: TableName,
    pub(crate) engine: String,
}

impl Session {
    pub(crate) async fn open(login: &Login, query_time: Duration) -> Result<Self, Fault> {
        let opened = timeout(query_time.min(Duration::from_secs(30)), Connection::open(login)).await;
        let mut session = Self {
            connection: opened.map_err(|_| Fault::temporary("authentication gets no response"))??,
            query_time,
        };
        session.execute(SESSION).await?;
        Ok(session)
    }

    /// The first `N` cells of each row. Null is an empty text.
    pub(crate) async fn query<const N: usize>(&mut self, sql: &str) -> Result<Vec<[String; N]>, Fault> {
        let answer = timeout(self.query_time, self.connection.query(sql)).await;
        Ok(answer.map_err(|_| Fault::temporary("a query has exceeded database.query.timeout.ms"))??)
    }

    /// The last row.
    pub(crate) async fn row<const N: usize>(&mut self, sql: &str) -> Result<[String; N], Fault> {
        self.query(sql).await?.pop().ok_or_else(|| malformed().into())
    }

    pub(crate) async fn execute(&mut self, sql: &str) -> Result<(), Fault> {
        self.query::<0>(sql).await.map(drop)
    }

    pub(crate) async fn facts(&mut self) -> Result<Facts, Fault> {
        let mut all = BTreeMap::new();
        all.extend(self.query(VARIABLES).await?.into_iter().map(|[name, value]| (name, value)));
        let value = |name: &str| all.get(name).map_or("", String::as_str);
        let mut numbers = value("version").split('.').map(|number| number.parse().unwrap_or(0));
        let needs = [
            ("log_bin", "ON"),
            ("binlog_format", "ROW"),
            ("binlog_row_image", "FULL"),
            ("binlog_row_value_options", ""),
        ];
        let obstacle = needs.into_iter().find(|(name, wanted)| {
            !value(name).starts_with(wanted) || wanted.is_empty() && !value(name).is_empty()
        });
        let is_mariadb = value("version").contains("MariaDB");
        Ok(Facts {
            is_mariadb,
            version: (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0)),
            has_gtids: is_mariadb || value("gtid_mode") == "ON",
            identity: value(if is_mariadb { "server_id" } else { "server_uuid" }).into(),
            is_read_only: value("read_only") != "OFF",
            charset: value("character_set_server").into(),
            ignores_case: value("lower_case_table_names") != "0",
            hides_keys: value("show_gipk_in_create_table_and_information_schema") == "OFF",
            logs_cascades: value("innodb_native_foreign_keys") == "OFF",
            logs_replicated: value("log_slave_updates") == "ON" || value("log_replica_updates") == "ON",
            obstacle: obstacle.map(|(name, wanted)| {
                Fault::lasting(
                    format!("{name} is {}", value(name)),
                    format!("set {name}='{wanted}' in the server, and restart the task"),
                )
            }),
        })
    }

    /// The end of the binlog, which can be ahead of what queries see.
    pub(crate) async fn end(&mut self, facts: &Facts) -> Result<Place, Fault> {
        let ([file, pos, _, _, mut last], mut earlier) = (self.status(facts).await?, String::new());
        if facts.is_mariadb {
            // A new replica has applied transactions that its binlog lacks.
            let sql = "SELECT @@gtid_binlog_pos, CONCAT_WS(',', @@gtid_binlog_state, @@gtid_slave_pos)";
            [last, earlier] = self.row(sql).await?;
        }
        let mut gtids = Gtids::parse(&last).filter(|_| facts.has_gtids);
        gtids.iter_mut().zip(Gtids::parse(&earlier)).for_each(|(gtids, earlier)| gtids.learn(&earlier));
        Ok(Place { file: file.into(), pos: number(&pos)?, gtids })
    }

    /// Whether the server applies the changes of another one now.
    pub(crate) async fn is_replicating(&mut self, facts: &Facts) -> Result<bool, Fault> {
        if facts.is_mariadb {
            // `SHOW SLAVE STATUS` would need another permission.
            let sql = "SHOW GLOBAL STATUS WHERE Variable_name IN ('Slaves_running', 'wsrep_cluster_size')";
            let is_fed =
                |[name, count]: &[String; 2]| count != "0" && (name == "Slaves_running" || count != "1");
            return Ok(self.query(sql).await?.iter().any(is_fed));
        }
        let sql = if facts.version >= (8, 1) { "SHOW REPLICA STATUS" } else { "SHOW SLAVE STATUS" };
        Ok(self.query::<12>(sql).await?.iter().any(|[.., applies]| applies == "Yes"))
    }

    /// The file, the position, `binlog-do-db`, `binlog-ignore-db`, and MySQL's GTIDs.
    pub(crate) async fn status(&mut self, facts: &Facts) -> Result<[String; 5], Fault> {
        let is_renamed = !facts.is_mariadb && facts.version >= (8, 2);
        self.row(if is_renamed { "SHOW BINARY LOG STATUS" } else { "SHOW MASTER STATUS" }).await
    }

    /// Begins a transaction in MariaDB, which tells the place of its view. The place has no GTIDs.
    pub(crate) async fn begin_with_place(&mut self) -> Result<Place, Fault> {
        let mut place = Place::default();
        for [name, value] in self.query(&format!("{BEGIN}; SHOW STATUS LIKE 'binlog_snapshot_%'")).await? {
            match name.to_lowercase().as_str() {
                "binlog_snapshot_file" => place.file = value.into(),
                _ => place.pos = number(&value)?,
            }
        }
        Ok(place)
    }

    /// The files of the binlog, each with its size in `pos`.
    pub(crate) async fn files(&mut self) -> Result<Vec<Place>, Fault> {
        let file =
            |[file, size]: [String; 2]| Ok(Place { file: file.into(), pos: number(&size)?, gtids: None });
        self.query("SHOW BINARY LOGS").await?.into_iter().map(file).collect()
    }

    /// The tables on which the user has any right, by name.
    pub(crate) async fn tables(&mut self) -> Result<Vec<Listed>, Fault> {
        let sql = "SELECT table_schema, table_name, engine FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')";
        let mut rows = self.query(sql).await?;
        rows.sort_unstable();
        let listed = |[schema, table, engine]: [String; 3]| Listed {
            name: TableName { schema: schema.into(), table: table.into() },
            engine,
        };
        Ok(rows.into_iter().map(listed).collect())
    }

    pub(crate) async fn is_view(&mut self, name: &TableName) -> Result<bool, Fault> {
        let (schema, table) = (literal(&name.schema), literal(&name.table));
        let sql = format!(
            "SELECT 1 FROM information_schema.views WHERE table_schema = {schema} AND table_name = {table}"
        );
        Ok(!self.query::<1>(&sql).await?.is_empty())
    }

    /// The present DDL of a table; `None` if there is no such table.
    pub(crate) async fn ddl(&mut self, name: &TableName) -> Result<Option<String>, Fault> {
        match self.row(&format!("SHOW CREATE TABLE {}", quoted(name))).await {
            Err(fault) if fault.has_code("1146") || fault.has_code("1049") => Ok(None),
            answer => answer.map(|[_, ddl]| Some(ddl)),
        }
    }

    /// The server tells the letters of a character set that is no form of Unicode.
    pub(crate) async fn charset(&mut self, name: &str) -> Result<Charset, Fault> {
        if let Some(known) = Charset::named(name) {
            return Ok(known);
        }
        let width = format!(
            "SELECT maxlen FROM information_schema.character_sets WHERE character_set_name = {}",
            literal(name)
        );
        let width = self.query(&width).await?.pop().and_then(|[width]| width.parse().ok());
        let Some(width @ 1..=3) = width else {
            return Err(Fault::lasting(
                format!("the character set {name} is not supported"),
                "leave the table out",
            ));
        };
        let digits = Vec::from_iter((0..16).map(|digit| format!("SELECT '{digit:X}' d"))).join(" UNION ALL ");
        let byte = format!("(SELECT UNHEX(CONCAT(high.d, low.d)) b FROM ({digits}) high, ({digits}) low)");
        let pairs = |start| {
            format!("SELECT CONCAT({start}one.b, two.b) b FROM {byte} one, {byte} two WHERE one.b > X'7F'")
        };
        // In EUC-JP, letters of three bytes begin with 8F.
        let candidates =
            [format!("SELECT b FROM {byte} one"), pairs(""), pairs("X'8F', ")][..width].join(" UNION ALL ");
        let letter = format!("CONVERT(b USING {})", identifier(name));
        let sql = format!(
            "SELECT HEX(b), CONVERT({letter} USING utf8mb4) FROM ({candidates}) every WHERE CHAR_LENGTH({letter}) = 1 AND HEX({letter}) = HEX(b)"
        );
        let entry = |[bytes, letter]: [String; 2]| hex::decode(bytes).ok().zip(letter.chars().next());
        let letters = BTreeMap::from_iter(self.query(&sql).await?.into_iter().filter_map(entry));
        Ok(match width {
            1 => Charset::Bytes(
                (0..=255).map(|byte| letters.get(&[byte][..]).copied().unwrap_or('?')).collect(),
            ),
            _ => Charset::Sequences(letters.into()),
        })
    }

    /// The labels of an `ENUM` or a `SET` with their emoji, which the server shows as `?` in a definition, but not in a row.
    pub(crate) async fn labels(&mut self, table: &TableName, column: &Column) -> Result<Vec<String>, Fault> {
        let (copy, name) = (format!("{}.milena_labels", identifier(&table.schema)), identifier(&column.name));
        let row =
            |at: usize| format!("({})", if column.kind == "set" { 1 << at.min(63) } else { at as u64 + 1 });
        let rows = Vec::from_iter((0..column.labels.len()).map(row)).join(", ");
        let sql = format!(
            "DROP TEMPORARY TABLE IF EXISTS {copy}; CREATE TEMPORARY TABLE {copy} SELECT {name} label FROM {} LIMIT 0; \
             INSERT INTO {copy} VALUES {rows}; SELECT label FROM {copy} ORDER BY label + 0",
            quoted(table)
        );
        Ok(self.query(&sql).await?.into_iter().map(|[label]| label).collect())
    }
}

/// Begins a transaction whose view is taken at once.
pub(crate) const BEGIN: &str =
    "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY";

fn number(text: &str) -> Result<u64, Fault> {
    text.parse().map_err(|_| malformed().into())
}

pub(crate) fn identifier(name: &str) -> String {
    format!("`{}`", name.replace('`', "``"))
}

pub(crate) fn quoted(name: &TableName) -> String {
    format!("{}.{}", identifier(&name.schema), identifier(&name.table))
}

/// A string that takes the type and the collation of the column beside it.
pub(crate) fn literal(text: &str) -> String {
    format!("_utf8mb4 X'{}'", hex::encode(text))
}
