//! Finds two topics that a format such as `${source.table}` maps to one table, where they would overwrite each other's rows.
//! The names of the assigned topics decide, so the result does not depend on the order of records, or on a restart.

use std::collections::BTreeSet;

use connector::Fault;
use types::TopicPartition;

use super::rules::Rules;
use super::table_name::table_of;
use crate::dialect::Dialect;

#[derive(Default)]
pub(super) struct Collisions {
    topics: BTreeSet<String>,
    /// The topics whose tables are their own.
    checked: BTreeSet<String>,
}

impl Collisions {
    pub(super) fn assign(&mut self, partitions: &[TopicPartition]) {
        self.topics.extend(partitions.iter().map(|it| it.topic.to_string()));
        self.checked.clear();
    }

    /// Fails if another topic has `table`, too. A fixed name and an explicit mapping merge topics on purpose.
    pub(super) fn check(&mut self, topic: &str, table: &[String], rules: &Rules) -> Result<(), Fault> {
        if self.checked.contains(topic) || !rules.table_format.contains("${") {
            return Ok(());
        }
        let is_derived = |topic: &str| !rules.tables_by_topic.contains_key(topic);
        let is_same = |path: Vec<String>| match rules.url.dialect {
            Dialect::Sqlite => path.concat().eq_ignore_ascii_case(&table.concat()),
            Dialect::Postgres | Dialect::MySql => path == table,
        };
        let has_table = |other: &str| table_of(other, |field| source(other, field), rules).is_ok_and(is_same);
        let other = self
            .topics
            .iter()
            .find(|it| *it != topic && is_derived(topic) && is_derived(it) && has_table(it));
        if let Some(other) = other {
            return Err(Fault::lasting(
                format!(
                    "the topics {topic} and {other} both map to the table {}, and would overwrite each other's rows",
                    rules.url.dialect.path(table)
                ),
                format!(
                    "give them different tables with {}, or with a connector for each; \
                     to merge them, give them one name with the transform RegexRouter",
                    rules.table_format_key()
                ),
            ));
        }
        self.checked.insert(topic.into());
        Ok(())
    }
}

/// A field of `source` in the changes of a topic, which Debezium names `PREFIX.DATABASE.TABLE` or `PREFIX.SCHEMA.TABLE`.
fn source<'a>(topic: &'a str, field: &str) -> Option<&'a str> {
    let (rest, table) = topic.rsplit_once('.')?;
    let (_, schema) = rest.rsplit_once('.')?;
    match field {
        "table" => Some(table),
        "db" | "schema" => Some(schema),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_topics_share_a_table_only_on_purpose() {
        for (format, other, table, collides) in [
            ("${source.table}", "p.b.t", "t", true),
            ("${source.table}", "p.a.u", "t", false),
            ("${source.table}", "p.t", "t", false),
            ("${source.db}_${source.table}", "p.b.t", "a_t", false),
            ("${topic}", "p.a_T", "p_a_t", true),
            ("t", "p.b.t", "t", false),
        ] {
            let text = format!("connection.url=jdbc:postgresql:db collection.name.format={format}");
            let rules = Rules::debezium(&crate::settings(&crate::sink::DEBEZIUM, &text)).unwrap();
            let mut collisions = Collisions::default();
            collisions.assign(&["p.a.t", other].map(|topic| TopicPartition::new(topic, 0)));
            assert_eq!(
                collisions.check("p.a.t", &[table.into()], &rules).is_err(),
                collides,
                "{format} {other}"
            );
        }
    }
}
