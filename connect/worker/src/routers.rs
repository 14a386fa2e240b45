//! The connectors that route buses, as requests about buses create, show and delete them.

use std::time::Duration;

use bus::{Error, Outcome, ROUTER, RouterState, Routers};
use connect_model::assignment::Job;
use connect_model::settings::{Config, names_class};
use connect_model::topics::{ConfigRecord, State, TargetState};
use io::BoxFuture;
use tokio::time::timeout;

use crate::changes::{NewConnector, Precondition};
use crate::definition::CLASS;
use crate::worker::{Health, Worker};

const STOP_TIME: Duration = Duration::from_secs(10);

impl Worker {
    /// `None` if there is no such connector.
    pub(crate) fn is_router(&self, connector: &str) -> Option<bool> {
        let config = self.configs.table().connectors().get(connector)?.config.clone();
        Some(config.get(CLASS).is_some_and(|class| names_class(class.trim(), ROUTER.plugin.class)))
    }

    async fn prepare_change(&self) -> Outcome {
        if let Health::Outside(cause) = &*self.health.borrow() {
            return Err(Error::Unavailable(format!("the worker is outside its group: {cause}")));
        }
        Ok(self.configs.sync().await?)
    }
}

impl Routers for Worker {
    fn create<'a>(&'a self, connector: &'a str) -> BoxFuture<'a, Outcome> {
        Box::pin(async move {
            self.prepare_change().await?;
            let config = Config::from([(CLASS.into(), ROUTER.plugin.class.into())]);
            let written = NewConnector::named(connector, config)
                .map_err(Error::Invalid)?
                .put(self, Precondition::Absent)
                .await;
            match self.is_router(connector) {
                Some(true) => Ok(()),
                Some(false) => Err(Error::Conflict(format!("another connector has the name {connector}"))),
                None => Err(written.err().map_or(Error::Raced, |error| Error::Unavailable(error.message()))),
            }
        })
    }

    fn delete<'a>(&'a self, connector: &'a str) -> BoxFuture<'a, Outcome> {
        Box::pin(async move {
            self.prepare_change().await?;
            if self.is_router(connector) == Some(true) {
                let records = [
                    ConfigRecord::Connector(connector.into(), None),
                    ConfigRecord::TargetState(connector.into(), None),
                ];
                self.configs.change(|_| Ok::<_, Error>(records.to_vec())).await?;
                let mut statuses = self.statuses.table.clone();
                drop(
                    timeout(
                        STOP_TIME,
                        statuses.wait_for(|all| all.of(connector).all(|(_, it)| it.state != State::Running)),
                    )
                    .await,
                );
            }
            Ok(())
        })
    }

    fn state(&self, connector: &str) -> Option<RouterState> {
        self.is_router(connector).filter(|is_router| *is_router)?;
        let is_stopped = self.configs.table().target_state(connector) == TargetState::Stopped;
        let statuses = self.statuses.table.borrow();
        let own = statuses
            .jobs
            .get(&Job::new(connector, None))
            .filter(|it| is_stopped || it.state == State::Failed);
        let status = own.or(statuses.jobs.get(&Job::new(connector, Some(0))));
        Some(RouterState {
            state: status.map_or(State::Unassigned, |status| status.state).name(),
            worker: status.map(|status| status.worker_id.to_string()).unwrap_or_default(),
            trace: status.and_then(|status| status.trace.as_deref()).map(Into::into),
        })
    }
}
