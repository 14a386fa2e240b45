//! One streams group (KIP-1071): an application that repartitions the clients' topic, and has a store.
//!
//! | file | what |
//! |---|---|
//! | `member` | a member, which behaves like a thread of Kafka Streams |
//! | `topology` | the application's topology, and its tasks in messages |
//! | `owners` | who runs which task, and the invariant about that |

mod member;
mod owners;
mod topology;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use protocol::messages::streams_group_describe_request::StreamsGroupDescribeRequest;
use protocol::messages::streams_group_describe_response::DescribedGroup;
use tokio::task::{JoinHandle, spawn_local};

use self::member::Member;
use self::owners::Owners;
use self::topology::{INTERNAL_TOPICS, STATEFUL, STATELESS, tasks};
use super::client::Client;
use super::waiting::{insist, until};
use super::{Cluster, whole};

const GROUP: &str = "app";
const MEMBERS: usize = 4;

/// The running members.
pub(super) struct Application {
    owners: Rc<RefCell<Owners>>,
    members: Vec<JoinHandle<()>>,
}

impl Application {
    pub(super) fn start(cluster: &Rc<Cluster>) -> Self {
        let owners = Rc::<RefCell<Owners>>::default();
        let member = |index| Member::new(Client::new(cluster, format!("m{index}")), index, owners.clone());
        Self { members: (0..MEMBERS).map(|index| spawn_local(member(index).run())).collect(), owners }
    }

    /// After the last fault: the internal topics exist, and the group is stable.
    pub(super) async fn finish(self, cluster: &Rc<Cluster>) {
        until(cluster, "internal_topics_are_made", || {
            let image = whole::active_controller(cluster).map(|active| active.controller.image());
            INTERNAL_TOPICS.into_iter().find_map(|name| {
                let count =
                    image.as_ref().and_then(|it| it.topics.by_name(name)).map_or(0, |it| it.partitions.len());
                (count != cluster.plan.partitions as usize).then(|| format!("{name} has {count} partitions"))
            })
        })
        .await;
        let mut client = Client::new(cluster, "streams-audit".to_owned());
        let request = StreamsGroupDescribeRequest { group_ids: vec![GROUP.to_owned()], ..Default::default() };
        insist(cluster, "streams_groups_become_stable", async || {
            let group =
                client.ask_group(GROUP, &request, |it| it.groups[0].error_code).await?.groups.remove(0);
            let detail = || format!("{group:?}, and the members run {:?}", self.owners.borrow().running());
            self.is_stable(&group, cluster.plan.partitions).then_some(()).ok_or_else(detail)
        })
        .await;
        self.members.iter().for_each(JoinHandle::abort);
    }

    /// The members run what the coordinator says: each task once, and each with a store once more as a standby in another process.
    fn is_stable(&self, group: &DescribedGroup, partitions: i32) -> bool {
        let told: BTreeMap<_, _> = group
            .members
            .iter()
            .map(|it| (it.member_id.clone(), tasks!(it.assignment.active_tasks)))
            .collect();
        let is_placed = |subtopology: &str, partition| {
            let task = (subtopology.to_owned(), partition);
            let active: Vec<_> =
                group.members.iter().filter(|it| told[&it.member_id].contains(&task)).collect();
            let standby: Vec<_> = group
                .members
                .iter()
                .filter(|it| tasks!(it.assignment.standby_tasks).contains(&task))
                .collect();
            match (subtopology, &active[..], &standby[..]) {
                (STATELESS, [_], []) => true,
                (STATEFUL, [active], [standby]) => active.process_id != standby.process_id,
                _ => false,
            }
        };
        group.group_state == "Stable"
            && told.len() == MEMBERS
            && told == *self.owners.borrow().running()
            && (0..partitions)
                .all(|partition| is_placed(STATELESS, partition) && is_placed(STATEFUL, partition))
    }
}
