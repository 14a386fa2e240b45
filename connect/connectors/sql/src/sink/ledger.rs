//! Offsets in the target, for exactly once.
//!
//! A transaction moves the offset of a partition only from the value that its task knows, and otherwise fails as a whole. So a
//! transaction that is repeated, or that comes from a former owner, writes nothing twice. A user's change of offsets raises the
//! generation, which stops all earlier tasks. A topic that is created again has another id, and so other rows.
//! A row also describes the last written record, for the checks of [`connector::reuse`].

use std::collections::BTreeMap;

use connector::reuse::{LastRecord, check_order, fingerprint};
use connector::{Alterations, Fault, Feedback, Lookup, Origin};
use types::{Offset, TopicPartition, Uuid};

use super::rules::Rules;
use crate::database::{Error, Session, Transaction};
use crate::dialect::Dialect;

const KEY: &str = "connector, topic, topic_id, topic_partition";
/// The offset of a partition that begins where its group is.
const UNKNOWN: i64 = -1;

/// For each partition, its next offset, and its last record if the transaction has one.
pub(super) type Ends<'a> = BTreeMap<&'a TopicPartition, (Offset, Option<&'a Origin>)>;

pub(super) struct Ledger {
    dialect: Dialect,
    path: Vec<String>,
    /// Quoted.
    table: String,
    /// As a literal.
    connector: String,
    entries: BTreeMap<TopicPartition, Entry>,
}

#[derive(Clone, Copy)]
struct Entry {
    topic_id: Uuid,
    generation: i64,
    offset: i64,
    /// From the table, until it is compared with Kafka.
    unchecked: Option<LastRecord>,
}

impl Ledger {
    /// `None` without exactly once.
    pub(super) fn new(rules: &Rules, connector: &str) -> Option<Self> {
        let (dialect, path) = (rules.url.dialect, rules.offsets_table.clone()?);
        Some(Self {
            dialect,
            table: dialect.path(&path),
            path,
            connector: dialect.text(connector),
            entries: BTreeMap::new(),
        })
    }

    /// Gives each partition a row, and seeks to its offset.
    pub(super) async fn assign(
        &mut self,
        session: &mut Session,
        partitions: &[TopicPartition],
        feedback: &mut Feedback,
    ) -> Result<(), Error> {
        self.create(session).await?;
        let (mut statements, unchanged) =
            (String::new(), format!("next_offset = {}.next_offset", self.table));
        for partition in partitions {
            let topic_id = feedback.topic_ids.get(&partition.topic).copied();
            let topic_id = topic_id.ok_or_else(|| {
                Fault::temporary(format!("the id of the topic {} is not known", partition.topic))
            })?;
            let entry = Entry { topic_id, generation: 0, offset: UNKNOWN, unchecked: None };
            statements += &self.upsert(partition, entry, &unchanged);
            self.entries.insert(partition.clone(), entry);
        }
        session.transact(&statements).await?;
        for (partition, entry) in
            self.read(session).await?.into_iter().filter(|it| partitions.contains(&it.0))
        {
            feedback
                .seeks
                .extend((entry.offset != UNKNOWN).then(|| (partition.clone(), Offset(entry.offset))));
            self.entries.insert(partition, entry);
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, partitions: &[TopicPartition]) {
        self.entries.retain(|partition, _| !partitions.contains(partition));
    }

    /// Fails if Kafka uses offsets again. It asks Kafka at the first record of a partition, so that a rebalance does not wait.
    pub(super) async fn check(&mut self, origin: &Origin, lookup: &dyn Lookup) -> Result<(), Fault> {
        let Some(entry) = self.entries.get_mut(&origin.partition) else { return Ok(()) };
        if let Some(last) = entry.unchecked {
            last.check(&origin.partition, &self.table, lookup).await?;
            entry.unchecked = None;
        }
        check_order(origin, Offset(entry.offset))
    }

    /// Runs `transaction`, and stores `ends` with it. Returns the count of [`Session::commit`], or `None` if the table had
    /// other offsets: then nothing is written, and `feedback` has the seeks.
    pub(super) async fn commit(
        &mut self,
        session: &mut Session,
        mut transaction: Transaction,
        ends: &Ends<'_>,
        feedback: &mut Feedback,
    ) -> Result<Option<u64>, Error> {
        let (table, mut script, mut moved) = (&self.table, String::new(), Vec::new());
        for (&partition, &(Offset(next), last)) in ends {
            let Some(&entry) =
                self.entries.get(partition).filter(|it| it.offset < next || !transaction.is_empty())
            else {
                continue;
            };
            let Entry { generation, offset, .. } = entry;
            // Any other row gives null, which the column refuses.
            let mut changes = format!(
                "next_offset = CASE WHEN {table}.generation = {generation} AND {table}.next_offset = {offset} THEN {next} END"
            );
            changes.extend(
                last.map(|it| format!(", last_offset = {}, last_checksum = {}", it.offset, fingerprint(it))),
            );
            let entry = Entry { offset: next, ..entry };
            script += &self.upsert(partition, entry, &changes);
            moved.push((partition.clone(), entry));
        }
        transaction.statements.insert_str(0, &script);
        let outcome = if transaction.is_empty() { Ok(0) } else { session.commit(&transaction).await };
        if matches!(outcome, Err(Error::Data(_))) && self.catch_up(session, feedback).await? {
            return Ok(None);
        }
        outcome.map(Some).inspect(|_| self.entries.extend(moved))
    }

    /// Applies a user's change; `None` removes all offsets.
    pub(super) async fn alter(
        &self,
        session: &mut Session,
        changes: Option<&Alterations>,
    ) -> Result<(), Error> {
        let Self { table, connector, .. } = self;
        let all = |offset: i64| {
            format!(
                "UPDATE {table} SET generation = generation + 1, next_offset = {offset}, \
                 last_offset = NULL, last_checksum = NULL WHERE connector = {connector}"
            )
        };
        let one = |(TopicPartition { topic, partition }, offset): (&TopicPartition, &Option<i64>)| {
            let topic = self.dialect.text(topic);
            format!(
                "{} AND topic = {topic} AND topic_partition = {partition};",
                all(offset.unwrap_or(UNKNOWN))
            )
        };
        let statements =
            changes.map_or_else(|| all(UNKNOWN) + ";", |changes| changes.iter().map(one).collect());
        self.create(session).await?;
        session.transact(&statements).await.map(drop)
    }

    /// Seeks to the offsets that differ from the known ones, and tells whether there are any.
    async fn catch_up(&mut self, session: &mut Session, feedback: &mut Feedback) -> Result<bool, Fault> {
        let mut differs = false;
        for (partition, stored) in self.read(session).await? {
            let known = self.entries[&partition];
            if stored.generation != known.generation || stored.offset == UNKNOWN && known.offset != UNKNOWN {
                // A former owner is about to lose its partitions, and must not report a failure for its successor.
                return Err(Fault::temporary(format!(
                    "the offsets in {} were reset; restart the task if it goes on waiting",
                    self.table
                )));
            }
            if stored.offset != known.offset {
                feedback.seeks.insert(partition.clone(), Offset(stored.offset));
                self.entries.insert(partition, stored);
                differs = true;
            }
        }
        Ok(differs)
    }

    /// The rows of the assigned partitions.
    async fn read(&self, session: &mut Session) -> Result<Vec<(TopicPartition, Entry)>, Error> {
        let Self { table, connector, .. } = self;
        let query = format!(
            "SELECT {KEY}, generation, next_offset, last_offset, last_checksum FROM {table} WHERE connector = {connector}"
        );
        let entry = |[_, topic, id, index, generation, offset, last, checksum]: [String; 8]| {
            let partition = TopicPartition::new(topic.as_str(), index.parse::<i32>().ok()?);
            let topic_id =
                Some(self.entries.get(&partition)?.topic_id).filter(|own| own.to_string() == id)?;
            let last = last.parse().ok().map(Offset).zip(checksum.parse().ok());
            let unchecked = last.map(|(offset, fingerprint)| LastRecord { offset, fingerprint });
            let (generation, offset) = (generation.parse().ok()?, offset.parse().ok()?);
            Some((partition, Entry { topic_id, generation, offset, unchecked }))
        };
        Ok(session.query(&query).await?.into_iter().filter_map(entry).collect())
    }

    /// A row that exists gets the `changes`.
    fn upsert(
        &self,
        TopicPartition { topic, partition }: &TopicPartition,
        entry: Entry,
        changes: &str,
    ) -> String {
        let (Self { dialect, table, connector, .. }, Entry { topic_id, generation, offset, .. }) =
            (self, entry);
        format!(
            "INSERT INTO {table} ({KEY}, generation, next_offset) \
             VALUES ({connector}, {}, '{topic_id}', {partition}, {generation}, {offset}) {} {changes};",
            dialect.text(topic),
            dialect.on_conflict(KEY)
        )
    }

    /// A table that exists needs no right to create one.
    async fn create(&self, session: &mut Session) -> Result<(), Error> {
        let (text, engine) =
            self.dialect.pick([("text", ""), ("varbinary(255)", " ENGINE InnoDB"), ("text", "")]);
        let statement = format!(
            "CREATE TABLE {} (connector {text}, topic {text}, topic_id {text}, topic_partition integer, \
             generation bigint NOT NULL, next_offset bigint NOT NULL, last_offset bigint, last_checksum bigint, \
             PRIMARY KEY ({KEY})){engine};",
            self.table
        );
        let mut columns = session.columns(&self.path).await?;
        if columns.is_empty() {
            let outcome = session.transact(&statement).await;
            columns = session.columns(&self.path).await?;
            // An error does not count if another task was faster.
            if columns.is_empty() {
                outcome?;
            }
        }
        if !columns.iter().any(|column| column.name == "next_offset" && column.is_required) {
            let cause = format!("the table {} lacks the column next_offset with NOT NULL", self.table);
            return Err(Fault::lasting(cause, "name a new table in milena.offsets.table").into());
        }
        Ok(())
    }
}
