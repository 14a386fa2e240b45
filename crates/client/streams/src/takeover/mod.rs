//! What precedes the first start of a topology in the place of another one: `check_port` and `migrate`.

mod check_port;
mod inventory;
mod migrate;
mod ranges;
mod visit;

use client::admin::Admin;
use client::{AutoCreate, ClientError};
use topology::Topology;
use types::{PartitionIndex, TopicName, TopicPartition};

use crate::application::Application;
use crate::error::StreamsError;
use crate::settings::{Settings, named};
pub use check_port::PortReport;
use inventory::Inventory;
pub use migrate::{Migration, MigrationReport};

/// A topology, and what its cluster contains.
struct Takeover {
    topology: Topology,
    settings: Settings,
    admin: Admin,
    inventory: Inventory,
}

impl Takeover {
    #[io::boxed]
    async fn of(application: &Application) -> Result<Self, StreamsError> {
        let (topology, settings) = application.checked()?;
        let admin = Admin::new(named(&settings.clients.admin, "admin"));
        let inventory = take_inventory(&admin, &topology.describe().application).await?;
        Ok(Self { topology, settings, admin, inventory })
    }

    fn group(&self) -> &str {
        &self.inventory.application
    }

    /// A topic that does not exist has none.
    fn partitions(&self, topic: &TopicName) -> Vec<TopicPartition> {
        let count = self.inventory.topics.get(topic).copied().unwrap_or(0);
        (0..count).map(|index| TopicPartition::new(topic.clone(), PartitionIndex(index))).collect()
    }
}

async fn take_inventory(admin: &Admin, application: &str) -> Result<Inventory, ClientError> {
    // This fails at once if the address is wrong.
    admin.client().refresh(&[], AutoCreate::Forbidden).await?;
    // Unlike a list of groups, this fails if the user may not see the group.
    let offsets = admin.list_group_offsets(application).await?;
    let (groups, topics) = (admin.list_groups().await?, admin.list_topics().await?);
    Ok(Inventory {
        application: application.to_owned(),
        topics: topics.into_iter().map(|topic| (topic.name.into(), topic.partitions as i32)).collect(),
        groups,
        offsets: offsets.into_iter().map(|(partition, it)| (partition, it.offset)).collect(),
    })
}
