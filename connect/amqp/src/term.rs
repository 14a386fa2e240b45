//! The time in which a server is the active one. Dropping it ends all its connections.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use amqp_model::Server;
use client::ErrorCode;
use client::consumer::RecordView;
use client::group::Membership;
use connect_model::DataError;
use connector::Fault;
use connector::log::{Log, Readers, Table};
use io::TaskSet;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::hub::Hub;
use crate::settings::Settings;
use crate::topics::Topics;
use crate::{connection_driver, fetching, keeping, outages, trimming, writing};

const STOP_TIME: Duration = Duration::from_secs(5);

/// The clients that have connected.
pub(crate) type Arrivals = tokio::sync::mpsc::Receiver<(tokio::net::TcpStream, std::net::SocketAddr)>;

pub(crate) struct Term {
    pub(crate) hub: Arc<Hub>,
    topics: Arc<Topics>,
    /// One ends only if the term cannot go on.
    tasks: TaskSet<Fault>,
    connections: TaskSet<()>,
}

#[derive(Default)]
struct State(BTreeMap<String, Vec<u8>>);

impl Table for State {
    fn replay(&mut self, key: &[u8], record: &RecordView<'_>) -> Result<(), DataError> {
        let key = String::from_utf8_lossy(key).into_owned();
        match record.value {
            Some(value) => self.0.insert(key, value.to_vec()),
            None => self.0.remove(&key),
        };
        Ok(())
    }
}

impl Term {
    pub(crate) async fn begin(settings: Arc<Settings>) -> Result<Self, Fault> {
        let topics = Arc::new(Topics::new(settings.clone()));
        // From here on, no predecessor can change the state.
        let mut committer = writing::Committer::fencing(topics.clone()).await?;
        let mut readers = Readers::new();
        let log = Log::<State>::open(&topics.admin, &topics.for_state().await?, &mut readers).await?;
        // Clients must not come while the state cannot be written, as in a mirror before its promotion.
        committer.touch().await.map_err(writing::unstored)?;
        if log.table.borrow().0.is_empty() {
            warn_of_lost_state(&topics).await;
        }
        let new_word = Box::new(|| connection::secret().expect("the system had random numbers at the start"));
        let cluster_id = topics.admin.client().metadata().cluster_id.unwrap_or_default();
        let mut server =
            Server::load(settings.limits.clone(), cluster_id.clone(), new_word, &log.table.borrow().0)
                .map_err(|reason| {
                    Fault::lasting(
                        format!("{}: {reason}", log.topic),
                        "start the release that has written it",
                    )
                })?;
        if server.has_copies() {
            ask_links(&topics, &mut server).await?;
        }
        let ((hub, commits), mut tasks) = (Hub::new(server, cluster_id), TaskSet::new());
        tasks.spawn(committer.run(hub.clone(), commits));
        tasks.spawn(writing::send(hub.clone(), topics.clone()));
        tasks.spawn(outages::watch(hub.clone(), topics.clone()));
        tasks.spawn(fetching::watch(hub.clone(), topics.clone()));
        (0..fetching::READERS).for_each(|_| _ = tasks.spawn(fetching::read(hub.clone(), topics.clone())));
        tasks.spawn(keeping::tick(hub.clone()));
        tasks.spawn(keeping::open_wanted(hub.clone(), topics.clone()));
        tasks.spawn(trimming::trim(hub.clone(), topics.clone()));
        // A partition without a leader must not keep clients from all others.
        let mut keeper = keeping::Keeper::new(hub.clone(), topics.clone());
        _ = timeout(Duration::from_secs(2), keeper.look_at_topics()).await;
        tasks.spawn(keeper.run());
        Ok(Self { hub, topics, tasks, connections: TaskSet::new() })
    }

    pub(crate) async fn serve(
        &mut self,
        arrivals: &mut Arrivals,
        mut memberships: watch::Receiver<Membership>,
    ) -> Result<Infallible, Fault> {
        let (connections_max, mut is_full) = (self.topics.settings.connections_max, false);
        memberships.mark_changed();
        loop {
            tokio::select! {
                biased;
                Some(ended) = self.tasks.join_next() => return Err(ended.unwrap_or_else(Fault::panicked)),
                Some(ended) = self.connections.join_next() => ended.map_err(Fault::panicked)?,
                Ok(()) = memberships.changed() => {
                    let is_confirmed = matches!(*memberships.borrow_and_update(), Membership::Assigned { .. });
                    self.hub.with(|server| server.set_paused(!is_confirmed));
                }
                Some((socket, peer)) = arrivals.recv() => {
                    let was_full = std::mem::replace(&mut is_full, self.connections.len() >= connections_max);
                    if !is_full {
                        self.connections.spawn(connection_driver::serve(self.hub.clone(), self.topics.clone(), socket, peer));
                    } else if !was_full {
                        tracing::warn!(connections_max, "additional clients are rejected: raise connections.max, and the limit on open files");
                    }
                }
            }
        }
    }

    /// Answers the sends and commits that are under way, closes the connections, and stores what clients have acknowledged.
    pub(crate) async fn stop(self) {
        self.hub.with(Server::drain);
        let drained = async {
            while !self.hub.look(Server::is_drained) {
                sleep(Duration::from_millis(2)).await;
            }
        };
        if timeout(STOP_TIME, drained).await.is_err() {
            tracing::warn!(
                "the brokers have not confirmed the last sends or commits, so their outcome is unknown"
            );
        }
        let commit = self.hub.with(Server::stop);
        if timeout(STOP_TIME, self.hub.stored(commit)).await.is_err() {
            tracing::warn!(
                "the last acknowledgements cannot be stored, so their messages will be delivered again"
            );
        }
        see_off(self.connections).await;
    }

    /// Ends without the brokers. A client whose commit is under way learns that its outcome is unknown.
    pub(crate) async fn abandon(self) {
        drop(self.tasks);
        self.hub.with(Server::stop);
        see_off(self.connections).await;
    }
}

/// Gives the connections time to write their last frames.
async fn see_off(mut connections: TaskSet<()>) {
    _ = timeout(STOP_TIME / 5, async { while connections.join_next().await.is_some() {} }).await;
}

/// The groups that show positions outlive the state.
async fn warn_of_lost_state(Topics { admin, settings, .. }: &Topics) {
    let prefixes = ["queue", "subscription"].map(|kind| format!("{}.{kind}.", settings.member.group_id));
    let groups = admin.list_groups().await.unwrap_or_default();
    if let Some(group) = groups.iter().find(|it| prefixes.iter().any(|prefix| it.group.starts_with(prefix))) {
        tracing::error!(
            topic = settings.state_topic(),
            group = group.group,
            "the state is empty, but a group shows an earlier one: durable subscriptions are gone, and queues start with their oldest record"
        );
    }
}

/// After a restore, or once the link is deleted, nobody knows more than the names of the topics.
async fn ask_links(Topics { admin, settings, .. }: &Topics, server: &mut Server) -> Result<(), Fault> {
    let links = match admin.list_links().await {
        Err(error) if error.code() == Some(ErrorCode::ClusterAuthorizationFailed) => {
            let cause = "the state is a copy, and the server's user may not ask which topics are mirrors";
            return Err(Fault::lasting(cause, "milena acl allow amqp describe --cluster"));
        }
        links => links?,
    };
    let mirrors = Vec::from_iter(links.into_iter().flat_map(|it| it.mirrors).map(|it| it.topic));
    if mirrors.contains(&settings.state_topic()) {
        server.know_mirrors(&mirrors);
    }
    Ok(())
}
