//! The audit of groups: their committed offsets after a start, and finally whether they become stable.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use io::Entropy;
use protocol::messages::consumer_group_describe_request::ConsumerGroupDescribeRequest;
use protocol::messages::consumer_group_describe_response::{ConsumerGroupDescribeResponse, Member};
use protocol::messages::consumer_group_heartbeat_request::ConsumerGroupHeartbeatRequest;
use protocol::messages::describe_groups_request::DescribeGroupsRequest;
use tokio::time::sleep;
use types::Uuid;

use super::committing::committed;
use crate::groups::{Partitions, Place};
use crate::history::History;
use crate::invariants::Violation;
use crate::simulation::Simulation;
use crate::wire::{Connection, Lost};

/// How long coordinators may take to load, in simulated time.
const LOAD_MAX: Duration = Duration::from_secs(5);
/// How long groups may take to become stable: a few rebalances with members that did not leave.
const STABLE_MAX: Duration = Duration::from_secs(3);
/// The interval of the checks.
const LOOK: Duration = Duration::from_millis(20);

/// Checks the committed offsets. `false`: not everything could be checked, for which only a failing disk is an excuse.
pub(crate) async fn audit(simulation: &Rc<Simulation>) -> bool {
    if !simulation.history.borrow().groups.has_offsets_topic {
        return true;
    }
    let mut connection = reliable(simulation);
    for group in groups(simulation) {
        match audit_group(simulation, &mut connection, &group).await {
            Ok(true) => {}
            // Later reads must be consistent with this.
            Ok(false) | Err(Lost) if simulation.is_disk_at_fault() => return true,
            Ok(false) => {
                simulation
                    .fail(Violation::new("coordinators_load", format!("{group}: not within {LOAD_MAX:?}")));
            }
            Err(Lost) => return false,
        }
    }
    true
}

async fn audit_group(
    simulation: &Rc<Simulation>,
    connection: &mut Connection,
    group: &str,
) -> Result<bool, Lost> {
    let present = simulation.history.borrow().present();
    let places: Vec<Place> = (present.into_iter())
        .flat_map(|(topic, name, partitions)| {
            let place =
                move |partition| Place { group: group.to_owned(), topic, name: name.clone(), partition };
            (0..partitions as i32).map(place)
        })
        .collect();
    let begun = simulation.now();
    while simulation.now() < begun + LOAD_MAX {
        if committed(simulation, connection, group, &places).await?.is_some() {
            return Ok(true);
        }
        sleep(LOOK).await;
    }
    Ok(false)
}

/// Without faults and abrupt members, every group becomes stable with exactly its members.
pub(crate) async fn settle(simulation: &Rc<Simulation>) {
    let mut connection = reliable(simulation);
    let begun = simulation.now();
    let (mut classic, mut consumer) = (classic_groups(simulation), consumer_groups(simulation));
    while !classic.is_empty() || !consumer.is_empty() {
        for group in classic.clone() {
            if is_stable(simulation, &mut connection, &group).await == Ok(true) {
                simulation.counts.borrow_mut().stable_groups += 1;
                classic.remove(&group);
            }
        }
        for group in consumer.clone() {
            if is_reconciled(simulation, &mut connection, &group).await == Ok(true) {
                simulation.counts.borrow_mut().stable_consumer_groups += 1;
                consumer.remove(&group);
            }
        }
        if simulation.now() > begun + STABLE_MAX {
            let detail = format!("{classic:?} and {consumer:?} not within {STABLE_MAX:?}");
            return simulation.fail(Violation::new("groups_become_stable", detail));
        }
        sleep(LOOK).await;
    }
    let after = (simulation.now() - begun).as_millis();
    simulation.trace.line("settling", &format!("stable after {after} ms"));
    audit(simulation).await;
    for group in consumer_groups(simulation) {
        if let Ok(Some(fault)) = visit(&mut connection, &group).await {
            simulation.fail(Violation::new("groups_become_stable", format!("{group} {fault}")));
        }
    }
}

/// The members of the run left in earlier lives, and their sessions have ended since. This one leaves now. Returns what
/// the group has done wrong.
async fn visit(connection: &mut Connection, group: &str) -> Result<Option<String>, Lost> {
    let leave = ConsumerGroupHeartbeatRequest {
        group_id: group.to_owned(),
        member_id: "visitor".to_owned(),
        member_epoch: -1,
        ..Default::default()
    };
    let join = ConsumerGroupHeartbeatRequest {
        member_epoch: 0,
        rebalance_timeout_ms: 1_000,
        subscribed_topic_names: Some(vec!["unknown".to_owned()]),
        topic_partitions: Some(Vec::new()),
        ..leave.clone()
    };
    let joined = connection.call(&join, 1).await?;
    if joined.member_epoch <= 0 {
        return Ok(Some(format!("refuses a further member: {:?}", joined.error_code)));
    }
    connection.call(&leave, 1).await?;
    let describe = ConsumerGroupDescribeRequest { group_ids: vec![group.to_owned()], ..Default::default() };
    let described = connection.call(&describe, 0).await?;
    let mut members = described.groups.iter().flat_map(|group| &group.members);
    Ok(members.any(|it| it.member_id == leave.member_id).then(|| "keeps a member that has left".to_owned()))
}

async fn is_stable(
    simulation: &Rc<Simulation>,
    connection: &mut Connection,
    group: &str,
) -> Result<bool, Lost> {
    let members: Vec<&String> = simulation
        .plan
        .members
        .iter()
        .filter(|member| member.group == group)
        .map(|member| &member.name)
        .collect();
    let request = DescribeGroupsRequest { groups: vec![group.to_owned()], ..Default::default() };
    let version = connection.version::<DescribeGroupsRequest>();
    let response = connection.call(&request, version).await?;
    let history = simulation.history.borrow();
    let generations: BTreeSet<Option<&i32>> =
        members.iter().map(|member| history.groups.steady.get(*member)).collect();
    let is_one_generation = generations.len() == 1 && !generations.contains(&None);
    Ok(is_one_generation
        && response.groups.iter().all(|group| {
            group.error_code == 0 && group.group_state == "Stable" && group.members.len() == members.len()
        }))
}

/// [`is_stable`] of a consumer group: every member knows its partitions, and together they have all subscribed ones.
async fn is_reconciled(
    simulation: &Rc<Simulation>,
    connection: &mut Connection,
    group: &str,
) -> Result<bool, Lost> {
    let members = simulation.plan.consumer_members.iter().filter(|member| member.group == group).count();
    let request = ConsumerGroupDescribeRequest { group_ids: vec![group.to_owned()], ..Default::default() };
    let version = connection.version::<ConsumerGroupDescribeRequest>();
    let response: ConsumerGroupDescribeResponse = connection.call(&request, version).await?;
    let history = simulation.history.borrow();
    Ok(response.groups.iter().all(|group| {
        group.error_code == 0
            && group.group_state == "Stable"
            && group.members.len() == members
            && group.members.iter().all(|member| knows_what_it_has(&history, member))
            && has_all_that_is_named(&history, &group.members)
    }))
}

fn knows_what_it_has(history: &History, member: &Member) -> bool {
    let known = history.groups.holdings.of_member(&member.member_id);
    known.is_some_and(|known| known.epoch == member.member_epoch && known.partitions == assigned(member))
}

/// Every partition of a topic with subscribers has exactly one member.
fn has_all_that_is_named(history: &History, members: &[Member]) -> bool {
    let named: BTreeSet<&String> = members.iter().flat_map(|member| &member.subscribed_topic_names).collect();
    let present = history.present().into_iter().filter(|(_, name, _)| named.contains(name));
    let mut wanted = present.flat_map(|(id, _, count)| (0..count as i32).map(move |index| (id, index)));
    let all: Vec<(Uuid, i32)> = members.iter().flat_map(assigned).collect();
    let once: Partitions = all.iter().copied().collect();
    once.len() == all.len() && wanted.all(|partition| once.contains(&partition))
}

fn assigned(member: &Member) -> Partitions {
    let topics = member.assignment.topic_partitions.iter();
    topics.flat_map(|topic| topic.partitions.iter().map(|index| (topic.topic_id, *index))).collect()
}

fn reliable(simulation: &Rc<Simulation>) -> Connection {
    Connection::reliable(simulation, "group-audit", Entropy::from_seed(simulation.entropy.next_u64()))
}

fn classic_groups(simulation: &Simulation) -> BTreeSet<String> {
    simulation.plan.members.iter().map(|member| member.group.clone()).collect()
}

fn consumer_groups(simulation: &Simulation) -> BTreeSet<String> {
    simulation.plan.consumer_members.iter().map(|member| member.group.clone()).collect()
}

fn groups(simulation: &Simulation) -> BTreeSet<String> {
    let simple = (0..simulation.plan.simple_committers).map(|index| format!("s{index}"));
    simple.chain(classic_groups(simulation)).chain(consumer_groups(simulation)).collect()
}
