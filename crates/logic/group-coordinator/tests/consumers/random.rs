//! Two thousand seeds of groups, first with and then without faults.

use io::Entropy;
use testkit::seeds;

use crate::consumers::client::Client;
use crate::consumers::fixture::Fixture;
use crate::consumers::invariants::{
    describe, every_group_is_stable, no_partition_has_two_owners, offsets_never_regress,
    the_log_tells_what_the_shard_knows,
};

const SEEDS: u64 = 2_000;
/// Longer than all timeouts together: a lost new classic member stays for five minutes.
const PEACE_MS: i64 = 20 * 60 * 1_000;

#[test]
fn consumer_groups_keep_their_promises_under_fire_and_become_stable_in_peace() {
    seeds::each(SEEDS, run);
}

fn run(seed: u64) {
    let mut fixture = Fixture::new(seed, clients(&Entropy::from_seed(seed + 1)));
    let clients = fixture.clients.len();
    for _ in 0..60 {
        let pass_ms = fixture.dice.below(2_500) as i64;
        fixture.pass(pass_ms);
        for _ in 0..3 {
            let who = fixture.dice.below(clients as u64) as usize;
            fixture.act(who);
            no_partition_has_two_owners(&fixture);
        }
        if fixture.dice.below(5) == 0 {
            fixture.fault();
            no_partition_has_two_owners(&fixture);
        }
    }
    fixture.commit();
    the_log_tells_what_the_shard_knows(&fixture);
    fixture.has_faults = false;
    let end_ms = fixture.now_ms() + PEACE_MS;
    while !every_group_is_stable(&fixture) {
        assert!(fixture.now_ms() < end_ms, "every group becomes stable without faults: {}", told(&fixture));
        fixture.pass(1_500);
        for who in 0..clients {
            fixture.act(who);
            fixture.commit();
            no_partition_has_two_owners(&fixture);
            offsets_never_regress(&mut fixture);
        }
    }
    fixture.commit();
    the_log_tells_what_the_shard_knows(&fixture);
}

/// For debugging.
fn told(fixture: &Fixture) -> String {
    let shard = fixture.coordinator.runtime.shard().expect("it is loaded");
    let described: Vec<_> = fixture.groups().keys().map(|group| describe(shard, group)).collect();
    format!("{described:?} {:?}", fixture.clients)
}

fn clients(dice: &Entropy) -> Vec<Client> {
    let groups = 1 + dice.below(2);
    let mut clients = Vec::new();
    for group in 0..groups {
        for number in 0..=dice.below(4) {
            let is_classic = dice.below(4) == 0;
            let instance = (!is_classic && dice.below(3) == 0).then(|| format!("i{number}"));
            clients.push(Client::new(format!("{group}{number}"), format!("g{group}"), instance, is_classic));
        }
    }
    clients
}
