//! The writes of the API, and the records that a leader writes by itself.

mod copy;
mod delete;
mod known;
mod register;
mod settings;
mod tags;

pub use delete::Deletion;
pub use settings::Reach;

use crate::entities::{Mode, Subject, SubjectVersion, Version};
use crate::error::RegistryError;
use crate::state::{Key, Marker, Record, Registry};

/// Records to append, and the response to send once they are replayed.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct Decision<R> {
    /// In the order in which they are appended. They need not be one batch: every prefix leaves a valid state.
    pub records: Vec<Record>,
    /// The response to the request.
    pub response: R,
}

/// The parameter `force`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checks {
    /// All checks are made.
    All,
    /// A new schema need not be compatible, and an import may begin where there are schemas.
    Forced,
}

impl Registry {
    /// The end marker, which a new leader appends and reads up to before its first decision. The marker replaces the
    /// highest ids of the previous marker, so the leader first replays all that it can read.
    pub fn decide_end_marker(&self) -> Decision<()> {
        Decision { records: vec![self.highest_ids.marker()], response: () }
    }

    /// The records that keep compaction from changing the state; usually none. They overwrite skipped schemas, delete
    /// forgotten spellings of deleted keys, and renew the highest ids. The leader appends them after its end marker and
    /// after records of other writers. Every decision of a request that writes begins with them, too.
    ///
    /// The records of [`Self::conflicts`] are left as they are.
    pub fn decide_repair(&self) -> Decision<()> {
        let an_id_is_unrecorded = self
            .highest_ids
            .unmarked()
            .any(|each| self.table.with_id(&each.context, each.id).next().is_none());
        // Confluent's followers write markers, too. After such a marker, no skipped record would be repaired.
        let is_foreign = self.highest_ids.last_marker == Some(Marker::Foreign);
        let marker = (an_id_is_unrecorded || is_foreign).then(|| self.highest_ids.marker());
        let restored = self
            .spellings
            .stale()
            .filter(
                |(spelling, key)| !matches!(key, Key::Schema(place) if self.conflicts.has(place, spelling)),
            )
            .map(|(spelling, key)| Record::new(spelling.clone(), self.restoring_value(key)));
        Decision { records: marker.into_iter().chain(restored).collect(), response: () }
    }

    /// The places of the schemas that another registry stored and replay skipped, because they are unreadable or their
    /// id was taken. The driver reports them: if a valid version has the same key, compaction drops that version.
    pub fn conflicts(&self) -> Vec<&SubjectVersion> {
        self.conflicts.places().collect()
    }

    /// Destroys the skipped records at one of [`Self::conflicts`], and keeps the version that is served there, if any.
    /// Only for an explicit request of an operator.
    ///
    /// # Errors
    /// 42205 in read-only mode.
    pub fn decide_discard_conflict(&self, place: &SubjectVersion) -> Result<Decision<()>, RegistryError> {
        self.check_writable(&place.subject)?;
        let value = self.restoring_value(&Key::Schema(place.clone()));
        let records =
            self.conflicts.spellings(place).map(|spelling| Record::new(spelling.clone(), value.clone()));
        Ok(self.decision(records.collect(), ()))
    }

    fn check_uncontested(&self, version: &Version) -> Result<(), RegistryError> {
        if !self.conflicts.involves(version) {
            return Ok(());
        }
        Err(RegistryError::NotPermitted(format!(
            "another registry stored a conflicting record for {} or for the id {}. Discard that record first",
            version.place, version.id
        )))
    }

    fn decision<R>(&self, mut records: Vec<Record>, response: R) -> Decision<R> {
        if !records.is_empty() {
            records.splice(..0, self.decide_repair().records);
        }
        Decision { records, response }
    }

    fn check_writable(&self, subject: &Subject) -> Result<(), RegistryError> {
        match self.mode_in_force(subject) {
            Mode::ReadOnly | Mode::ReadOnlyOverride => {
                Err(RegistryError::NotPermitted(format!("{} is in read-only mode", described(subject))))
            }
            Mode::ReadWrite | Mode::Import | Mode::Forward => Ok(()),
        }
    }

    fn check_size(&self, bytes: usize) -> Result<(), RegistryError> {
        let bytes_max = self.settings.record_bytes_max;
        if bytes > bytes_max { Err(RegistryError::TooLarge(bytes_max)) } else { Ok(()) }
    }
}

/// A subject or a context, for messages.
fn described(scope: &Subject) -> String {
    if scope.is_context() {
        format!("context '{}'", scope.context_name())
    } else {
        format!("subject '{scope}'")
    }
}
