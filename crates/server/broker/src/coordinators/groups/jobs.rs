//! Work that the shards leave to their callers, because it grows with the cluster: the assignment of a group, and the
//! topics that match a pattern. It runs on the pool for blocking work, and continues if its caller stops waiting.

use std::collections::BTreeSet;
use std::future::Future;
use std::sync::Arc;

use group_coordinator::consumer::ResolveTopics;
use group_coordinator::topic_pattern::matching_topics;
use group_coordinator::{GroupReply, GroupRequest, GroupShard};
use types::TopicName;

use super::{GroupCoordinator, ShardCall};
use crate::coordinators::{Ask, Asked, ShardReply};

impl GroupCoordinator {
    /// Asks the shard that a group belongs to.
    pub fn ask<R: Ask<GroupShard>>(self: &Arc<Self>, group_id: &str, request: R) -> Asked<R::Answer> {
        let called = self.call(group_id, request.request());
        if matches!(&called, ShardCall::Replied(reply) if !reply.as_ref().is_ok_and(GroupReply::is_job)) {
            return called.typed::<R>();
        }
        let reply = self.complete(called);
        Asked::Later(Box::pin(async move { reply.await.map(R::answer) }))
    }

    /// Waits for the reply to a request, and does the jobs that the shard returns before it.
    fn complete(
        self: &Arc<Self>,
        called: ShardCall<GroupShard>,
    ) -> impl Future<Output = ShardReply<GroupShard>> + Send + use<> {
        let groups = self.clone();
        // A job that was returned already starts now: the caller may disappear before the reply is awaited.
        let begun = match called {
            ShardCall::Replied(Ok(job)) if job.is_job() => Err(io::spawn(groups.clone().assign(job))),
            other => Ok(other),
        };
        async move {
            let assigning = match begun {
                Err(assigning) => assigning,
                Ok(called) => match called.reply().await {
                    Ok(job) if job.is_job() => io::spawn(groups.assign(job)),
                    reply => return reply,
                },
            };
            match assigning.await {
                Ok(reply) => reply,
                Err(error) => std::panic::resume_unwind(error.into_panic()),
            }
        }
    }

    /// Does a job and returns its result to the shard, which replies to the original request or returns another job.
    async fn assign(self: Arc<Self>, mut job: GroupReply) -> ShardReply<GroupShard> {
        loop {
            let (group_id, result) = self.ports.blocking.run(move || job.run_job()).await;
            match self.call(&group_id, result).reply().await {
                Ok(next) if next.is_job() => job = next,
                reply => return reply,
            }
        }
    }

    /// Finds the topics that match patterns, and notifies the group. `may_describe` says whether the member that subscribed
    /// with the pattern may describe a topic.
    pub fn resolve_topics(
        self: &Arc<Self>,
        resolve: ResolveTopics,
        may_describe: impl Fn(&TopicName) -> bool + Send + 'static,
    ) {
        let groups = self.clone();
        io::spawn(async move {
            let group_id = resolve.group_id.clone();
            let resolved = groups.ports.blocking.run(move || {
                let mut found = matching_topics(&resolve.regexes, resolve.cluster.topic_names());
                let denied: BTreeSet<TopicName> =
                    found.values().flatten().filter(|topic| !may_describe(topic)).cloned().collect();
                found.values_mut().for_each(|topics| topics.retain(|topic| !denied.contains(topic)));
                resolve.resolved(found)
            });
            let resolved = GroupRequest::TopicsResolved(resolved.await);
            // The members learn the result from their heartbeats.
            let _ = groups.call(&group_id, resolved).reply().await;
        });
    }
}
