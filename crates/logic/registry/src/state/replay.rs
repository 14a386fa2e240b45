//! Applies the records of the topic, whichever registry wrote them. No schema is parsed.

use super::Registry;
use super::highest_ids::Marker;
use super::record::{Key, RESTORED, Record};
use super::usual;
use crate::entities::{Config, Mode, Subject, SubjectVersion, Version};
use crate::json::{Malformed, parse_json, required};

/// What is unusual about a record. The driver logs it, and goes on with the next record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Anomaly {
    /// Skipped: the key is damaged, or its type is unknown.
    #[error("skipped a record because of its key: {0}")]
    UnreadableKey(Malformed),
    /// Skipped: the value is damaged.
    #[error("skipped a record because of its value: {0}")]
    UnreadableValue(Malformed),
    /// Skipped: the id belongs to another text, so two leaders have written. The leader appends
    /// [`Registry::decide_repair`] at once, before compaction can put this record in the place of a valid one.
    /// A record from the time of another registry is not repaired, but listed by [`Registry::conflicts`].
    #[error("skipped {place}, because its id {id} belongs to another schema")]
    IdTaken {
        /// The version of the record.
        place: SubjectVersion,
        /// The id of the record.
        id: i32,
    },
    /// Applied, as Confluent's registry does, although no decision on this state has such a record. The record
    /// replaces a version, removes a version that is not soft deleted, or gives the text of an id another type, other
    /// references, metadata or rules.
    #[error("applied a record for {place} that contradicts earlier records")]
    Contradiction {
        /// The version of the record.
        place: SubjectVersion,
        /// Takes the record back. The node that wrote the record appends this if the record did not get the expected
        /// offset. That node may be dead, so the leader also does if the record came after its own end marker, and the
        /// group confirms that it still leads. In any other case, the record can be a deliberate import.
        undo: Record,
    },
}

/// Why the record of a version was written.
#[derive(PartialEq)]
enum Purpose {
    Write,
    Repair,
}

impl Registry {
    /// Applies the next record of the topic. For a record without a key, pass an empty key.
    #[must_use]
    pub fn replay(&mut self, key: &[u8], value: Option<&[u8]>, timestamp_ms: i64) -> Option<Anomaly> {
        let (spelling, key) =
            match usual::place(key).map_or_else(|| Key::read(key), |place| Ok(Key::Schema(place))) {
                Ok(read) => (key, read),
                Err(reason) => return Some(Anomaly::UnreadableKey(reason)),
            };
        match &key {
            Key::Noop => self.highest_ids.forget_marker(),
            Key::Schema(place) => self.conflicts.remove(place, spelling),
            _ => {}
        }
        // Not every producer can write a null value.
        let Some(value) = value.filter(|value| !matches!(*value, b"" | b"null")) else {
            return self.replay_tombstone(&key, spelling);
        };
        self.spellings.note_value(&key, spelling);
        let applied = self.replay_value(&key, value, timestamp_ms);
        let anomaly = applied.unwrap_or_else(|reason| Some(Anomaly::UnreadableValue(reason)))?;
        if let Key::Schema(place) = &key {
            match anomaly {
                Anomaly::IdTaken { id, .. } => self.note_skipped(place, spelling, Some(id)),
                Anomaly::UnreadableValue(_) => self.note_skipped(place, spelling, None),
                Anomaly::UnreadableKey(_) | Anomaly::Contradiction { .. } => {}
            }
        }
        Some(anomaly)
    }

    /// A record is overwritten only if it came while one of our nodes led, and compaction could put it in the place of
    /// a valid schema. Other unreadable values stay in the topic, because a newer registry may understand them.
    fn note_skipped(&mut self, place: &SubjectVersion, spelling: &[u8], taken_id: Option<i32>) {
        let endangers_a_schema = taken_id.is_some() || self.table.get(place).is_some();
        if endangers_a_schema && self.highest_ids.last_marker == Some(Marker::Ours) {
            self.spellings.note_ignored(&Key::Schema(place.clone()), spelling);
        } else {
            self.conflicts.insert(place, spelling, taken_id);
        }
    }

    fn replay_value(
        &mut self,
        key: &Key,
        value: &[u8],
        timestamp_ms: i64,
    ) -> Result<Option<Anomaly>, Malformed> {
        if let Key::Schema(place) = key
            && let Some(new) = usual::version(place, value, timestamp_ms)
        {
            self.highest_ids.raise(place.subject.context(), new.id);
            return Ok(self.replay_version(new, Purpose::Write));
        }
        let value = &parse_json(value)?;
        match key {
            Key::Schema(place) => {
                // Data may carry the id even if the rest of the value is unreadable.
                self.highest_ids.raise(place.subject.context(), required(value, "id")?);
                let new = Version::from_record(place.clone(), value, timestamp_ms)?;
                return Ok(
                    self.replay_version(new, value.get(RESTORED).map_or(Purpose::Write, |_| Purpose::Repair))
                );
            }
            Key::Config(subject) => _ = self.configs.insert(subject.clone(), Config::read(value)?),
            Key::Mode(subject) => _ = self.modes.insert(subject.clone(), Mode::read(value)?),
            Key::Context(context) => _ = self.contexts.insert(context.clone()),
            Key::DeleteSubject(subject) => self.table.soft_delete_up_to(subject, required(value, "version")?),
            Key::ClearSubject(scope) => self.remove_soft_deleted(scope),
            Key::Noop => self.highest_ids.read_marker(value)?,
        }
        Ok(None)
    }

    fn replay_version(&mut self, new: Version, purpose: Purpose) -> Option<Anomaly> {
        let new = if self.drops_contents { new.without_content() } else { new };
        let (place, id) = (&new.place, new.id);
        // Compaction can stop between a skipped record and its repair. The skipped record then comes first and takes
        // the id, so the repair must be able to replace it.
        let restores = purpose == Purpose::Repair;
        let holder =
            self.table.with_id(&place.subject, id).find(|holder| !restores || holder.place != *place);
        if holder.is_some_and(|holder| holder.content.text != new.content.text) {
            return Some(Anomaly::IdTaken { place: place.clone(), id });
        }
        let contradicts = holder.is_some_and(|holder| {
            !holder.has(&new.content, new.guid) && !new.has(&holder.content, holder.guid)
        }) || self.table.get(place).is_some_and(|old| old.id != id);
        let anomaly = (contradicts && !restores).then(|| self.contradiction(place));
        self.table.insert(new);
        anomaly
    }

    fn replay_tombstone(&mut self, key: &Key, spelling: &[u8]) -> Option<Anomaly> {
        let mut anomaly = None;
        let removed = match key {
            Key::Schema(place) => {
                anomaly = self.table.get(place).filter(|old| !old.deleted).map(|_| self.contradiction(place));
                self.table.remove(place)
            }
            Key::Config(subject) => self.configs.remove(subject).is_some(),
            Key::Mode(subject) => self.modes.remove(subject).is_some(),
            Key::Context(context) => self.contexts.remove(context),
            Key::DeleteSubject(_) | Key::ClearSubject(_) | Key::Noop => false,
        };
        if removed {
            self.spellings.note_removed(key);
        }
        self.spellings.note_tombstone(key, spelling);
        anomaly
    }

    fn remove_soft_deleted(&mut self, scope: &Subject) {
        let deleted = self.table.within(scope).filter(|version| version.deleted);
        for place in deleted.map(|version| version.place.clone()).collect::<Vec<_>>() {
            self.table.remove(&place);
            self.spellings.note_removed(&Key::Schema(place));
        }
    }

    fn contradiction(&self, place: &SubjectVersion) -> Anomaly {
        let key = Key::Schema(place.clone());
        Anomaly::Contradiction {
            place: place.clone(),
            undo: Record::new(key.bytes(), self.restoring_value(&key)),
        }
    }
}
