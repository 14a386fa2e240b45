//! The XA transactions that are prepared at a place in the binlog.
//!
//! The binlog has their rows at `XA PREPARE`, and only a statement for their outcome. So a rollback undoes reported rows, and the
//! rows of a transaction that was prepared before the snapshot are in neither the snapshot nor the stream.

use std::collections::BTreeMap;

use connect_model::{Map, Value};

const TRANSACTIONS: &str = "milena_xa";
const COMPLETE: &str = "milena_xa_complete";

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Prepared {
    /// By id, whether the transaction has captured rows.
    transactions: BTreeMap<String, bool>,
    /// Whether all that were prepared since the start of the snapshot are known. An offset of Debezium does not tell them.
    is_complete: bool,
}

impl Prepared {
    /// The state at the start of a snapshot.
    pub(crate) fn complete() -> Self {
        Self { is_complete: true, ..Self::default() }
    }

    /// `None` if the members are invalid.
    pub(crate) fn of_offset(offset: &Map) -> Option<Self> {
        Some(Self {
            transactions: serde_json::from_str(
                offset.get(TRANSACTIONS).and_then(Value::as_str).unwrap_or("{}"),
            )
            .ok()?,
            is_complete: offset.get(COMPLETE) == Some(&Value::Boolean(true)),
        })
    }

    /// The members of an offset; those with null are left out.
    pub(crate) fn members(&self) -> [(&'static str, Value); 2] {
        let transactions =
            (!self.transactions.is_empty()).then(|| serde_json::json!(self.transactions).to_string());
        [(TRANSACTIONS, transactions.into()), (COMPLETE, self.is_complete.then_some(true).into())]
    }

    pub(crate) fn add(&mut self, id: String, has_rows: bool) {
        self.transactions.insert(id, has_rows);
    }

    /// Whether the stream has passed rows that queries do not see yet.
    pub(crate) fn has_rows(&self) -> bool {
        self.transactions.values().any(|has_rows| *has_rows)
    }

    /// Follows a statement. Returns the reason if it ends a transaction, and the records no longer add up to the tables.
    pub(crate) fn end(&mut self, statement: &[u8]) -> Option<&'static str> {
        let mut remove = |id: &[u8]| self.transactions.remove(&*String::from_utf8_lossy(id));
        if let Some(id) = statement.strip_prefix(b"XA COMMIT ") {
            let is_missing = remove(id).is_none() && self.is_complete;
            return is_missing
                .then_some("an XA transaction was prepared before the snapshot, so its rows are missing");
        }
        let was_reported = remove(statement.strip_prefix(b"XA ROLLBACK ")?).unwrap_or(!self.is_complete);
        was_reported.then_some("an XA transaction was rolled back after its rows were reported")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_outcome_that_contradicts_the_records_is_a_gap_also_after_a_restart() {
        for (is_complete, statement, is_gap) in [
            (true, "XA COMMIT captured", false),
            (true, "XA COMMIT foreign", false),
            (true, "XA COMMIT earlier", true),
            (true, "XA ROLLBACK captured", true),
            (true, "XA ROLLBACK foreign", false),
            (true, "XA ROLLBACK earlier", false),
            (false, "XA COMMIT earlier", false),
            (false, "XA ROLLBACK earlier", true),
            (true, "COMMIT", false),
        ] {
            let mut prepared = Prepared { is_complete, ..Prepared::default() };
            prepared.add("captured".into(), true);
            prepared.add("foreign".into(), false);
            let mut restarted = Prepared::of_offset(&prepared.members().into_iter().collect()).unwrap();
            assert_eq!(restarted.end(statement.as_bytes()).is_some(), is_gap, "{statement}");
            assert_eq!(restarted.has_rows(), !statement.ends_with("captured"), "{statement}");
        }
    }
}
