//! Data directories, and the space on their volumes.

use ::metrics::Page;
use ::metrics::items::logs;
use storage::log_dirs::JournalState;

use crate::partitions::Partitions;

pub(super) fn write(partitions: &Partitions, page: &mut Page) {
    let mut offline = 0_u64;
    for (path, space) in partitions.log_dirs().spaces() {
        let path = path.to_string_lossy();
        offline += u64::from(space.is_err());
        page.add(&logs::DIRECTORY_OFFLINE, &[&path], space.is_err());
        if let Ok(space) = space {
            page.add(&logs::DIRECTORY_TOTAL, &[&path], space.total);
            page.add(&logs::DIRECTORY_FREE, &[&path], space.usable);
        }
    }
    page.add(&logs::OFFLINE_DIRECTORIES, &[], offline);
    for (path, state) in partitions.log_dirs().journal_states() {
        if let JournalState::Working | JournalState::Stalled = state {
            page.add(&logs::JOURNAL_STALLED, &[&path.to_string_lossy()], state != JournalState::Working);
        }
    }
}
