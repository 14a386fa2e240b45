//! The state of a predecessor.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;

use super::{Limits, Server};
use crate::store::records::{Definition, Key};
use crate::store::{Progress, Role, Subscription, SubscriptionId};

impl Server {
    /// A server with the state in these records, which are the newest of each key. `new_word` makes words that nobody can guess.
    ///
    /// # Errors
    /// Names a record that cannot be read. Skipping it could repeat or lose messages.
    pub fn load(
        limits: Limits,
        cluster_id: String,
        new_word: Box<dyn FnMut() -> String + Send>,
        records: &BTreeMap<String, Vec<u8>>,
    ) -> Result<Self, String> {
        let mut server = Self::new(limits, cluster_id, new_word);
        let is_of = |kinds: [&'static str; 2]| {
            records.iter().filter(move |(key, _)| kinds.iter().any(|it| key.starts_with(it)))
        };
        let definitions = is_of(["destination/", "subscription/"]);
        let others = records
            .iter()
            .filter(|(key, _)| !key.starts_with("destination/") && !key.starts_with("subscription/"));
        for (key, value) in definitions.chain(others) {
            server.replay(key, value).map_err(|reason| format!("the record {key} {reason}"))?;
        }
        Ok(server)
    }

    fn replay(&mut self, key: &str, value: &[u8]) -> Result<(), String> {
        match Key::parse(key).ok_or("is of an unknown kind")? {
            Key::Destination(name) => _ = self.add_destination(name.into(), Some(parse(value)?)),
            Key::Subscription(id) => {
                let definition: Definition = parse(value)?;
                let destination = *self.names.get(&definition.destination).ok_or("has no destination")?;
                let role = if definition.name.is_some() { Role::Subscriber } else { Role::Queue };
                self.last_id = self.last_id.max(id.0);
                self.insert_subscription(
                    id,
                    Subscription { destination, definition, role, is_stored: true, ..Default::default() },
                );
            }
            Key::Position(id, partition) => self.loaded(id, partition)?.load_position(parse(value)?),
            Key::Page(id, partition, number) => self.loaded(id, partition)?.load_page(number, parse(value)?),
        }
        Ok(())
    }

    fn loaded(&mut self, id: SubscriptionId, partition: usize) -> Result<&mut Progress, String> {
        let partitions = &mut self.subscriptions.get_mut(&id).ok_or("has no subscription")?.partitions;
        partitions.resize_with(partitions.len().max(partition + 1), Progress::default);
        Ok(&mut partitions[partition])
    }
}

fn parse<T: DeserializeOwned>(value: &[u8]) -> Result<T, String> {
    serde_json::from_slice(value).map_err(|error| format!("cannot be read: {error}"))
}
