//! A producer without a destination of its own, at a queue that takes three messages.

use super::*;

const ANONYMOUS: u32 = 4;

fn world() -> World {
    let mut world = World::new(0);
    world.server.limits.queue_messages = 3;
    world.clients.push(Client::new(&mut world.server, ""));
    world.clients[0].input.frame(0, codes::ATTACH, &|it| {
        _ = it.text("any").uint(ANONYMOUS).flag(false).nulls(3).composite(codes::TARGET, &|_| {})
    });
    world.turn(0, 0);
    world
}

fn send(world: &mut World, queue: &str, numbers: std::ops::Range<u32>) {
    for number in numbers {
        let delivery = world.clients[0].transfer(ANONYMOUS, &|it| {
            it.composite(codes::PROPERTIES, &|it| _ = it.nulls(2).text(queue));
            it.descriptor(codes::VALUE).text(&number.to_string());
        });
        world.clients[0].sending.insert(delivery, number);
    }
    world.turn(0, 0);
}

#[test]
fn a_full_queue_takes_as_many_messages_as_it_has_room_for_and_holds_up_no_other_queue() {
    let mut world = world();
    send(&mut world, "in", 0..9);
    send(&mut world, "out", 9..10);
    assert_eq!(["in", "out"].map(|it| world.brokers.numbers(it)), [vec![0, 1, 2], vec![9]]);
    world.server.purge("queue.in").unwrap();
    world.server.tick();
    world.turn(0, 0);
    assert_eq!(world.brokers.numbers("in"), [0, 1, 2, 3, 4, 5]);
    assert_eq!(Vec::from_iter(world.accepted), [0, 1, 2, 3, 4, 5, 9]);
}

#[test]
fn the_log_tells_of_waiting_messages_whose_producer_and_topic_are_gone() {
    let mut world = world();
    send(&mut world, "out", 0..4);
    world.server.miss_topic("out");
    world.clients[0].input.frame(0, codes::DETACH, &|it| _ = it.uint(ANONYMOUS).flag(true));
    world.server.receive(world.clients[0].id, &world.clients[0].input.take(0));
    let notices = world.server.take_notices();
    assert!(notices.last().unwrap().contains("was deleted while the message waited"), "{notices:?}");
}
