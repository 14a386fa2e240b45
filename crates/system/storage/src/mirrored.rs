//! A log whose records were copied from another cluster. From its first own leader epoch on, it knows none of that cluster's producers:
//! on leaders, on followers, after truncations, and in recovery.

use config::TopicConfig;
use record::{BatchHeader, HEADER_SIZE};
use replication::LeaderEpochs;
use types::{LeaderEpoch, Offset};

use crate::log::State;
use crate::{Log, LogError, ReadError, ReadRequest, ReadUpTo};

impl State {
    /// Notes where the copies end, before the producers are loaded.
    pub(crate) fn note_origin(&mut self, config: &TopicConfig, epochs: &LeaderEpochs) {
        self.own_start = config.origin.own_epoch().map(|own| {
            let first = epochs.entries().find(|(epoch, _)| *epoch >= own);
            (own, first.map_or(Offset(i64::MAX), |(_, start)| start))
        });
    }
}

impl Log {
    /// The owner of the log begins to lead in `epoch`, and will be asked about producers before it appends.
    pub fn begin_to_lead(&self, epoch: LeaderEpoch) {
        let config = self.config.load();
        if config.origin.own_epoch().is_some() {
            self.enter_epoch(&mut self.lock(), &config, epoch);
        }
    }

    /// The next batch has this leader epoch.
    pub(crate) fn enter_epoch(&self, state: &mut State, config: &TopicConfig, epoch: LeaderEpoch) {
        if config.origin.own_epoch().is_some_and(|own| epoch >= own && self.latest_epoch() < Some(own)) {
            state.producers.forget_copied();
        }
    }

    /// The header of the last batch; `None` if this disk has none. Waits for the disk.
    ///
    /// # Errors
    /// If the batch cannot be read.
    pub fn last_batch(&self) -> Result<Option<BatchHeader>, ReadError> {
        if self.view().local_start() >= self.log_end_offset() {
            return Ok(None);
        }
        let (from, up_to) = (self.log_end_offset().plus(-1), ReadUpTo::LogEnd);
        let read = self.read(ReadRequest { from, bytes_max: HEADER_SIZE, up_to, whole_first_batch: true })?;
        let Some(mut region) = read.region else { return Ok(None) };
        region.length = region.length.min(HEADER_SIZE);
        Ok(BatchHeader::parse(&region.read().map_err(LogError::io(&self.path()))?).ok())
    }
}
