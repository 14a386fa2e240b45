//! Groups whose messages are larger than a window, for consumers that are busy at random.

use super::*;

const GROUPS: u32 = 6;
const MESSAGES: u32 = 240;
/// So many views leave each a window of 4 KB.
const VIEWS: usize = 1 << 15;

impl World {
    /// Passes all that is under way, and returns what a client has newly received.
    pub(super) fn turn(&mut self, at: usize, credit: u32) -> Vec<u32> {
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

#[derive(Clone, Copy, Debug, PartialEq)]
enum Variant {
    Plain,
    Partitions,
    Priorities,
    Selector,
    /// Some messages have `JMSXGroupSeq` -1.
    Endings,
}

/// Three consumers, of which the first has taken three messages and then asks for nothing.
fn with_a_busy_consumer(seed: u64, variant: Variant, count: u32) -> (World, [Vec<u32>; 3]) {
    let mut world = World::new(seed);
    world.server.upkeep.views = VIEWS;
    world.brokers.further_partitions = if variant == Variant::Partitions { 2 } else { 0 };
    let selector = if variant == Variant::Selector { "n % 7 <> 6" } else { "" };
    world.clients = (0..3).map(|_| Client::new(&mut world.server, selector)).collect();
    (0..3).for_each(|at| _ = world.turn(at, 0));
    for number in 0..count {
        let client = &mut world.clients[0];
        let sequence = if variant == Variant::Endings && number % 37 == 36 { u32::MAX } else { 1 };
        let delivery = client.transfer(PRODUCER, &|it| {
            it.composite(codes::HEADER, &|it| _ = it.flag(true).ubyte(priority(variant, number)));
            it.composite(codes::PROPERTIES, &|it| {
                _ = it.nulls(10).text(&(number % GROUPS).to_string()).uint(sequence)
            });
            it.descriptor(codes::APPLICATION_PROPERTIES).map(&|it| _ = it.text("n").uint(number));
            it.descriptor(codes::VALUE).text(&number.to_string());
        });
        client.sending.insert(delivery, number);
    }
    world.turn(0, 0);
    let first = world.turn(0, 3);
    assert_eq!(first.len(), 3);
    (world, [first, Vec::new(), Vec::new()])
}

fn priority(variant: Variant, number: u32) -> u8 {
    if variant == Variant::Priorities { (number / GROUPS % 3) as u8 } else { 4 }
}

/// The consumers from `first_at` on take turns at random.
fn consume(world: &mut World, got: &mut [Vec<u32>; 3], first_at: usize) {
    for _ in 0..1000 {
        let (at, credit) = (first_at + world.below(3 - first_at), world.below(9) as u32);
        got[at].extend(world.turn(at, credit));
    }
}

#[test]
fn a_busy_consumer_holds_up_only_its_own_groups_and_they_keep_their_order() {
    use Variant::*;
    for (seed, variant) in (0..).zip([Plain, Partitions, Priorities, Selector, Endings].repeat(2)) {
        let (mut world, mut got) = with_a_busy_consumer(seed, variant, MESSAGES);
        let wanted = Vec::from_iter((0..MESSAGES).filter(|it| variant != Selector || it % 7 != 6));
        consume(&mut world, &mut got, 1);
        let is_free = |number: &&u32| got[0].iter().all(|it| it % GROUPS != *number % GROUPS);
        assert_eq!(got[1].len() + got[2].len(), wanted.iter().filter(is_free).count(), "{variant:?}");
        consume(&mut world, &mut got, 0);
        let mut all = got.concat();
        all.sort_unstable();
        assert_eq!(all, wanted, "{variant:?}");
        for number in 0..3 * GROUPS {
            let kind = |it: u32| (it % GROUPS, priority(variant, it));
            let parts =
                got.each_ref().map(|all| Vec::from_iter(all.iter().filter(|it| kind(**it) == kind(number))));
            assert!(parts.iter().all(|it| it.is_sorted()), "{variant:?}: {got:?}");
            assert!(
                variant == Endings || parts.iter().filter(|it| !it.is_empty()).count() == 1,
                "{variant:?}: {got:?}"
            );
        }
    }
}

#[test]
fn a_purge_also_drops_what_is_aside() {
    let (mut world, mut got) = with_a_busy_consumer(0, Variant::Plain, MESSAGES);
    consume(&mut world, &mut got, 1);
    assert_eq!(world.server.purge("queue.in").unwrap(), i64::from(MESSAGES / 2 - 3));
    consume(&mut world, &mut got, 0);
    assert_eq!(got[0], [0, 1, 2]);
}

#[test]
fn what_is_aside_weighs_at_most_as_much_as_a_window() {
    let (mut world, mut got) = with_a_busy_consumer(0, Variant::Plain, 900);
    world.server.upkeep.views = 4 * VIEWS;
    consume(&mut world, &mut got, 1);
    // 1 KB has 64 ranges, each before three messages of the other groups.
    assert!((3 * 63..3 * 70).contains(&(got[1].len() + got[2].len())), "{got:?}");
    consume(&mut world, &mut got, 0);
    assert_eq!(got.concat().len(), 900);
    assert!(got[0].is_sorted());
}
