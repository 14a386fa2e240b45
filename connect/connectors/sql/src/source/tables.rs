//! Which tables are read, by which task, and under which partition their offsets are stored. The path of a query is empty.

use std::collections::BTreeSet;

use connect_model::Map;
use connect_model::settings::Config;
use connector::{Context, Fault, Notices, Offsets, Plan};

use super::rules::{Rules, Tables};
use crate::database::{Access, Session};
use crate::dialect::{Dialect, join, read_paths};

pub(super) async fn plan(rules: &Rules, context: &Context) -> Result<Plan, Fault> {
    // Java's tasks read these keys when they take over.
    let share = |tables| Config::from([("tables".into(), tables), ("tables.fetched".into(), "true".into())]);
    if rules.query.is_some() {
        return Ok(Plan { shares: vec![share(String::new())], lifetime: None });
    }
    let mut session = Session::open(&rules.url, Access::Read, &context.directories).await?;
    let [catalogs, schemas] = [&rules.catalogs, &rules.schemas].map(|it| it.as_deref().unwrap_or("%"));
    let tables = choose(session.tables(catalogs, schemas).await?, rules, &context.notices)?;
    let tasks = tables.len().min(context.tasks_max as usize);
    let own = |task| tables.iter().skip(task).step_by(tasks).map(|path| rules.url.dialect.path(path));
    Ok(Plan {
        shares: (0..tasks).map(|task| share(join(own(task), ","))).collect(),
        lifetime: Some(rules.plan_interval),
    })
}

pub(super) fn of_share(rules: &Rules, share: &Config) -> Vec<Vec<String>> {
    if rules.query.is_some() {
        return vec![Vec::new()];
    }
    let paths = share.get("tables").filter(|list| !list.is_empty()).map(|list| read_paths(list));
    paths.into_iter().flatten().map(|path| short(&path, rules.url.dialect)).collect()
}

fn short(path: &[String], dialect: Dialect) -> Vec<String> {
    path[path.len().saturating_sub(dialect.pick([2, 2, 1]))..].to_vec()
}

fn choose(found: Vec<[String; 4]>, rules: &Rules, notices: &Notices) -> Result<Vec<Vec<String>>, Fault> {
    let (url, mut chosen, mut names) = (&rules.url, Vec::new(), BTreeSet::new());
    let sees_all = url.dialect != Dialect::MySql || url.database.is_empty() || rules.catalogs.is_some();
    let mut unseen = BTreeSet::from_iter(&rules.included.paths);
    for [whole @ .., kind] in found {
        // Another database of MySQL has to be named.
        let (path, is_near) = (short(&whole, url.dialect), sees_all || whole[0] == url.database);
        let is_meant = |listed: &Vec<String>| whole.ends_with(listed) && (is_near || listed.len() > 1);
        let is_in = |list: &Tables| {
            list.paths.iter().any(is_meant) || list.patterns.iter().any(|it| rules.matches(it, &path))
        };
        let is_included = is_in(&rules.included) || rules.included.is_empty() && is_near;
        if is_included && !is_in(&rules.excluded) && rules.table_types.contains(&kind) {
            if !names.insert(whole[2].clone()) {
                let cause = format!("two tables have the name {}, and would share a topic", whole[2]);
                return Err(Fault::lasting(cause, "name the schema in table.whitelist or schema.pattern"));
            }
            unseen.retain(|listed| !is_meant(listed));
            chosen.push(path);
        }
    }
    if chosen.is_empty() {
        return Err(Fault::temporary("no table matches the lists, the patterns and table.types"));
    }
    match join(unseen.iter().map(|path| path.join(".")), ", ").as_str() {
        "" => notices.clear("table.whitelist"),
        missing => notices.warn("table.whitelist", format_args!("not found: {missing}")),
    }
    Ok(chosen)
}

/// The partition that has an offset, or else the usual one. Newer JDBC drivers for PostgreSQL put the database before the schema,
/// and old connectors wrote only the name.
pub(super) fn partition(table: &[String], rules: &Rules, offsets: &Offsets) -> Map {
    let Some(name) = table.last() else { return Map::from_iter([("query", "query")]) };
    let qualified = |path: &str| Map::from_iter([("table", path), ("protocol", "1")]);
    let path = table.join(".");
    let forms = [
        qualified(&format!("{}.{path}", rules.url.database)),
        qualified(&path),
        Map::from_iter([("table", name.as_str())]),
    ];
    forms.into_iter().find(|form| offsets.get(form).is_some()).unwrap_or_else(|| qualified(&path))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_lists_choose_tables() {
        let found = ["shop shop a TABLE", "shop shop b TABLE", "shop shop v VIEW", "old old a TABLE"]
            .map(|row| Vec::from_iter(row.split(' ').map(String::from)).try_into().unwrap());
        for (more, expected) in [
            ("", "shop.a shop.b"),
            ("table.whitelist=a,v", "shop.a"),
            ("table.whitelist=old.a,`b`", "shop.b old.a"),
            ("table.blacklist=a table.types=table,view", "shop.b shop.v"),
            ("table.include.list=.*a table.exclude.list=shop.*", "old.a"),
            ("catalog.pattern=%", "two tables have the name a, and would share a topic"),
        ] {
            let text = format!("connection.url=jdbc:mysql://db/shop mode=bulk {more}");
            let rules = Rules::confluent(&crate::settings(&crate::source::CONFLUENT, &text)).unwrap();
            let chosen = choose(found.to_vec(), &rules, &Notices::default())
                .map(|paths| join(paths.iter().map(|it| it.join(".")), " "));
            assert_eq!(chosen.unwrap_or_else(|fault| fault.cause), expected, "{more}");
        }
    }
}
