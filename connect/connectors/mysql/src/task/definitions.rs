//! Finds the definition that a table had at the place of the stream: in the history, or else in the server.
//!
//! The server tells only the present definition. That one is taken if no DDL up to the end of the binlog touches the table.

use std::collections::BTreeMap;

use change_events::TableName;
use connect_model::Text;
use connector::Fault;
use mysql_connection::malformed;
use tokio::time::timeout;

use super::Site;
use crate::binlog::{Binlog, Content};
use crate::catalog::{Catalog, Definition, Statement};
use crate::history::{DDL_BYTES_MAX, Effect, Entry, History};
use crate::position::{Place, Position};
use crate::server::{Facts, Session, identifier};
use crate::values::Charset;

pub(super) struct Definitions {
    pub(super) catalog: Catalog,
    history: History,
    charsets: BTreeMap<String, Charset>,
    /// The DDL ahead of the stream, each with its end; and up to where it was looked for.
    ahead: Vec<(Place, Statement)>,
    searched: Place,
}

impl Definitions {
    pub(super) fn new(history: History, facts: &Facts) -> Self {
        let catalog = Catalog::new(&facts.charset, facts.ignores_case);
        Self { catalog, history, charsets: BTreeMap::new(), ahead: Vec::new(), searched: Place::default() }
    }

    pub(super) async fn recover(&mut self, position: &mut Position) -> Result<(), Fault> {
        self.history.recover(position, &mut self.catalog).await
    }

    /// Begins the history at `place`, with the tables of the server if `has_tables`. Returns the entries that it has written.
    pub(super) async fn begin_anew(
        &mut self,
        site: Site<'_>,
        side: &mut Session,
        place: &Place,
        has_tables: bool,
        id: Text,
    ) -> Result<Vec<Entry>, Fault> {
        self.history.id = Some(id);
        let entry = |database: &str, ddl| Entry {
            place: place.clone(),
            database: database.into(),
            ddl,
            is_snapshot: true,
            has_escapes: true,
            effect: Effect::AsWritten,
        };
        let (mut entries, mut tables) =
            (vec![entry("", format!("SET character_set_server={}", site.facts.charset))], Vec::new());
        if has_tables {
            for [name, charset] in side
                .query("SELECT schema_name, default_character_set_name FROM information_schema.schemata")
                .await?
            {
                if site.options.captures_database(&name)? {
                    let ddl = [
                        format!("DROP DATABASE IF EXISTS {}", identifier(&name)),
                        format!("CREATE DATABASE {} CHARSET {charset}", identifier(&name)),
                    ];
                    entries.extend(ddl.map(|ddl| entry(&name, ddl)));
                }
            }
            for table in side.tables().await? {
                let is_captured = site.options.captures(&table.name)?;
                if !site.options.describes(&table.name)? {
                    continue;
                }
                match side.ddl(&table.name).await {
                    // The user need not have rights on other tables.
                    Err(fault) if !is_captured && !fault.is_temporary() => {}
                    Ok(Some(ddl)) if !is_captured && ddl.len() > DDL_BYTES_MAX => {}
                    ddl => tables.extend(ddl?.map(|ddl| (table.name, ddl, is_captured))),
                }
            }
            self.look_ahead(site, place).await?;
        }
        for (name, ddl, is_captured) in tables {
            match self.changes_later(&name, place) {
                true if is_captured => {
                    return Err(Fault::temporary(format!("{name} was altered while the snapshot began")));
                }
                true => {}
                false => entries.push(entry(&name.schema, ddl)),
            }
        }
        self.history.begin_anew(&entries, &mut self.catalog).await?;
        Ok(entries)
    }

    /// Takes DDL of the stream.
    pub(super) async fn change(&mut self, entry: &Entry) -> Result<(), Fault> {
        self.history.add(entry, &mut self.catalog).await
    }

    /// The tables of the history at `place`.
    pub(super) fn at(&mut self, place: &Place) -> &Catalog {
        self.history.advance(place, &mut self.catalog);
        &self.catalog
    }

    /// The definition in the history.
    pub(super) fn known(&mut self, name: &TableName, place: &Place) -> Option<Definition> {
        self.at(place).get(name).cloned()
    }

    /// The definition in the server, which goes into the history; `None` if the table has changed since `place`, which is one of this server.
    pub(super) async fn look_up(
        &mut self,
        site: Site<'_>,
        side: &mut Session,
        name: &TableName,
        place: &Place,
    ) -> Result<Option<Definition>, Fault> {
        let Some(ddl) = side.ddl(name).await? else { return Ok(None) };
        self.look_ahead(site, place).await?;
        if self.changes_later(name, place) {
            return Ok(None);
        }
        tracing::info!(table = ?name.to_string(), "the definition of a table is taken from the server");
        let entry = Entry {
            place: place.clone(),
            database: name.schema.to_string(),
            ddl,
            is_snapshot: true,
            has_escapes: true,
            effect: Effect::AsWritten,
        };
        self.history.write(&[entry], &mut self.catalog).await?;
        Ok(self.catalog.get(name).cloned())
    }

    pub(super) async fn charset(&mut self, side: &mut Session, name: &str) -> Result<Charset, Fault> {
        if !self.charsets.contains_key(name) {
            self.charsets.insert(name.into(), Box::pin(side.charset(name)).await?);
        }
        Ok(self.charsets[name].clone())
    }

    /// The DDL between `place` and the end of the binlog.
    pub(super) async fn since(
        &mut self,
        site: Site<'_>,
        side: &mut Session,
        place: &Place,
    ) -> Result<impl Iterator<Item = &Statement> + use<'_>, Fault> {
        if side.end(site.facts).await?.rank() > self.searched.rank() {
            self.look_ahead(site, place).await?;
        }
        let rank = place.rank();
        Ok(self.ahead.iter().filter(move |(end, _)| end.rank() > rank).map(|(_, statement)| statement))
    }

    fn changes_later(&self, name: &TableName, place: &Place) -> bool {
        self.ahead.iter().any(|(end, statement)| end.rank() > place.rank() && statement.touches(name))
    }

    /// Reads the binlog to its end. A part is read only once, however many tables are looked up.
    async fn look_ahead(&mut self, site: Site<'_>, place: &Place) -> Result<(), Fault> {
        self.ahead.retain(|(end, _)| end.rank() > place.rank());
        if self.searched.rank() < place.rank() {
            self.searched = Place { gtids: None, ..place.clone() };
        }
        let mut binlog = Binlog::open(site.connect().await?, site.facts, &self.searched, None, false).await?;
        let silent = |_| Fault::temporary("the search for DDL gets no response");
        let mut is_skipped = false;
        while let Some(event) = timeout(site.options.query_time, binlog.next()).await.map_err(silent)?? {
            let next =
                event.rotation().unwrap_or_else(|| (binlog.file.clone(), self.searched.pos.max(event.end)));
            (self.searched.file, self.searched.pos) = next;
            match event.content().ok_or_else(malformed)? {
                Content::Group { is_void, .. } => is_skipped = is_void,
                Content::Query(query) if !is_skipped => {
                    let statement = Statement::read(
                        &String::from_utf8_lossy(&query.text),
                        &query.database,
                        query.has_escapes,
                    );
                    self.ahead.extend(statement.is_ddl().then(|| (self.searched.clone(), statement)));
                }
                _ => {}
            }
        }
        Ok(())
    }
}

/// Gives labels the letters back that a definition of the server has lost.
pub(super) async fn restore_labels(
    site: Site<'_>,
    side: &mut Session,
    name: &TableName,
    definition: &mut Definition,
) -> Result<(), Fault> {
    let shown = |label: &String| label.replace(|letter| letter > '\u{ffff}', "?");
    for column in &mut definition.columns {
        let has_emoji =
            ["utf8mb4", "utf16", "utf16le", "utf32", "gb18030"].contains(&column.charset.as_str());
        if !has_emoji || !column.labels.iter().any(|label| label.contains('?')) {
            continue;
        }
        let reason = match side.labels(name, column).await {
            Ok(mut labels)
                if labels.iter().map(shown).take(column.labels.len()).eq(column.labels.iter().map(shown)) =>
            {
                labels.truncate(column.labels.len());
                column.labels = labels;
                continue;
            }
            Ok(_) => "the column has changed".to_owned(),
            Err(fault) if fault.is_temporary() => return Err(fault),
            Err(fault) if fault.has_code("1044") => {
                "grant CREATE TEMPORARY TABLES, and restart the task".to_owned()
            }
            Err(fault) => fault.to_string(),
        };
        column.has_doubtful_labels = true;
        let text = format!("a ? in its labels may be an emoji that the server does not show: {reason}");
        site.notices.warn(&format!("{name}.{}", column.name), text);
    }
    Ok(())
}
