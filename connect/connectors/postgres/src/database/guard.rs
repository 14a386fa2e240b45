//! A publication of all tables also gets the tables that are created later, and would block those without a key. An event trigger
//! gives them an identity. It works within the application's own transaction, and also while no connector runs.

use connector::{Fault, Notices};
use postgres_connection::Connection;

/// Creates the trigger in the open transaction, unless it exists. It acts only while a publication meets the `condition`.
pub(super) async fn install(
    connection: &mut Connection,
    condition: &str,
    notices: &Notices,
) -> Result<(), Fault> {
    let sql = format!(
        "SELECT EXISTS (SELECT FROM pg_publication WHERE {condition}) \
            AND NOT EXISTS (SELECT FROM pg_event_trigger WHERE evtname = 'milena_connect')"
    );
    if connection.row(&sql).await? == ["f"] {
        return Ok(());
    }
    attempt(connection, &include_str!("guard.sql").replace(":condition", condition), notices).await
}

/// Runs statements that the trigger needs. Standbys and some services refuse them, which gives a warning.
pub(super) async fn attempt(connection: &mut Connection, sql: &str, notices: &Notices) -> Result<(), Fault> {
    match connection.execute(&format!("SAVEPOINT guard;\n{sql}")).await {
        Err(fault) if !fault.is_temporary() => {
            let text = format!(
                "the server will reject their updates and deletes, for lack of an event trigger: {}",
                fault.cause
            );
            notices.warn("new tables without a key", text);
            connection.next_of(b'Z').await?;
            connection.execute("ROLLBACK TO guard").await
        }
        outcome => outcome,
    }
}
