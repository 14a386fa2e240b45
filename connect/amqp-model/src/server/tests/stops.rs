//! What a client learns about its commit when the server stops. The seeded runs stop at random points.

use super::outages::{committing, credits};
use super::*;

#[test]
fn a_stop_withdraws_credit_and_waits_for_a_commit() {
    let mut world = committing();
    world.server.drain();
    assert_eq!(credits(&mut world, 1, PRODUCER), [0]);
    assert!(!world.server.is_drained());
    world.turn(0, 0);
    assert!(world.server.is_drained());
    assert_eq!((world.clients[0].outcome, world.brokers.numbers("out")), (Some(codes::ACCEPTED), vec![1]));
}

#[test]
fn a_stop_that_cannot_wait_rolls_back_a_waiting_commit() {
    let mut world = committing();
    world.server.stop();
    world.turn(0, 0);
    assert_eq!((world.clients[0].outcome, world.brokers.numbers("out")), (Some(codes::REJECTED), vec![]));
}

#[test]
fn a_stop_that_cannot_wait_calls_the_outcome_of_a_running_commit_unknown() {
    let mut world = committing();
    world.server.next_commit().unwrap();
    world.server.stop();
    let [running, idle] = [0, 1].map(|at| {
        let (output, is_last) = world.server.take_output(world.clients[at].id);
        assert!(is_last);
        String::from_utf8_lossy(&output).contains("the outcome of the commit is unknown")
    });
    assert_eq!((running, idle), (true, false));
}

#[test]
fn the_first_commit_into_a_new_state_topic_has_the_whole_state() {
    let mut world = super::outages::committing();
    let mut commit = world.server.next_commit().unwrap();
    world.brokers.state = BTreeMap::new();
    world.server.store_all();
    world.server.add_later_changes(&mut commit);
    world.brokers.commit(commit);
    world.server = server(&world.brokers);
    world.clients = vec![Client::new(&mut world.server, "")];
    assert!(world.turn(0, 5).is_empty(), "the message was acknowledged");
}
