//! Groups whose messages are larger than a window, for consumers that are busy at random.

use super::*;

const GROUPS: u32 = 6;
const MESSAGES: u32 = 240;

impl World {
    /// Passes all that is under way, and returns what a client has newly received.
    fn turn(&mut self, at: usize, credit: u32) -> Vec<u32> {
        let count = self.clients[at].delivery_count;
        self.clients[at].input.frame(0, codes::FLOW, &|it| {
            _ = it.nulls(1).uint(u32::MAX).nulls(2).uint(CONSUMER).uint(count).uint(credit)
        });
        for _ in 0..4 {
            self.exchange(at);
            self.server.advance();
            let sent = self.server.take_sendings().into_iter().map(|it| (self.brokers.append(&it.1), it));
            self.server.sent(sent.map(|(written, it)| (it, Ok(written))).collect());
            if let Some(commit) = self.server.next_commit() {
                self.server.committed(Ok(self.brokers.commit(commit))).unwrap();
            }
            self.fetch();
        }
        std::mem::take(&mut self.clients[at].received).into_iter().map(|it| it.1).collect()
    }
}

#[test]
fn a_busy_consumer_holds_up_only_its_own_groups_and_they_keep_their_order() {
    let padding = vec![0; 100 << 10];
    for seed in 0..3 {
        let mut world = World::new(seed);
        world.clients = (0..3).map(|_| Client::new(&mut world.server, "")).collect();
        (0..3).for_each(|at| _ = world.turn(at, 0));
        for number in 0..MESSAGES {
            let client = &mut world.clients[0];
            let delivery = client.transfer(PRODUCER, &|it| {
                it.composite(codes::PROPERTIES, &|it| _ = it.nulls(10).text(&(number % GROUPS).to_string()));
                it.descriptor(codes::APPLICATION_PROPERTIES)
                    .map(&|it| _ = it.text("padding").binary(&padding));
                it.descriptor(codes::VALUE).text(&number.to_string());
            });
            client.sending.insert(delivery, number);
        }
        world.turn(0, 0);
        // The first consumer takes three groups, and then nothing until the others have had theirs.
        let mut got = [world.turn(0, 3), Vec::new(), Vec::new()];
        assert_eq!(got[0], [0, 1, 2]);
        for (first_at, wanted) in [(1, 3 + MESSAGES / 2), (0, MESSAGES)] {
            for _ in 0..1000 {
                let (at, credit) = (first_at + world.below(3 - first_at), world.below(5) as u32);
                got[at].extend(world.turn(at, credit));
            }
            assert_eq!(got.concat().len(), wanted as usize, "seed {seed}");
        }
        for group in 0..GROUPS {
            let of_group =
                |all: &Vec<u32>| Vec::from_iter(all.iter().copied().filter(|it| it % GROUPS == group));
            let whole = of_group(&Vec::from_iter(0..MESSAGES));
            assert!(got.iter().any(|it| of_group(it) == whole), "seed {seed}: {got:?}");
        }
    }
}
