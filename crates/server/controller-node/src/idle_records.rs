//! Records without content while nothing changes (KIP-835). Other nodes and their monitoring tell by the age of the last record
//! whether they still follow the metadata.
//!
//! A node without others writes none, so that its disk may rest. But diskless topics need them: their objects are deleted by
//! generations, which are counted in offsets of the metadata log.

use std::time::Duration;

use config::MetadataLogConfig;
use metadata::{DISKLESS_FEATURE, MetadataImage, MetadataRecord};
use tokio::time::Instant;
use types::{NodeId, Offset};

use crate::controller_driver::ControllerContext;
use crate::decision_batches::UnwritableDecision;

/// The timer of an active controller.
pub(crate) struct IdleRecords {
    local: NodeId,
    /// `metadata.max.idle.interval.ms`; `None` for never.
    interval: Option<Duration>,
    due_at: Instant,
    /// Where the log ended when it was looked at last.
    log_end: Offset,
}

impl IdleRecords {
    /// For the controller on the node `local`.
    pub(crate) fn new(local: NodeId, config: &MetadataLogConfig) -> Self {
        let interval = Duration::from_millis(config.max_idle_interval_ms.max(0).unsigned_abs().into());
        let interval = Some(interval).filter(|interval| !interval.is_zero());
        Self { local, interval, due_at: Instant::now(), log_end: Offset(-1) }
    }

    /// When the log is looked at next; `None` while nothing needs the records.
    pub(crate) fn due_at(&self, image: &MetadataImage) -> Option<Instant> {
        let cluster = &image.cluster;
        let mut nodes = cluster.brokers().map(|it| it.id).chain(cluster.controllers().map(|it| it.id));
        let is_needed = nodes.any(|id| id != self.local) || image.features.level(DISKLESS_FEATURE) > 0;
        (self.interval.is_some() && is_needed).then_some(self.due_at)
    }

    /// Writes a record if it is due and there was no other one since the last look.
    pub(crate) fn run(&mut self, context: &mut ControllerContext) -> Result<(), UnwritableDecision> {
        let now = Instant::now();
        let due_at = self.due_at(context.controller().image());
        if let (Some(interval), true) = (self.interval, due_at.is_some_and(|at| at <= now)) {
            if self.log_end == context.next_offset() {
                context.append(&[MetadataRecord::NoOp(Default::default())], false)?;
            }
            (self.due_at, self.log_end) = (now + interval, context.next_offset());
        }
        Ok(())
    }
}
