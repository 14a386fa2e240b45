//! A clean stop.

use std::path::PathBuf;

use types::BrokerEpoch;

use super::LogDirs;

impl LogDirs {
    /// Closes every log, writes the checkpoints and marks each directory as closed cleanly. A directory whose logs or
    /// checkpoints fail stays unmarked, so that the next start recovers it; this does not affect the others. A
    /// directory that was not closed cleanly before also stays unmarked if a log in it is not open, because that log
    /// was not recovered. Returns the directories that stay unmarked.
    pub fn close(&self, epoch: BrokerEpoch) -> Vec<PathBuf> {
        // The next start does not know which of them were deleted: it would keep them all as stray logs.
        self.mark_all_again();
        let mut unmarked = Vec::new();
        for (index, directory) in
            self.directories.iter().enumerate().filter(|(index, _)| self.is_online(*index))
        {
            let mut is_clean = self.was_clean(index) || self.are_all_open(index);
            for (partition, log) in self.in_directory(index) {
                if let Err(error) = log.close() {
                    tracing::error!(code = "unclean-stop", %partition, %error, "log not closed, it will be recovered at the next start");
                    is_clean = false;
                }
            }
            if let Some(Err(error)) = self.journal(index).map(|journal| journal.close()) {
                tracing::error!(code = "unclean-stop", %error, "journal not removed, it will be replayed at the next start");
                is_clean = false;
            }
            if is_clean && let Err(error) = self.checkpoint_directory(index) {
                tracing::error!(code = "unclean-stop", %error, "checkpoints not written, logs will be recovered at the next start");
                is_clean = false;
            }
            if is_clean && let Err(error) = directory.mark_clean_shutdown(epoch) {
                let path = directory.path().display();
                tracing::error!(code = "unclean-stop", %path, %error, "clean stop not marked, logs will be recovered at the next start");
                is_clean = false;
            }
            if !is_clean {
                unmarked.push(directory.path().to_owned());
            }
        }
        unmarked
    }
}
