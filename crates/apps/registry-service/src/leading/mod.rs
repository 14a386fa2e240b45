//! One node writes, and the others forward their writes to it.
//!
//! | file | content |
//! |---|---|
//! | `election_driver` | the membership in the group, and the role that follows from it |
//! | `writer` | appends a decision unless another node has decided first |
//! | `leader_driver` | the leader's queue of writes, and its repairs |
//! | `forwarding` | a request on its way to the leader |
//! | `links`, `copying_driver` | the links of the cluster that name another registry, and the copying of its schemas |

mod copying_driver;
mod election_driver;
mod forwarding;
mod leader_driver;
mod links;
pub(crate) mod writer;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use client::admin::Admin;
use client::{ClientConfig, NetworkClient};
use io::BoxFuture;
use registry::RegistryError;
use registry::leader::Identity;
use schemas::json::Json;
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout_at};
use web_api::{Refusal, Request, Response};

use crate::error::Error;
use crate::settings::Settings;
use crate::store::Health;
use crate::topic::Loading;
use copying_driver::CopyingDriver;
pub(crate) use election_driver::Role;
use forwarding::Outcome;
pub(crate) use leader_driver::Decide;
use leader_driver::{Job, LeaderDriver};
use links::Links;

/// Writes that wait for the leader at one time.
const QUEUE_MAX: usize = 4096;
/// The pause before a write is offered to the same leader again.
const RETRY_TIME: Duration = Duration::from_millis(200);

/// How requests reach the leader.
pub(crate) struct Leadership {
    /// The URL of this node.
    pub url: String,
    pub role: watch::Receiver<Role>,
    jobs: mpsc::Sender<Job>,
    links: Arc<Links>,
    settings: Arc<Settings>,
    http: web_api::Settings,
}

/// A write on its way to the leader.
pub(crate) struct Write<'a> {
    pub request: &'a Request,
    pub body: &'a Bytes,
    pub decide: Decide,
    /// Whether a second execution changes nothing, and has the same response.
    pub is_repeatable: bool,
    pub deadline: Instant,
}

/// Who has answered a write.
pub(crate) enum Written {
    Here(Json),
    AtLeader(Response),
}

impl Leadership {
    /// Also returns the task that joins the group once the table is loaded. The task ends when the sender of `left` is dropped.
    pub(crate) fn new(
        settings: Arc<Settings>,
        http: web_api::Settings,
        client: ClientConfig,
        identity: Identity,
        mut loading: watch::Receiver<Loading>,
        left: oneshot::Receiver<()>,
    ) -> (Self, BoxFuture<'static, ()>) {
        let ((published, role), (jobs, queue)) = (watch::channel(Role::Electing), mpsc::channel(QUEUE_MAX));
        let client = NetworkClient::new(client);
        let links = Arc::new(Links::new(Admin::new(client.clone())));
        let leadership = Self {
            url: identity.url(),
            role: role.clone(),
            jobs: jobs.clone(),
            links: links.clone(),
            settings: settings.clone(),
            http,
        };
        let task = async move {
            let mut member = None;
            let work = async {
                let loaded = loading.wait_for(|it| matches!(it, Loading::Done(_))).await.map(|it| it.clone());
                let Ok(Loading::Done(store)) = loaded else { return };
                let mut health = store.health.subscribe();
                let copying =
                    while_leading(role.clone(), CopyingDriver { links, store: store.clone(), jobs });
                let (joined, roles) = election_driver::join(&client, &settings, identity, &published);
                member = Some(joined);
                tokio::select! {
                    biased;
                    () = async { _ = health.wait_for(|it| matches!(it, Health::Lost(_))).await } => {}
                    () = roles => return,
                    () = copying => return,
                    () = LeaderDriver { settings, client, store, role, queue }.run() => return,
                }
                // A node that has lost the topic must not keep the other nodes from leading.
                published.send_replace(Role::Electing);
                election_driver::leave(member.take()).await;
                std::future::pending().await
            };
            tokio::select! {
                biased;
                _ = left => {}
                () = work => {}
            }
            election_driver::leave(member).await;
        };
        (leadership, Box::pin(task))
    }

    /// Has the leader carry out a write. During an election, the write waits until its deadline.
    pub(crate) async fn write(&self, write: Write<'_>) -> Result<Written, Error> {
        let (mut roles, no_leader) = (self.role.clone(), Error::from(RegistryError::NoLeader));
        loop {
            let role = roles.borrow_and_update().clone();
            let failure = match role {
                Role::Leader { .. } => match self.queue(&write).await {
                    Err(error) if error == no_leader => error,
                    done => return done.map(Written::Here),
                },
                Role::Follower(_) if forwarding::is_forwarded(write.request) => return Err(no_leader),
                Role::Follower(url) => {
                    let is_other = |role: &Role| role.leader(&self.url).is_some_and(|leader| leader != url);
                    let sent = forwarding::send(&self.settings, &self.http, &url, &write);
                    let outcome = tokio::select! {
                        biased;
                        outcome = sent => outcome,
                        // A paused leader would hold the request until the deadline.
                        true = async { roles.wait_for(is_other).await.is_ok() }, if write.is_repeatable => continue,
                    };
                    match outcome {
                        Outcome::Answered(response) => return Ok(Written::AtLeader(response)),
                        Outcome::Unknown(error) if !write.is_repeatable => return Err(error),
                        Outcome::Impossible(error) => return Err(error),
                        Outcome::Unknown(error) | Outcome::Undone(error) => error,
                    }
                }
                Role::Electing => no_leader.clone(),
                Role::Leaderless(reason) => return Err(Error::Leaderless(reason)),
            };
            let retry_at = Instant::now() + RETRY_TIME;
            if retry_at >= write.deadline || matches!(timeout_at(retry_at, roles.changed()).await, Ok(Err(_)))
            {
                return Err(failure);
            }
        }
    }

    async fn queue(&self, write: &Write<'_>) -> Result<Json, Error> {
        let decide = timeout_at(write.deadline, self.links.guarded(&write.decide))
            .await
            .map_err(|_| RegistryError::Timeout)?;
        let (reply, answer) = oneshot::channel();
        self.jobs.try_send(Job { decide, reply }).map_err(|_| Refusal::Busy("writes"))?;
        timeout_at(write.deadline, answer)
            .await
            .ok()
            .and_then(Result::ok)
            .unwrap_or(Err(RegistryError::Timeout.into()))
    }
}

/// Returns when the election has ended for good.
async fn while_leading(mut role: watch::Receiver<Role>, driver: CopyingDriver) {
    let leads = |role: &Role| matches!(role, Role::Leader { .. });
    while role.wait_for(leads).await.is_ok() {
        tokio::select! {
            biased;
            () = async { _ = role.wait_for(|it| !leads(it)).await } => {}
            () = driver.run() => {}
        }
    }
}
