//! Ten thousand seeds of groups, first with and then without faults.

use io::Entropy;
use testkit::seeds;

use crate::groups::client::Client;
use crate::groups::fixture::Fixture;
use crate::groups::invariants::{every_group_is_stable, every_request_is_answered};

const SEEDS: u64 = 10_000;
/// Longer than all timeouts together: a lost new member stays for five minutes.
const PEACE_MS: i64 = 15 * 60 * 1_000;

#[test]
fn groups_keep_their_promises_under_fire_and_become_stable_in_peace() {
    seeds::each(SEEDS, run);
}

fn run(seed: u64) {
    let mut fixture = Fixture::new(seed, clients(&Entropy::from_seed(seed + 1)));
    let clients = fixture.clients.len();
    for _ in 0..40 {
        let pass_ms = fixture.dice.below(4_000) as i64;
        fixture.pass(pass_ms);
        for _ in 0..3 {
            let who = fixture.dice.below(clients as u64) as usize;
            fixture.act(who);
        }
        if fixture.dice.below(4) == 0 {
            fixture.fault();
        }
    }
    fixture.has_faults = false;
    let end_ms = fixture.now_ms() + PEACE_MS;
    while !every_group_is_stable(&fixture) {
        assert!(fixture.now_ms() < end_ms, "every group becomes stable without faults");
        fixture.pass(1_500);
        for who in 0..clients {
            fixture.act(who);
            fixture.commit();
        }
    }
    fixture.commit();
    every_request_is_answered(&fixture.history, &fixture.gone);
}

fn clients(dice: &Entropy) -> Vec<Client> {
    let groups = 1 + dice.below(2);
    let mut clients = Vec::new();
    for group in 0..groups {
        for number in 0..=dice.below(3) {
            let name = format!("{group}{number}");
            let instance = (dice.below(3) == 0).then(|| format!("i{number}"));
            let (session_s, rebalance_s) = (6 + dice.below(20) as i32, 5 + dice.below(30) as i32);
            clients.push(Client::new(&name, &format!("g{group}"), instance, session_s, rebalance_s));
        }
    }
    clients
}
