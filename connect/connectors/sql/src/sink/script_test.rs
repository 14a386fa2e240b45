//! Which form the rows of a transaction take in PostgreSQL. The suite `connect-sql` checks what the server makes of them.

use super::change::Change;
use super::literal::Literal;
use super::rows::BULK_ROWS_MIN;
use super::rules::Verb;
use super::script::{Cell, Script};
use crate::database::Relation;
use crate::dialect::Dialect;

fn table() -> Relation {
    Relation { row_type: "t".into(), can_copy: true, is_bare: true }
}

fn many(verb: Verb) -> impl Iterator<Item = (Verb, Literal)> {
    (0..BULK_ROWS_MIN).map(move |id| (verb, Literal::Input(id.to_string().into())))
}

/// The form of each statement for these changes of a table that has only a key.
fn forms(relation: &Relation, changes: impl Iterator<Item = (Verb, Literal)>) -> Vec<&'static str> {
    let mut script = Script::default();
    for (verb, literal) in changes {
        let change = Change { table: ["t".to_owned()].into(), verb, members: Vec::new(), key_count: 1 };
        let cell = Cell {
            column: "id",
            literal,
            is_unavailable: false,
            is_identity: false,
            fits_array: true,
            is_collated: false,
        };
        script.add(&change, vec![cell], Some(relation), Dialect::Postgres);
    }
    let transaction = script.finish();
    let form = |statement: &str| if statement.contains("unnest") { "arrays" } else { "list" };
    let others = transaction.statements.split_terminator(';').map(form);
    transaction.copy.iter().map(|_| "copy").chain(others).collect()
}

#[test]
fn only_the_first_statement_is_a_copy() {
    let changes = [Verb::Insert, Verb::Delete, Verb::Insert, Verb::Upsert].into_iter().flat_map(many);
    assert_eq!(forms(&table(), changes), ["copy", "arrays", "arrays", "arrays"]);
    assert_eq!(forms(&table(), many(Verb::Delete).take(1).chain(many(Verb::Insert))), ["list", "arrays"]);
}

#[test]
fn a_key_that_returns_starts_another_upsert() {
    assert_eq!(forms(&table(), many(Verb::Upsert).chain(many(Verb::Upsert).take(2))), ["arrays", "list"]);
}

#[test]
fn an_expression_needs_a_list() {
    let cast = (Verb::Insert, Literal::Sql("'1'::numeric::money".into()));
    assert_eq!(forms(&table(), many(Verb::Insert).chain([cast])), ["list"]);
}

#[test]
fn a_view_gets_no_copy_and_a_statement_for_each_delete() {
    let view = Relation { can_copy: false, is_bare: false, ..table() };
    assert_eq!(forms(&view, many(Verb::Insert)), ["arrays"]);
    assert_eq!(forms(&view, many(Verb::Delete)), ["list"; BULK_ROWS_MIN]);
}
