//! What the server must not acknowledge: a transaction that is missing a message, and a queue whose topic deletes waiting messages.

use super::*;

/// Sends the client's frames, and returns the outcomes in the server's response. Topics fail the check of their retention unless they
/// are `kept`.
fn outcomes(world: &mut World, kept: bool) -> Vec<u64> {
    let (id, mut input) = (world.clients[0].id, world.clients[0].input.take(0));
    while let (done, Some(Need::Opening(opening))) = world.server.receive(id, &input) {
        input.drain(..done);
        let facts = TopicFacts {
            is_retention_checked: opening.checks_retention,
            ..world.brokers.facts(&opening.topic)
        };
        let is_rejected = opening.checks_retention && !kept;
        let facts = if is_rejected { Err(Condition::NotAllowed.because("retention")) } else { Ok(facts) };
        world.server.opened(id, &opening.name, facts);
    }
    world.server.advance();
    while let Some(commit) = world.server.next_commit() {
        world.server.committed(Ok(world.brokers.commit(commit))).unwrap();
    }
    let (output, mut found) = (world.server.take_output(id).0, Vec::new());
    let mut rest = &output[..];
    while let Some(Frame { size, performative: Some(fields), .. }) = Frame::read(rest, usize::MAX).unwrap() {
        rest = &rest[size..];
        match fields.descriptor {
            codes::DISPOSITION => found.push(fields.inner(4).unwrap().unwrap().descriptor),
            codes::DETACH => found.push(codes::DETACH),
            _ => {}
        }
    }
    found
}

fn connected() -> World {
    let mut world = World::new(0);
    world.clients.push(Client::new(&mut world.server, ""));
    world.turn(0, 0);
    world
}

/// Commits a transaction with one good message and what `more` sends. Returns the outcome of the commit, and the stored messages.
fn commit_with(more: &dyn Fn(&mut World, &[u8])) -> (u64, Vec<u32>) {
    let mut world = connected();
    world.clients[0]
        .transfer(COORDINATOR, &|it| _ = it.descriptor(codes::VALUE).composite(codes::DECLARE, &|_| {}));
    world.turn(0, 0);
    let id = world.clients[0].transaction.clone().unwrap();
    world.clients[0].send(RELAY, 1, 0);
    outcomes(&mut world, true);
    more(&mut world, &id);
    world.clients[0].transfer(COORDINATOR, &|it| {
        _ = it.descriptor(codes::VALUE).composite(codes::DISCHARGE, &|it| _ = it.binary(&id).flag(false))
    });
    (*outcomes(&mut world, true).last().unwrap(), world.brokers.numbers("out"))
}

/// A frame of the message `2`. Only a first frame names its transaction.
fn frame(world: &mut World, first_of: Option<&[u8]>, has_more: bool) {
    let mut payload = Vec::new();
    Writer::new(&mut payload).descriptor(codes::VALUE).text("2");
    let fields = |it: &mut Writer<'_>| {
        it.uint(RELAY).uint(99).nulls(3).flag(has_more).nulls(1);
        first_of.iter().for_each(|id| _ = it.composite(codes::TRANSACTIONAL_STATE, &|it| _ = it.binary(id)));
    };
    let part = if first_of.is_some() { &payload[..2] } else { &payload[2..] };
    world.clients[0].input.frame_with(0, codes::TRANSFER, &fields, &[part]);
}

#[test]
fn a_transaction_commits_only_with_all_its_messages() {
    let in_two_frames = |world: &mut World, id: &[u8]| {
        frame(world, Some(id), true);
        frame(world, None, false);
    };
    assert_eq!(commit_with(&in_two_frames), (codes::ACCEPTED, vec![1, 2]));
    let rolled_back = (codes::REJECTED, Vec::new());
    assert_eq!(commit_with(&|world, id| frame(world, Some(id), true)), rolled_back, "a frame is missing");
    let too_large = |world: &mut World, _: &[u8]| {
        world.server.limits.message_bytes = 100;
        world.clients[0].transfer(RELAY, &|it| _ = it.descriptor(codes::DATA).binary(&[0; 200]));
    };
    assert_eq!(commit_with(&too_large), rolled_back, "a message is too large");
    let after_the_end = |world: &mut World, _: &[u8]| {
        let error = Condition::UnauthorizedAccess.because("revoked");
        world.server.revoke(world.clients[0].id, "out", crate::Right::Write, &error);
        world.clients[0].send(RELAY, 2, 0);
    };
    assert_eq!(commit_with(&after_the_end), rolled_back, "the server has closed the producer");
}

#[test]
fn a_topic_that_deletes_waiting_messages_is_no_queue_until_it_is_corrected() {
    let mut world = connected();
    for (handle, address, kept, expected) in [
        (10, "queue://theirs", false, vec![codes::DETACH]),
        (11, "topic://theirs", false, vec![]),
        (12, "queue://theirs", true, vec![]),
    ] {
        world.clients[0].input.frame(0, codes::ATTACH, &|it| {
            _ = it
                .text("p")
                .uint(handle)
                .flag(false)
                .nulls(3)
                .composite(codes::TARGET, &|it| _ = it.text(address))
        });
        assert_eq!(outcomes(&mut world, kept), expected, "{handle}");
    }
}
