//! Writes a record at intervals. Its copies show which flows between clusters work, and how late they are.

use std::time::Duration;

use client::admin::NewTopic;
use connect_model::Text;
use connect_model::settings::{Plugin, Problems, Settings};
use connector::clients::create_missing;
use connector::{Batch, Class, Connector, Context, Kind, Outlet, Plan, Source, Step, Task, TaskContext};

use super::clusters::{self, Target};
use super::{AS_BYTES, keys, records};

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "org.apache.kafka.connect.mirror.MirrorHeartbeatConnector",
        summary: "Writes MirrorMaker's [heartbeats](connect-mirror.md) into the topic `heartbeats`.",
        keys: keys::OF_HEARTBEATS,
        create: |settings| Ok(Box::new(Heartbeats::read(settings)?)),
    },
    kind: Kind::Source,
    task_class: "org.apache.kafka.connect.mirror.MirrorHeartbeatTask",
    defaults: AS_BYTES,
};

#[derive(Clone)]
struct Heartbeats {
    aliases: [Text; 2],
    target: Target,
    topic: NewTopic,
    interval: Option<Duration>,
}

impl Heartbeats {
    fn read(settings: &Settings) -> Result<Self, Problems> {
        Ok(Self {
            aliases: [settings.filled("source.cluster.alias")?, settings.get("target.cluster.alias")?],
            target: Target::read(settings)?,
            topic: clusters::own_topic("heartbeats".into(), settings, "heartbeats.topic.replication.factor")?,
            interval: clusters::interval(settings, "emit.heartbeats")?,
        })
    }
}

impl Connector for Heartbeats {
    fn plan<'a>(&'a self, context: &'a Context) -> Step<'a, Plan> {
        Box::pin(async {
            if self.interval.is_some() {
                create_missing(&self.target.connect(context).await?.0, &self.topic).await?;
            }
            Ok(Plan::equal(self.interval.is_some().into()))
        })
    }

    fn open<'a>(&'a self, _: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async { Ok(Task::Source(Box::new(self.clone()))) })
    }
}

impl Source for Heartbeats {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        Box::pin(async {
            while let Some(interval) = self.interval {
                // The time is taken last, so that a paused connector sends no old heartbeat.
                outlet.ready().await;
                let aliases = self.aliases.each_ref().map(Text::as_str);
                let records = vec![records::heartbeat(&self.topic.name, aliases, io::Clock::System.now_ms())];
                outlet.send(Batch { records, ..Batch::default() }).await;
                tokio::time::sleep(interval).await;
            }
            Ok(())
        })
    }
}
