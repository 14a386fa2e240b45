//! SQLite. Each connection has its own thread, and no statement reaches another file.

use std::path::PathBuf;
use std::time::Duration;

use connect_model::Type;
use connect_model::settings::Problems;
use connector::{Directories, Fault};
use rusqlite::config::DbConfig;
use rusqlite::fallible_iterator::FallibleIterator;
use rusqlite::hooks::{AuthAction, AuthContext, Authorization};
use rusqlite::limits::Limit;
use rusqlite::types::ValueRef;
use rusqlite::{Column, Connection, ErrorCode, OpenFlags, Statement, TransactionBehavior};
use tokio::sync::{mpsc, oneshot};

use super::answers::{Access, CellType, Error, REMEDY, Row, Shape};
use crate::url::{Url, problem};

const ROWS_AHEAD: usize = 8;
const ROW_BYTES_MAX: i32 = 64 << 20;
/// How many instructions run before a statement notices that its link was dropped.
const INSTRUCTIONS_PER_CHECK: i32 = 10_000;

#[derive(Clone)]
pub(super) struct Options {
    /// It is absolute, so SQLite does not take it for a URI.
    file: PathBuf,
    access: Access,
    busy_time: Duration,
    pragmas: String,
}

impl Options {
    pub(super) fn read(mut url: Url, access: Access, directories: &Directories) -> Result<Self, Problems> {
        let file = directories.resolve(&url.database).map_err(|why| problem(format!("the file {why}")))?;
        if url.database.starts_with(':')
            || url.database.starts_with("file:")
            || file.exists() && !file.is_file()
        {
            return Err(problem("must name a regular file by its path"));
        }
        let mut pragmas = format!("PRAGMA foreign_keys = {};", url.take("foreign_keys")?.unwrap_or(false));
        match url.take::<String>("journal_mode")? {
            Some(mode) if mode.eq_ignore_ascii_case("wal") => pragmas += "PRAGMA journal_mode = WAL;",
            Some(_) => return Err(problem("the parameter journal_mode must be WAL")),
            None => {}
        }
        let busy_time = Duration::from_millis(url.take::<u16>("busy_timeout")?.unwrap_or(3000).into());
        url.finish("")?;
        Ok(Self { file, access, busy_time, pragmas })
    }

    fn connect(&self, is_dropped: impl FnMut() -> bool + Send + 'static) -> Result<Connection, Error> {
        let flags = match self.access {
            Access::Read => OpenFlags::SQLITE_OPEN_READ_ONLY,
            Access::Write | Access::Upsert => {
                OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE
            }
        };
        let mut connection =
            Connection::open_with_flags(&self.file, flags | OpenFlags::SQLITE_OPEN_NOFOLLOW)?;
        connection.busy_timeout(self.busy_time)?;
        connection.execute_batch(&self.pragmas)?;
        connection.set_db_config(DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true)?;
        connection.set_limit(Limit::SQLITE_LIMIT_LENGTH, ROW_BYTES_MAX)?;
        // `VACUUM INTO` attaches its file, too.
        connection.set_limit(Limit::SQLITE_LIMIT_ATTACHED, 0)?;
        connection.authorizer(Some(authorize))?;
        connection.progress_handler(INSTRUCTIONS_PER_CHECK, Some(is_dropped))?;
        Ok(connection)
    }
}

/// Some pragmas name a directory, or change the whole process. The allowed ones only read.
fn authorize(context: AuthContext<'_>) -> Authorization {
    match context.action {
        AuthAction::Pragma { pragma_name: "table_xinfo" | "data_version" | "quick_check", .. } => {
            Authorization::Allow
        }
        AuthAction::Pragma { pragma_name: "schema_version", pragma_value: None } => Authorization::Allow,
        AuthAction::Pragma { .. } => Authorization::Deny,
        _ => Authorization::Allow,
    }
}

type Work = Box<dyn FnOnce(&mut Connection) + Send>;

pub(super) struct Link {
    work: mpsc::Sender<Work>,
    rows: mpsc::Receiver<Result<Option<Row>, Error>>,
}

impl Link {
    /// The thread is not one of the runtime's pool, because a query holds it as long as Kafka is away. It ends with the link.
    pub(super) async fn open(options: &Options) -> Result<Self, Error> {
        let ((work, mut queue), options) = (mpsc::channel::<Work>(1), options.clone());
        let link = work.downgrade();
        let mut connection =
            io::Blocking::Threads.run(move || options.connect(move || link.strong_count() == 0)).await?;
        let serve =
            move || std::iter::from_fn(|| queue.blocking_recv()).for_each(|work| work(&mut connection));
        std::thread::Builder::new().name("sqlite".into()).spawn(serve).map_err(Fault::temporary)?;
        Ok(Self { work, rows: mpsc::channel(1).1 })
    }

    pub(super) async fn transact(&mut self, statements: &str) -> Result<u64, Error> {
        let statements = statements.to_owned();
        self.run(move |connection| {
            let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            let idle_updates = execute(&transaction, &statements)?;
            transaction.commit().map(|()| idle_updates)
        })
        .await
    }

    pub(super) async fn start_described(&mut self, query: &str) -> Result<Shape, Error> {
        let ((sender, rows), query) = (mpsc::channel(ROWS_AHEAD), query.to_owned());
        let (describer, shape) = oneshot::channel();
        self.rows = rows;
        let work: Work = Box::new(move |connection| {
            let end = read(connection, &query, describer, |row| sender.blocking_send(Ok(Some(row))).is_ok());
            drop(sender.blocking_send(end.map(|()| None)));
        });
        self.work.send(work).await.map_err(|_| panicked())?;
        match shape.await {
            Ok(shape) => Ok(shape),
            Err(_) => self.next_row().await.and(Err(panicked())),
        }
    }

    pub(super) async fn start(&mut self, query: &str) -> Result<(), Error> {
        self.start_described(query).await.map(drop)
    }

    pub(super) async fn next_row(&mut self) -> Result<Option<Row>, Error> {
        self.rows.recv().await.ok_or_else(panicked)?
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut Connection) -> rusqlite::Result<T> + Send + 'static,
    ) -> Result<T, Error> {
        let (sender, answer) = oneshot::channel();
        let work: Work = Box::new(|connection| drop(sender.send(work(connection))));
        self.work.send(work).await.map_err(|_| panicked())?;
        Ok(answer.await.map_err(|_| panicked())??)
    }
}

fn panicked() -> Error {
    Fault::lasting("the thread of the connection has panicked", "read the log of the worker").into()
}

/// Returns how many statements were updates that found no row. The total of changes includes those through a view.
fn execute(connection: &Connection, statements: &str) -> rusqlite::Result<u64> {
    let mut batch = rusqlite::Batch::new(connection, statements);
    let mut idle_updates = 0;
    while let Some(mut statement) = batch.next()? {
        let before = connection.total_changes();
        statement.raw_query().next()?;
        if connection.total_changes() == before
            && statement.expanded_sql().is_some_and(|it| it.starts_with("UPDATE"))
        {
            idle_updates += 1;
        }
    }
    Ok(idle_updates)
}

/// Tells the columns, and hands rows to `take` as long as it returns true. The columns are known only after the first step, which
/// compiles the statement again if another connection has changed a table.
fn read(
    connection: &Connection,
    query: &str,
    describer: oneshot::Sender<Shape>,
    take: impl Fn(Row) -> bool,
) -> Result<(), Error> {
    let mut statement = connection.prepare(query)?;
    let mut rows = statement.raw_query();
    let Some(first) = rows.next()? else {
        drop(rows);
        drop(describer.send(shape(&statement, None)));
        return Ok(());
    };
    drop(describer.send(shape(first.as_ref(), Some(first))));
    let mut is_wanted = take(cells(first));
    while is_wanted && let Some(row) = rows.next()? {
        is_wanted = take(cells(row));
    }
    Ok(())
}

fn shape(statement: &Statement<'_>, first: Option<&rusqlite::Row<'_>>) -> Shape {
    let found = |at: usize| Some(first?.get_ref(at).ok()?.data_type().to_string());
    let column = |(at, column): (usize, Column<'_>)| {
        let declared = column.decl_type().map(String::from).or_else(|| found(at)).unwrap_or_default();
        (column.name().to_owned(), cell_type(&declared.to_lowercase()))
    };
    statement.columns().enumerate().map(column).collect()
}

fn cells(row: &rusqlite::Row<'_>) -> Row {
    let cell = |at: usize| match row.get_ref_unwrap(at) {
        ValueRef::Null => None,
        ValueRef::Integer(number) => Some(number.to_string().into()),
        ValueRef::Real(number) => Some(format!("{number:?}").into()),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => Some(bytes.to_vec()),
    };
    (0..row.as_ref().column_count()).map(cell).collect()
}

impl From<rusqlite::Error> for Error {
    fn from(error: rusqlite::Error) -> Self {
        use ErrorCode::*;
        match (error.sqlite_error_code(), error) {
            // Its text has the whole statement.
            (_, rusqlite::Error::SqlInputError { msg, .. }) => Fault::lasting(msg, REMEDY).into(),
            // `ON DELETE RESTRICT` has the extended code of a trigger.
            (Some(ConstraintViolation), error) if error.to_string().starts_with("FOREIGN KEY") => {
                Self::Early(error.to_string())
            }
            (Some(ConstraintViolation | TypeMismatch | TooBig), error) => Self::Data(error.to_string()),
            (
                Some(
                    DatabaseBusy
                    | DatabaseLocked
                    | DiskFull
                    | CannotOpen
                    | FileLockingProtocolFailed
                    | SchemaChanged,
                ),
                error,
            ) => Fault::temporary(error).into(),
            (_, error) => Fault::lasting(error, REMEDY).into(),
        }
    }
}

fn cell_type(declared: &str) -> CellType {
    let has = |words: &[&str]| words.iter().any(|word| declared.contains(word));
    let mut numbers =
        declared.split(['(', ',', ')']).filter_map(|it| it.trim().parse::<u8>().ok().map(i32::from));
    match declared {
        "date" => CellType::Date,
        _ if has(&["datetime", "timestamp"]) => CellType::Timestamp,
        _ if has(&["time"]) => CellType::Time,
        _ if has(&["bool"]) => CellType::Plain(Type::Boolean),
        _ if has(&["int"]) => CellType::Plain(Type::Int64),
        _ if has(&["real", "floa", "doub"]) => CellType::Plain(Type::Float64),
        _ if has(&["blob", "binary"]) => CellType::Plain(Type::Bytes),
        _ if has(&["numeric", "decimal"]) => {
            CellType::Numeric(numbers.next().map(|digits| (digits, numbers.next().unwrap_or(0))))
        }
        "" | "null" => CellType::Other,
        _ => CellType::Plain(Type::String),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_statement_reaches_another_file() {
        let scratch = tempfile::tempdir().unwrap();
        let [file, other] = ["own", "other"].map(|name| scratch.path().canonicalize().unwrap().join(name));
        let options =
            Options { file, access: Access::Write, busy_time: Duration::ZERO, pragmas: String::new() };
        let connection = options.connect(|| false).unwrap();
        for (statement, refusal) in [
            ("ATTACH '?' AS other", "too many attached"),
            ("VACUUM INTO '?'", "too many attached"),
            ("PRAGMA temp_store_directory = '?'", "not authorized"),
            ("SELECT load_extension('?')", "not authorized"),
        ] {
            let error =
                connection.execute_batch(&statement.replace('?', other.to_str().unwrap())).unwrap_err();
            assert!(error.to_string().contains(refusal) && !other.exists(), "{statement}: {error}");
        }
    }
}
