//! The bytes of a client, for the machine of `milena amqp`. What it sends to the brokers is read back.
//!
//! An input is frames, each behind one byte with its length. `cargo run --example amqp_seeds` writes some.

#![no_main]

use std::collections::{BTreeMap};

use amqp_model::{Limits, Message, Need, Server, Stored, TopicFacts};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| run(input));

fn run(input: &[u8]) {
    let limits = Limits {
        has_logins: false,
        message_bytes: 4096,
        held_bytes: 1 << 16,
        queue_messages: 50,
        deliveries: 2,
        destinations: 4,
    };
    let mut words = 0..;
    let new_word = Box::new(move || words.next().unwrap_or(0).to_string());
    let (mut state, mut ends) = (BTreeMap::new(), BTreeMap::new());
    let mut server = Server::load(limits.clone(), String::new(), new_word, &state).expect("an empty state");
    let (id, mut rest, mut bytes, mut now_ms) =
        (server.connect(String::new()), input, b"AMQP\0\x01\0\0".to_vec(), 0);
    while let Some((frame, after)) =
        rest.split_first().and_then(|(length, rest)| rest.split_at_checked((*length).into()))
    {
        (rest, now_ms) = (after, now_ms + 700);
        bytes.extend((frame.len() as u32 + 8).to_be_bytes().iter().chain(&[2, 0, 0, 0]).chain(frame));
        server.set_time(now_ms);
        let facts = |topic: &std::sync::Arc<str>, ends: &BTreeMap<_, i64>| {
            let partitions = vec![Some(0..ends.get(topic).copied().unwrap_or(0))];
            TopicFacts {
                topic: topic.clone(),
                id: [1; 16],
                is_created: true,
                is_retention_checked: true,
                partitions,
            }
        };
        while let (done, Some(Need::Opening(opening))) = server.receive(id, &bytes) {
            bytes.drain(..done);
            server.opened(id, &opening.name, Ok(facts(&opening.topic, &ends)));
        }
        bytes.clear();
        server
            .take_openings()
            .iter()
            .for_each(|opening| server.learn(&opening.name, facts(&opening.topic, &ends)));
        let mut append = |outgoing: &amqp_model::Outgoing| {
            let (record, end) =
                (outgoing.message.record(&outgoing.topic), ends.entry(outgoing.topic.clone()).or_insert(0));
            let again = Message::of_record(
                &record,
                Stored { topic: &outgoing.topic, partition: 0, offset: *end },
                true,
            );
            assert_eq!(again.record(&outgoing.topic).value, record.value);
            *end += 1;
            (0, *end - 1)
        };
        let sent = server
            .take_sendings()
            .into_iter()
            .map(|it| (append(&it.1), it))
            .map(|(written, it)| (it, Ok(written)))
            .collect();
        server.sent(sent);
        if let Some(commit) = server.next_commit() {
            server.committed(Ok(commit.sends.iter().map(&mut append).collect())).expect("it has succeeded");
            for (key, value) in commit.records {
                match value {
                    Some(value) => state.insert(key, value),
                    None => state.remove(&key),
                };
            }
        }
        server.tick();
        server.advance();
        server.take_output(id);
    }
    let _ = (server.report(), server.positions());
    server.disconnect(id);
    server.advance();
    assert_eq!(
        server.totals().consumers + server.totals().producers + server.totals().temporary_destinations,
        0
    );
    Server::load(limits, String::new(), Box::new(String::new), &state).expect("a successor reads the state");
}
