//! Requesters that fetch their replies by correlation id, from a queue with a backlog.

use super::*;
use crate::Extent;

/// A queue whose only consumer wants nothing.
fn queue() -> World {
    let mut world = World::new(0);
    world.server.limits.deliveries = u32::MAX;
    world.clients.push(Client::new(&mut world.server, "FALSE"));
    world.turn(0, 0);
    world
}

fn send(world: &mut World, number: u32, id: Option<usize>) {
    let delivery = world.clients[0].transfer(PRODUCER, &|it| {
        id.iter().for_each(|id| {
            _ = it.composite(codes::PROPERTIES, &|it| _ = it.nulls(5).text(&format!("c{id}")))
        });
        it.descriptor(codes::VALUE).text(&number.to_string());
    });
    world.clients[0].sending.insert(delivery, number);
    world.turn(0, 0);
}

/// What a new consumer receives, and how many offsets its view has read. Then it accepts that or not, and leaves.
fn request(world: &mut World, selector: &str, accepts: bool) -> (Vec<u32>, u64) {
    world.clients.push(Client::new(&mut world.server, selector));
    let received = Vec::from_iter((0..30).flat_map(|_| world.turn(1, 1000)));
    let mut views = world.server.subscriptions.values().flat_map(|it| &it.views);
    let view = views.find(|view| view.selector.as_ref().is_some_and(|it| it.text == selector));
    let read = view.unwrap().offsets_read;
    for delivery in (0..received.len() as u32).filter(|_| accepts) {
        world.clients[1].input.frame(0, codes::DISPOSITION, &|it| {
            _ = it.flag(true).uint(delivery).nulls(1).flag(true).composite(codes::ACCEPTED, &|_| {})
        });
    }
    world.turn(1, 0);
    world.server.disconnect(world.clients.remove(1).id);
    (received, read)
}

#[test]
fn only_the_first_requester_reads_the_backlog() {
    let mut world = queue();
    (0..1000).for_each(|number| send(&mut world, number, Some(number as usize)));
    assert_eq!(request(&mut world, "JMSCorrelationID = 'c500'", true), (vec![500], 1000));
    for number in [999, 0, 501, 1000, 1001] {
        if number >= 1000 {
            send(&mut world, number, Some(number as usize));
        }
        let selector = format!("JMSCorrelationID = 'c{number}'");
        assert_eq!(request(&mut world, &selector, true), (vec![number], 1));
    }
}

#[test]
fn an_old_reply_is_fetched_without_its_neighbours() {
    let mut world = queue();
    (0..100).for_each(|number| send(&mut world, number, Some(number.min(90) as usize)));
    request(&mut world, "JMSCorrelationID = 'none'", true);
    world.now_ms += 5000;
    world.server.set_time(world.now_ms);
    world.server.trim_cache();
    for (id, extent) in [(50, Extent::OneMessage), (90, Extent::Onward)] {
        world.clients.push(Client::new(&mut world.server, &format!("JMSCorrelationID = 'c{id}'")));
        world.exchange(world.clients.len() - 1);
        world.server.advance();
        assert_eq!(world.server.next_read().map(|it| (it.offset, it.extent)), Some((id, extent)));
    }
}

#[test]
fn the_index_changes_no_delivery() {
    let mut count = 0;
    for seed in 0..10 {
        let (mut dice, mut worlds) = (World::new(seed), [queue(), queue()]);
        for number in 0..120 {
            let [a, b, form, action] = [8, 8, 5, 8].map(|end| dice.below(end));
            let selector = match form {
                0 => format!("JMSCorrelationID = 'c{a}'"),
                1 => format!("JMSCorrelationID IN ('c{a}', 'c{b}')"),
                2 => format!("'c{a}' = JMSCorrelationID OR JMSCorrelationID = 'c{b}'"),
                3 => format!("JMSRedelivered = FALSE AND JMSCorrelationID = 'c{a}'"),
                _ => format!("JMSCorrelationID = 'c{a}' OR JMSCorrelationID IS NULL"),
            };
            // The negations hide the ids.
            let selectors = [format!("NOT (NOT ({selector}))"), selector];
            let [plain, indexed] = [0, 1].map(|at| {
                let world = &mut worlds[at];
                if action < 5 {
                    send(world, number, Some(a).filter(|id| *id > 0));
                    return Vec::new();
                }
                // The cache of records expires, and the index is tended.
                world.now_ms += 1000 * b as i64;
                world.server.set_time(world.now_ms);
                world.server.tick();
                if seed % 2 == 1 {
                    world.server.upkeep.index_room = 2;
                }
                request(world, &selectors[at], action < 7).0
            });
            assert_eq!(plain, indexed, "seed {seed}: {selectors:?}");
            count += plain.len();
        }
    }
    assert!(count > 300, "only {count} deliveries");
}
