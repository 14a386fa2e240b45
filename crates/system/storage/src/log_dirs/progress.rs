//! `milena-progress`: the number by which a start tells a data directory from an earlier copy of it.
//!
//! A running broker writes each new number here first, and then reports it to the controller. The file outlives a clean stop: the
//! next start removes the marker of that stop, and may crash before it registers.

use std::io;

use types::BrokerEpoch;

use super::LogDirs;

const FILE_NAME: &str = "milena-progress";

fn text(epoch: BrokerEpoch, mark: i16) -> String {
    format!("{epoch} {mark}\n")
}

impl LogDirs {
    /// Writes a progress mark durably into every directory.
    ///
    /// # Errors
    /// If one of the directories fails.
    pub fn write_progress(&self, epoch: BrokerEpoch, mark: i16) -> io::Result<()> {
        let text = text(epoch, mark);
        self.directories
            .iter()
            .try_for_each(|it| it.disk().write_atomically(&it.path().join(FILE_NAME), text.as_bytes()))
    }

    /// Whether every directory has one of these progress marks.
    pub fn has_progress(&self, epoch: BrokerEpoch, marks: &[i16]) -> bool {
        self.directories.iter().all(|it| {
            let found = it.disk().read(&it.path().join(FILE_NAME));
            found.is_ok_and(|found| marks.iter().any(|mark| found == text(epoch, *mark).as_bytes()))
        })
    }
}
