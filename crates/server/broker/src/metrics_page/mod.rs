//! Writes the numbers of a broker onto the page of metrics. Everything is read in memory, where it arises, apart from the space on the
//! volumes and the age of records that wait for consumers.
//!
//! | file | what |
//! |---|---|
//! | `replicas` | partitions, replicas and logs |
//! | `topics` | what clients write and read |
//! | `tiering` | remote storage |
//! | `diskless` | shared objects, and bytes across zones |
//! | `directories` | data directories |
//! | `groups` | groups and their members |
//! | `positions` | their offsets and lag |
//! | `queues` | records in flight, and dead letters |
//! | `remote_offsets` | the ends of partitions that other brokers lead |
//! | `clients` | clients with quotas |
//! | `teams` | teams, their limits, and what users have used |
//! | `waits` | requests that wait, and the causes that `milena why` names |

mod clients;
mod directories;
mod diskless;
mod groups;
mod positions;
mod queues;
mod remote_offsets;
mod replicas;
mod teams;
mod tiering;
mod topics;
mod waits;

use ::metrics::Page;

use crate::Broker;
pub use positions::GroupPositions;

/// What the page contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PageContent {
    /// Series for each partition.
    pub partitions: bool,
}

impl Broker {
    /// Writes the numbers of all services. May wait for a disk. The logs are looked at after the `positions` of groups:
    /// otherwise new commits could be after their ends.
    pub fn write_metrics(&self, content: PageContent, positions: &GroupPositions, page: &mut Page) {
        let image = self.metadata().image();
        let partitions = self.partitions();
        replicas::write(partitions, &image, content, page);
        topics::write(partitions, &image, page);
        if let Some(tier) = self.tiered_storage() {
            tiering::write(tier, partitions, content, page);
        }
        if let Some(service) =
            self.diskless().filter(|_| image.features.level(metadata::DISKLESS_FEATURE) > 0)
        {
            diskless::write(service, partitions, page);
        }
        directories::write(partitions, page);
        groups::write(&positions.known, page);
        if content.partitions {
            positions.write(self, &image, page);
        }
        groups::write_activity(self.groups(), page);
        groups::write_share_sessions(self.share_groups(), page);
        clients::write(self.client_quotas(), page);
        teams::write(self, &image, page);
        queues::write_dead_letters(partitions, &image, page);
        let held_back = queues::write_in_flight(self.share_groups(), content, page);
        waits::write(self, &positions.known, &held_back, page);
    }
}
