//! Foreign-key joins. In the plays, the foreign key is what follows the first letter of the left value.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU8, Ordering};

use super::*;

const SUBSCRIPTIONS: &str = "app-j-subscription-registration-topic";
const ANSWERS: &str = "app-j-subscription-response-topic";

pub fn select(_: &Word, row: &Word) -> Option<Word> {
    Some(row.as_ref().filter(|row| row.len() > 1).map(|row| row[1..].to_owned()))
}

fn inner() -> Topology {
    build(|app| {
        app.table("l", "left")
            .join_by_foreign_key(&app.table("r", "right"), "j", select, |a, b| pair(Some(a), Some(b)))
            .to("out")
    })
}

#[test]
fn updates_of_both_sides_change_the_result() {
    let left = build(|app| {
        app.table("l", "left")
            .left_join_by_foreign_key(&app.table("r", "right"), "j", select, |a, b| pair(Some(a), b))
            .to("out")
    });
    // The input, the output of the inner join, and that of the left join.
    let lines = [
        ("left k=Ax@1", "", "k=Ax+-@1"),
        ("right x=a@9", "k=Ax+a@9", "k=Ax+a@9"),
        ("left j=Bx@2", "j=Bx+a@9", "j=Bx+a@9"),
        ("left m=Cxx@2", "", "m=Cxx+-@2"),
        ("right x=b@3", "j=Bx+b@3 k=Ax+b@3", "j=Bx+b@3 k=Ax+b@3"),
        ("left k=Dx@4", "k=Dx+b@4", "k=Dx+b@4"),
        ("left k=Ey@5", "k=-@5", "k=Ey+-@5"),
        ("right x=-@6", "j=-@6", "j=Bx+-@6"),
        ("left k=F@7", "k=-@7", "k=F+-@7"),
        ("left j=-@8", "j=-@8", "j=-@8"),
        ("left n=-@8", "", ""),
        ("right x=c@9", "", ""),
        ("right y=d@9", "", ""),
    ];
    let runs = [
        (play(&inner(), &lines.map(|line| (line.0, line.1))), "x3 x3 xx3 x3 x0 y2 y1 x1"),
        (play(&left, &lines.map(|line| (line.0, line.2))), "x2 x2 xx2 x2 x0 y2 y0 -2 x0 -2"),
    ];
    for (mut driver, instructions) in runs {
        let sent = driver.read::<Word, Vec<u8>>(SUBSCRIPTIONS).unwrap();
        assert_eq!(
            sent.iter()
                .map(|(key, value)| format!("{}{}", show(Some(key)), value[1]))
                .collect::<Vec<_>>()
                .join(" "),
            instructions
        );
    }
}

/// The hashes are from `Murmur3.hash128` of Kafka Streams 4.4.0.
#[test]
fn messages_have_the_formats_and_hashes_of_java() {
    for (row, hash) in [
        ("Ax", 0xf0fb47f432621e99_a939a1ddb4a91021),
        ("Abcdefghijklmnop", 0x88afcb980f23344f_23e7a21c11b16a13),
        ("Abcdefghijklmnopqrstuvwxyzäöüßabcdefghijk", 0x2b8a849379881f2b_0226625626a91707),
    ] {
        let (mut driver, hash, foreign) = (TestDriver::new(&inner()), u128::to_be_bytes(hash), &row[1..]);
        for input in [&format!("right {foreign}=a@1"), &format!("left k={row}@1"), "left k=-@1"] {
            send(&mut driver, input);
        }
        let mut log = |topic| -> (Vec<Vec<u8>>, Vec<Option<Vec<u8>>>) {
            driver.read::<Vec<u8>, Option<Vec<u8>>>(topic).unwrap().into_iter().unzip()
        };
        let subscription = Some([&[1, 3], &hash[..], b"k\0\0\0\0"].concat());
        assert_eq!(log(SUBSCRIPTIONS).1, [subscription.clone(), Some(b"\x81\x01k\0\0\0\0".into())]);
        assert_eq!(log(ANSWERS).1, [Some([&[0], &hash[..], b"a"].concat()), Some(vec![0x80])]);
        let entry = [&[0, 0, 0, foreign.len() as u8], foreign.as_bytes(), b"k"].concat();
        assert_eq!(log("app-j-subscription-store-changelog"), (vec![entry; 2], vec![subscription, None]));
    }
}

#[test]
fn a_subscription_of_version_0_is_answered_and_an_outdated_answer_is_dropped() {
    let mut driver = play(&inner(), &[("left k=Ax@1", ""), ("right y=a@0", "")]);
    driver.send(SUBSCRIPTIONS, "y".to_owned(), b"\0\x02hhhhhhhhhhhhhhhhk".to_vec()).unwrap();
    assert_eq!(read(&mut driver, ANSWERS), ["k=00hhhhhhhhhhhhhhhha@0"]);
    assert_eq!((read(&mut driver, "out").len(), driver.dropped(DropReason::Outdated)), (0, 1));
}

#[test]
fn a_result_whose_tombstone_was_lost_in_a_race_is_repaired() {
    for race in [
        ["left k=By@2", "left k=Cy@3"],
        ["left k=B@2", "left k=C@3"],
        ["left k=-@2", "left k=Cy@3"],
        ["right x=-@2", "left k=Cx@3"],
    ] {
        for (options, rows) in
            [(ForeignKeyJoin::new("j"), 0), (ForeignKeyJoin::new("j").without_repairs(), 1)]
        {
            let topology = build(|app| {
                app.table("l", "left")
                    .join_by_foreign_key(&app.table("r", "right"), options, select, |a, b| {
                        pair(Some(a), Some(b))
                    })
                    .materialize("joined");
            });
            let mut driver =
                TestDriver::with(&topology, TestOptions::new().manual_commits().cache_bytes_max(0));
            for inputs in [["right x=a@1", "left k=Ax@1"], race] {
                inputs.iter().for_each(|input| send(&mut driver, input));
                driver.commit().unwrap();
            }
            assert_eq!(
                driver.store::<Word, String>("joined").unwrap().all().unwrap().len(),
                rows,
                "{race:?}"
            );
        }
    }
}

#[test]
fn a_right_row_that_comes_and_goes_within_a_cache_is_taken_back() {
    let mut driver = TestDriver::with(&inner(), TestOptions::new().manual_commits());
    send(&mut driver, "left k=Ax@1");
    driver.commit().unwrap();
    // The subscription arrives again, between the two updates.
    let subscription = driver.read::<Word, Vec<u8>>(SUBSCRIPTIONS).unwrap();
    send(&mut driver, "right x=a@2");
    driver.send_all(SUBSCRIPTIONS, subscription).unwrap();
    send(&mut driver, "right x=-@3");
    driver.commit().unwrap();
    assert_eq!(read(&mut driver, "out"), ["k=Ax+a@2", "k=-@2"]);
}

#[test]
fn damaged_messages_are_decoding_errors() {
    for topic in [SUBSCRIPTIONS, ANSWERS] {
        for bytes in [&b""[..], b"\0\0short", b"\x81\x02k", b"\x81\x04k\0\0\0\0", b"\x82\x02k\0\0\0\0"] {
            let error = TestDriver::new(&inner()).send(topic, "k".to_owned(), bytes.to_vec()).unwrap_err();
            assert_eq!(error.stage, Stage::Decoding, "{topic} {bytes:?}");
        }
    }
}

#[test]
fn a_codec_whose_bytes_vary_loses_no_result() {
    struct Salted(AtomicU8);
    impl Codec<i32> for Salted {
        fn encode(&self, value: &i32, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
            out.push(self.0.fetch_add(1, Ordering::Relaxed));
            BigEndian.encode(value, out, place)
        }

        fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<i32, CodecError> {
            BigEndian.decode(&bytes[1..], place)
        }
    }
    let mut driver = TestDriver::new(&build(|app| {
        let parents = app.table::<i32, i32>(Store::with_codec("parents", Salted(0.into())), "in");
        parents
            .join_by_foreign_key(&parents, "j", |_, parent| Some(*parent), |_, grandparent| *grandparent)
            .to("out");
    }));
    driver.send_all("in", [(1, 2), (2, 3)]).unwrap();
    assert_eq!(driver.read::<i32, i32>("out").unwrap(), [(1, 3)]);
}

#[test]
fn with_partitions_caches_and_crashes_the_result_is_the_join_of_the_last_rows() {
    let place = |key: &i64, count: i32| *key as i32 % count;
    let topology = build(|app| {
        let (left, right) = (app.table::<i64, i64>("l", "0"), app.table::<i64, i64>("r", "1"));
        let options = ForeignKeyJoin::new("j").right_partitioned_by(place);
        left.left_join_by_foreign_key(&right, options, |_, row| Some(row % 8), |a, b| (*a, b.copied()))
            .materialize("joined");
    });
    for seed in 0..6 {
        let options = TestOptions::new()
            .partitions(3)
            .manual_commits()
            .cache_bytes_max([0, 400, 1 << 20][seed as usize % 3]);
        let (mut driver, mut dice, mut rows) =
            (TestDriver::with(&topology, options), Dice(seed), [BTreeMap::new(), BTreeMap::new()]);
        for time in 0..150 {
            let (side, key, row) = (dice.below(2), dice.below(8), (dice.below(4) > 0).then_some(time));
            let topic = Topic::new(side.to_string()).partition_by(move |key, _, count| [place(key, count)]);
            driver.send_at(topic, key, row, time).unwrap();
            rows[side as usize].insert(key, row);
            dice.disturb(&mut driver);
        }
        driver.commit().unwrap();
        let expected: Vec<_> = rows[0]
            .iter()
            .filter_map(|(key, row)| row.map(|row| (*key, (row, rows[1].get(&(row % 8)).copied().flatten()))))
            .collect();
        assert_eq!(
            driver.store::<i64, (i64, Option<i64>)>("joined").unwrap().all().unwrap(),
            expected,
            "seed {seed}"
        );
    }
}
