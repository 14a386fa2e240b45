//! The foreign keys through which a change of one table changes another.

use std::collections::BTreeSet;

use change_events::TableName;

use super::tokens::{self, Token, Tokens};

#[derive(Debug, PartialEq)]
pub(crate) struct ForeignKey {
    pub(crate) child: TableName,
    pub(crate) parent: TableName,
    /// Whether a delete in the parent changes the child.
    pub(crate) follows_deletes: bool,
    /// The columns of the parent whose updates change the child.
    pub(crate) followed_columns: Vec<String>,
}

impl ForeignKey {
    /// The keys with `CASCADE` or `SET NULL` in the response to `SHOW CREATE TABLE`.
    pub(crate) fn all_of(child: &TableName, ddl: &str) -> Vec<Self> {
        let tokens = tokens::split(ddl, true).unwrap_or_default();
        let body = tokens
            .iter()
            .find_map(|token| if let Token::Group(body) = token { Some(Tokens(body)) } else { None });
        body.into_iter().flat_map(Tokens::parts).filter_map(|part| Self::read(child, part)).collect()
    }

    /// Keeps the keys that change one of the `tables`, directly or through other keys.
    pub(crate) fn reaching(mut keys: Vec<Self>, mut tables: BTreeSet<TableName>) -> Vec<Self> {
        while let Some(key) =
            keys.iter().find(|key| tables.contains(&key.child) && !tables.contains(&key.parent))
        {
            tables.insert(key.parent.clone());
        }
        keys.retain(|key| tables.contains(&key.child));
        keys
    }

    fn read(child: &TableName, mut tokens: Tokens<'_>) -> Option<Self> {
        while !tokens.eat("references") {
            tokens.next()?;
        }
        let first = tokens.name()?;
        let (schema, table) =
            if tokens.symbol('.') { (first, tokens.name()?) } else { (child.schema.as_str(), first) };
        let columns = tokens.group()?.parts().filter_map(|mut part| part.name().map(String::from));
        let (mut follows_deletes, mut follows_updates) = (false, false);
        while tokens.0.len() > 1 {
            follows_deletes |= tokens.is_at(&["on delete cascade", "on delete set"]);
            follows_updates |= tokens.is_at(&["on update cascade", "on update set"]);
            tokens.next();
        }
        (follows_deletes || follows_updates).then(|| Self {
            child: child.clone(),
            parent: TableName { schema: schema.into(), table: table.into() },
            follows_deletes,
            followed_columns: columns.filter(|_| follows_updates).collect(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_keys_with_an_action_that_reaches_a_captured_table_count() {
        let name = |table: &str| TableName { schema: "d".into(), table: table.into() };
        let keys = [
            ("orders", "`d`.`users` (`id`, `shop`) ON DELETE RESTRICT ON UPDATE SET NULL"),
            ("lines", "`orders` (`id`) ON DELETE CASCADE"),
            ("lines", "`items` (`id`) ON DELETE NO ACTION"),
            ("notes", "`lines` (`id`) ON DELETE CASCADE"),
        ];
        let keys = keys.into_iter().flat_map(|(child, rest)| {
            let ddl = format!("CREATE TABLE `{child}` (`references` int, CONSTRAINT `k` FOREIGN KEY (`a`) REFERENCES {rest})");
            ForeignKey::all_of(&name(child), &ddl)
        });
        let found = ForeignKey::reaching(keys.collect(), [name("lines")].into());
        let outline =
            |key: &ForeignKey| format!("{} {} {:?}", key.parent, key.follows_deletes, key.followed_columns);
        assert_eq!(
            Vec::from_iter(found.iter().map(outline)),
            [r#"d.users false ["id", "shop"]"#, "d.orders true []"]
        );
    }
}
