//! Thousands of seeds of transactions, first with and then without faults.

use io::Entropy;
use testkit::seeds;
use types::TransactionVersion;

use crate::transactions::client::Client;
use crate::transactions::fixture::Fixture;

const SEEDS: u64 = 5_000;
/// Longer than a timeout and the interval of its checks.
const PEACE_MS: i64 = 60_000;

#[test]
fn transactions_keep_their_promises_under_fire_and_end_in_peace() {
    let complete = seeds::sum(SEEDS, |seed| u64::from(run(seed)));
    let runs = seeds::below(SEEDS).count() as u64;
    assert!(complete >= 3 * runs, "{complete} in {runs} runs");
}

/// The number of complete transactions.
fn run(seed: u64) -> u32 {
    let dice = Entropy::from_seed(seed + 1);
    let version = match dice.below(4) {
        0 => TransactionVersion::V0,
        1 => TransactionVersion::V1,
        _ => TransactionVersion::V2,
    };
    let clients = 2 + dice.below(3) as usize;
    let ids = ["a", "b"];
    let clients =
        (0..clients).map(|number| Client::new(number, ids[number % 2], version)).collect::<Vec<_>>();
    let count = clients.len();
    let mut fixture = Fixture::new(seed, version, clients);
    for _ in 0..50 {
        let pass_ms = fixture.dice.below(2_500) as i64;
        fixture.pass(pass_ms);
        let who = fixture.dice.below(count as u64) as usize;
        fixture.act(who);
        fixture.drive();
        if fixture.dice.below(5) == 0 {
            fixture.fault();
        }
        if fixture.dice.below(10) == 0 {
            fixture.check_log();
        }
    }
    fixture.has_faults = false;
    for client in &mut fixture.clients {
        client.is_closing = true;
    }
    let end_ms = fixture.now_ms() + PEACE_MS;
    while !fixture.is_at_rest() {
        assert!(fixture.now_ms() < end_ms, "every transaction ends without faults");
        fixture.pass(500);
        for who in 0..count {
            fixture.act(who);
        }
        fixture.drive();
    }
    fixture.check_log();
    fixture.history.complete
}
