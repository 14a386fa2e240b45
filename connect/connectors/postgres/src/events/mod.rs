//! Makes Debezium's records, and collects them for a batch.

#[cfg(test)]
mod events_test;
mod layout;
mod member;
mod occupants;
mod rows;
mod schemas;
mod source;
mod table;

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use change_events::{Origin, now_us};
use connect_model::{Map, Schema, Value};
use connector::Fault;
use source::Source;
pub(crate) use table::Table;

use crate::relation::TableName;
use crate::settings::{Options, Pace};

pub(crate) struct Events {
    shared: change_events::Events<Source>,
    options: Arc<Options>,
    message_schemas: [Schema; 2],
}

impl Deref for Events {
    type Target = change_events::Events<Source>;

    fn deref(&self) -> &Self::Target {
        &self.shared
    }
}

impl DerefMut for Events {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.shared
    }
}

impl Events {
    pub(crate) fn new(options: Arc<Options>, pace: Pace, run_id: [u8; 16]) -> Self {
        let source = Source {
            prefix: options.prefix.clone(),
            database: options.login.database.as_str().into(),
            ..Source::default()
        };
        Self {
            shared: change_events::Events::new(options.events.clone(), pace, source, "postgresql", run_id),
            message_schemas: schemas::message(options.modes.binary.stored_as()),
            options,
        }
    }

    pub(crate) fn begin(&mut self, xid: u32, time_us: i64) {
        (self.source.xid, self.source.time_us, self.source.origin) = (Some(xid.into()), time_us, None);
        self.shared.begin();
    }

    pub(crate) fn commit(&mut self) {
        self.source.last_commit = Some(self.source.lsn);
        self.shared.commit();
    }

    pub(crate) fn describe(&self, offset: &mut Map) {
        self.shared.describe(|source| source.xid.map(|xid| xid.to_string()).into(), offset);
    }

    pub(crate) fn message(&mut self, prefix: &str, content: &[u8]) -> Result<(), Fault> {
        if self.options.messages.allows(prefix)? {
            let value = vec![
                "m".into(),
                (now_us() / 1000).into(),
                self.source.value(&TableName::default(), None),
                self.next_in_transaction("LOGICAL_DECODING_MESSAGE"),
                Value::Struct(vec![prefix.into(), self.options.modes.binary.value(content.to_vec())]),
            ];
            let topic = format!("{}.message", self.options.prefix).into();
            self.shared.plain(topic, &self.message_schemas, prefix.into(), value);
        }
        Ok(())
    }
}
