//! The events were recorded for [`TABLE`], with `binlog_row_metadata=FULL` where the server has it.

use super::Event;
use crate::catalog::Catalog;
use crate::values::Charset;

const TABLE: &str = "create table t (id int primary key, y year, g point, n int unsigned not null, s varchar(3) charset latin1, \
    e enum('a','é') charset latin1, c char(100), d decimal(5,2), b blob, at datetime(3), x int) charset utf8mb4";
/// The part that all servers have in common.
const TYPES: &str = "12000000000001000473686f70000174000b030dff030ffefef6fc12030b040300f701ee9005020203f607";
const NAMES: &str = "070101041802696401790167016e0173016501630164016202617401780a0108060502016101e9080100";
/// Signs and character sets. The servers disagree on which columns have them.
const MARIADB_10_11: &str = "01016003043f082d3f";
const MYSQL_9_6: &str = "010160030508fcff003f";
const MYSQL_8_0_19: &str = "010140030508fcff003f";

fn difference(fields: &[&str], change: (&str, &str)) -> Option<String> {
    let body = hex::decode([TYPES, &fields.concat()].concat()).unwrap().into();
    let event = Event { kind: 19, time_s: 0, server_id: 1, size: 0, end: 0, body };
    let metadata = event.table_map(fields.contains(&MARIADB_10_11)).unwrap().1.unwrap();
    let definition = Catalog::definition(&TABLE.replacen(change.0, change.1, 1)).unwrap();
    let charset =
        |name: &str| Charset::named(name).unwrap_or(Charset::Bytes((0..=255u8).map(char::from).collect()));
    let charsets = Vec::from_iter(definition.columns.iter().map(|column| charset(&column.charset)));
    metadata.difference(&definition, &charsets)
}

#[test]
fn the_true_definition_agrees_with_every_server() {
    for fields in
        [&[][..], &[MYSQL_9_6], &[MYSQL_9_6, NAMES], &[MYSQL_8_0_19, NAMES], &[MARIADB_10_11, NAMES]]
    {
        assert_eq!(difference(fields, ("", "")), None, "{fields:?}");
    }
}

#[test]
fn another_definition_differs_in_what_the_server_has_logged() {
    let (minimal, full) = (&[MYSQL_9_6][..], &[MARIADB_10_11, NAMES][..]);
    for (fields, change, wanted) in [
        (&[][..], ("varchar(3) charset latin1", "varchar(3)"), "the size of the column s"),
        (&[], ("char(100)", "char(36)"), "the size of the column c"),
        (&[], ("(5,2)", "(6,2)"), "the size of the column d"),
        (&[], ("datetime(3)", "datetime"), "the size of the column at"),
        (&[], ("x int", "x int not null"), "the nullability of the column x"),
        (minimal, ("id int", "id int unsigned"), "the sign of the column id"),
        (minimal, ("latin1", "cp1251"), "the character set of the column s"),
        (minimal, ("blob", "text"), "the character set of the column b"),
        (full, ("int unsigned", "int"), "the sign of the column n"),
        (full, ("x int", "z int"), "the name of the column z"),
        (full, ("'a','é'", "'é','a'"), "the labels of the column e"),
        (full, ("id int primary key", "id int not null, primary key (n)"), "the key"),
    ] {
        assert_eq!(difference(fields, change).as_deref(), Some(wanted));
    }
}

#[test]
fn a_field_of_a_later_server_hides_no_other() {
    let found = difference(&["7f0100", MYSQL_9_6, NAMES], ("x int", "z int"));
    assert_eq!(found.as_deref(), Some("the name of the column z"));
}
