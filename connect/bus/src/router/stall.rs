//! The wait of one partition or replay for the schema registry. The router goes on with everything else.

use std::sync::Arc;
use std::time::Duration;

use connector::Fault;
use io::TaskSet;
use tokio::time::sleep;

use crate::event::Event;
use crate::settings::BusSettings;

const PAUSE: Duration = Duration::from_secs(2);

pub(super) struct Stall {
    pub cause: Fault,
    /// Ends when the registry answers for the event.
    probe: TaskSet<()>,
}

impl Stall {
    pub fn new(settings: &Arc<BusSettings>, bus: &str, event: &Event, cause: Fault) -> Box<Self> {
        let mut probe = TaskSet::new();
        probe.spawn(await_answer(settings.clone(), bus.to_owned(), event.clone(), cause.pause));
        Box::new(Self { cause, probe })
    }

    /// True only once.
    pub fn has_ended(&mut self) -> bool {
        self.probe.try_join_next().is_some()
    }
}

async fn await_answer(settings: Arc<BusSettings>, bus: String, event: Event, mut asked: Option<Duration>) {
    loop {
        sleep(asked.unwrap_or_default().max(PAUSE)).await;
        let Err(fault) = settings.decode(&bus, &event).await else { return };
        asked = fault.pause;
    }
}
