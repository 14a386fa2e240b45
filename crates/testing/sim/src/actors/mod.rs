//! The clients. They outlive the node: their knowledge and unfinished work continue in its next life.

mod admin;
mod assigning;
pub(crate) mod audit;
pub(crate) mod batch;
mod committing;
mod consumer;
mod consumer_group_member;
mod coordinator;
pub(crate) mod group_audit;
mod group_member;
mod group_reading;
mod idempotent_producer;
mod plain_producer;
pub(crate) mod reading;
mod simple_committer;
pub(crate) mod transaction_audit;
pub(crate) mod transactional_producer;

use std::rc::Rc;
use std::time::Duration;

use io::Entropy;
use tokio::sync::Mutex;
use tokio::task::JoinHandle;
use tokio::time::sleep;

use self::admin::Admin;
use self::consumer::Consumer;
use self::consumer_group_member::ConsumerGroupMember;
use self::group_member::GroupMember;
use self::idempotent_producer::IdempotentProducer;
use self::plain_producer::PlainProducer;
use self::simple_committer::SimpleCommitter;
use self::transactional_producer::TransactionalProducer;
use crate::simulation::Simulation;

/// A client that works in steps. A step may be cancelled anywhere: unfinished work is recorded before each wait.
trait Actor {
    async fn step(&mut self);
}

/// The clients of a run.
pub(crate) struct Actors {
    pause: Duration,
    admin: ScheduledActor<Admin>,
    idempotent_producers: Vec<ScheduledActor<IdempotentProducer>>,
    plain_producers: Vec<ScheduledActor<PlainProducer>>,
    consumers: Vec<ScheduledActor<Consumer>>,
    members: Vec<ScheduledActor<GroupMember>>,
    consumer_members: Vec<ScheduledActor<ConsumerGroupMember>>,
    simple_committers: Vec<ScheduledActor<SimpleCommitter>>,
    transactional_producers: Vec<ScheduledActor<TransactionalProducer>>,
}

/// A client, and the random numbers of its pauses.
struct ScheduledActor<A> {
    actor: Rc<Mutex<A>>,
    entropy: Entropy,
}

/// The running clients in one life.
pub(crate) struct Clients(Vec<JoinHandle<()>>);

impl Actors {
    pub(crate) fn new(simulation: &Rc<Simulation>, entropy: &Entropy) -> Self {
        let fork = || Entropy::from_seed(entropy.next_u64());
        let plan = &simulation.plan;
        Self {
            pause: plan.pause,
            admin: ScheduledActor::new(Admin::new(simulation, fork()), fork()),
            idempotent_producers: (0..plan.idempotent_producers)
                .map(|index| ScheduledActor::new(IdempotentProducer::new(simulation, index, fork()), fork()))
                .collect(),
            plain_producers: (0..plan.plain_producers)
                .map(|index| ScheduledActor::new(PlainProducer::new(simulation, index, fork()), fork()))
                .collect(),
            consumers: (0..plan.consumers)
                .map(|index| ScheduledActor::new(Consumer::new(simulation, index, fork()), fork()))
                .collect(),
            members: (plan.members.iter())
                .map(|member| ScheduledActor::new(GroupMember::new(simulation, member, fork()), fork()))
                .collect(),
            consumer_members: (plan.consumer_members.iter())
                .map(|member| {
                    ScheduledActor::new(ConsumerGroupMember::new(simulation, member, fork()), fork())
                })
                .collect(),
            simple_committers: (0..plan.simple_committers)
                .map(|index| ScheduledActor::new(SimpleCommitter::new(simulation, index, fork()), fork()))
                .collect(),
            transactional_producers: (0..plan.transactional_producers)
                .map(|index| {
                    ScheduledActor::new(TransactionalProducer::new(simulation, index, fork()), fork())
                })
                .collect(),
        }
    }

    /// Lets all of them work until the life ends.
    pub(crate) fn spawn(&self) -> Clients {
        let mut tasks = vec![self.admin.spawn(self.pause)];
        tasks.extend(self.idempotent_producers.iter().map(|hand| hand.spawn(self.pause)));
        tasks.extend(self.plain_producers.iter().map(|hand| hand.spawn(self.pause)));
        tasks.extend(self.consumers.iter().map(|hand| hand.spawn(self.pause)));
        tasks.extend(self.simple_committers.iter().map(|hand| hand.spawn(self.pause)));
        tasks.extend(self.spawn_members().0);
        tasks.extend(self.transactional_producers.iter().map(|hand| hand.spawn(self.pause)));
        Clients(tasks)
    }

    /// Lets only the members of groups work.
    pub(crate) fn spawn_members(&self) -> Clients {
        let classic = self.members.iter().map(|hand| hand.spawn(self.pause));
        let consumer = self.consumer_members.iter().map(|hand| hand.spawn(self.pause));
        Clients(classic.chain(consumer).collect())
    }
}

impl Clients {
    /// Cancels them.
    pub(crate) async fn end(self) {
        for task in self.0 {
            task.abort();
            // Cancelled; panics are counted elsewhere.
            let _ = task.await;
        }
    }
}

impl<A: Actor + 'static> ScheduledActor<A> {
    fn new(actor: A, entropy: Entropy) -> Self {
        Self { actor: Rc::new(Mutex::new(actor)), entropy }
    }

    fn spawn(&self, pause: Duration) -> JoinHandle<()> {
        let (actor, entropy) = (self.actor.clone(), self.entropy.clone());
        tokio::task::spawn_local(async move {
            let mut actor = actor.lock().await;
            loop {
                let pause_us = u64::try_from(pause.as_micros()).unwrap_or(u64::MAX);
                sleep(Duration::from_micros(entropy.below(2 * pause_us))).await;
                actor.step().await;
            }
        })
    }
}
