//! The table of a record, from the format in the settings.

use std::sync::Arc;

use super::rules::Rules;
use crate::dialect::Dialect;

/// The table of the last record, which is usually that of the next one.
#[derive(Default)]
pub(super) struct LastTable {
    topic: String,
    /// The fields of `source` that the format uses, with their values.
    sources: Vec<(String, Option<String>)>,
    path: Option<Arc<[String]>>,
}

impl LastTable {
    /// As [`table_of`], always with the same `rules`.
    pub(super) fn get<'a>(
        &mut self,
        topic: &str,
        source: impl Fn(&str) -> Option<&'a str>,
        rules: &Rules,
    ) -> Result<Arc<[String]>, String> {
        if let Some(path) = &self.path
            && self.topic == topic
            && self.sources.iter().all(|(field, value)| source(field) == value.as_deref())
        {
            return Ok(path.clone());
        }
        let mut sources = Vec::new();
        let noting = |field: &str| {
            sources.push((field.to_owned(), source(field).map(String::from)));
            source(field)
        };
        let path = Arc::<[String]>::from(table_of(topic, noting, rules)?);
        *self = Self { topic: topic.into(), sources, path: Some(path.clone()) };
        Ok(path)
    }
}

/// `source` gives the fields of the struct `source` of a change.
pub(super) fn table_of<'a>(
    topic: &str,
    mut source: impl FnMut(&str) -> Option<&'a str>,
    rules: &Rules,
) -> Result<Vec<String>, String> {
    // It divides the parts, so that a dot in the content of a record stays text. No name can contain it.
    const DIVIDER: &str = "\0";
    let (dialect, mapped) = (rules.url.dialect, rules.tables_by_topic.get(topic));
    let dot = dialect.pick([DIVIDER, DIVIDER, "."]);
    let (mut name, mut rest) = (String::new(), mapped.unwrap_or(&rules.table_format).as_str());
    let fixed = |text: &str| text.replace(['"', '`'], "").replace('.', dot);
    while let Some((before, (variable, after))) =
        rest.split_once("${").and_then(|(before, it)| Some((before, it.split_once('}')?)))
    {
        name += &fixed(before);
        match variable.strip_prefix("source.") {
            Some(field) => {
                let text = source(field).filter(|text| !text.contains(DIVIDER));
                name +=
                    text.ok_or_else(|| format!("the record is not a change with a name in {variable}"))?;
            }
            None => {
                name += &topic.replace(DIVIDER, "_").replace('.', if rules.is_debezium { "_" } else { dot })
            }
        }
        rest = after;
    }
    name += &fixed(rest);
    if rules.normalizes_names && mapped.is_none() {
        name = name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_");
    }
    if !rules.keeps_case && dialect == Dialect::Postgres {
        name.make_ascii_lowercase();
    }
    let path = Vec::from_iter(name.split(DIVIDER).map(String::from));
    let offsets = rules.offsets_table.as_ref().and_then(|path| path.last());
    let is_reserved =
        offsets.zip(path.last()).is_some_and(|(offsets, own)| offsets.eq_ignore_ascii_case(own));
    if is_reserved || path.len() > dialect.pick([3, 2, 1]) || !path.iter().all(|part| dialect.allows(part)) {
        return Err(format!(
            "a table cannot have the name {:.300}; set another with {}",
            dialect.path(&path),
            rules.table_format_key()
        ));
    }
    Ok(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_follows_each_change_of_the_topic_or_the_source() {
        let text = "connection.url=jdbc:postgresql:db collection.name.format=${topic}.${source.table}";
        let rules = Rules::debezium(&crate::settings(&crate::sink::DEBEZIUM, text)).unwrap();
        let mut last = LastTable::default();
        for (topic, table) in
            [("a", Some("x")), ("a", Some("x")), ("a", Some("y")), ("a", None), ("b", Some("y"))]
        {
            let path = last.get(topic, |_| table, &rules).ok().map(|path| path.join("."));
            assert_eq!(path, table.map(|table| format!("{topic}.{table}")));
        }
    }
}
