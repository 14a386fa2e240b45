//! The task of a member. It executes the effects of the state machine, and publishes the membership.

use std::sync::Arc;

use io::TaskSet;
use tokio::sync::{Notify, mpsc, watch};
use tokio::time::{Instant, sleep_until};

use crate::consumer::consumer_driver::ended;
use crate::consumer::coordinator_driver;
use crate::consumer::machine::{Effect, Event, MemberMachine, Membership};
use crate::network_client::NetworkClient;

/// The calls of the application.
#[derive(Default)]
pub(super) struct Wishes {
    pub(super) rejoin: Notify,
    pub(super) leave: Notify,
}

pub(super) struct MemberDriver {
    pub(super) machine: MemberMachine,
    pub(super) client: NetworkClient,
    pub(super) published: watch::Sender<Membership>,
    pub(super) wishes: Arc<Wishes>,
}

impl MemberDriver {
    /// Runs until the member has left.
    pub(super) async fn run(mut self) {
        let (orders, received) = mpsc::unbounded_channel();
        let (events, mut answers) = mpsc::unbounded_channel();
        let mut tasks = TaskSet::new();
        // JoinGroup can take minutes, and would delay all other requests on a shared connection.
        tasks.spawn(coordinator_driver::run(self.client.with_own_connections(), received, events.clone()));
        while !self.machine.has_left() {
            let wake_at = self.machine.advance(Instant::now());
            if *self.published.borrow() != *self.machine.membership() {
                self.published.send_replace(self.machine.membership().clone());
            }
            // The receivers of both channels exist as long as this task.
            while let Some(effect) = self.machine.poll_effect() {
                match effect {
                    Effect::Coordinator { address, call } => drop(orders.send((address, call))),
                    Effect::FindCoordinator(request) => {
                        let (client, events) = (self.client.clone(), events.clone());
                        tasks.spawn(async move {
                            drop(events.send(Event::Coordinator(client.call_any(&request).await)));
                        });
                    }
                    other => unreachable!("only consumers send {other:?}"),
                }
            }
            tokio::select! {
                biased;
                Some(event) = answers.recv() => self.machine.handle(event, Instant::now()),
                Some(done) = tasks.join_next() => done.unwrap_or_else(ended),
                () = self.wishes.leave.notified() => self.machine.leave(),
                () = self.wishes.rejoin.notified() => self.machine.rejoin(),
                () = sleep_until(wake_at.unwrap_or_else(Instant::now)), if wake_at.is_some() => {}
            }
        }
    }
}

impl Drop for MemberDriver {
    fn drop(&mut self) {
        // Without heartbeats the assignment is void, also after a panic.
        self.published.send_replace(Membership::Ended);
    }
}
