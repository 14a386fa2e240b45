//! Marks and offsets.

use super::*;

/// The places of those messages that are reported.
fn play(position: &mut Position, messages: &[(i64, &'static str)]) -> Vec<usize> {
    let mut mark = Mark::default();
    let is_new = |at: &usize| {
        mark = match messages[*at] {
            (lsn, "BEGIN") => Mark::begin(Lsn(lsn)),
            (lsn, "MESSAGE") => mark.followed_by_custom(Lsn(lsn)),
            (lsn, _) => mark.followed_by(Lsn(lsn)),
        };
        position.advance(7, mark, messages[*at].1)
    };
    (0..messages.len()).filter(is_new).collect()
}

#[test]
fn a_transaction_continues_after_any_of_its_messages() {
    for (begin, place) in [(5, 1), (5, 2), (5, 3), (9, 1)] {
        let mut messages = vec![(begin, "BEGIN"), (5, "INSERT"), (5, "INSERT"), (9, "DELETE")];
        messages.insert(place, (5, "MESSAGE"));
        for cut in 0..=messages.len() {
            let mut position = Position { commit: Lsn(8), ..Position::default() };
            let first = play(&mut position, &messages[..cut]);
            let second = play(&mut Position::read(&position.offset()).unwrap(), &messages);
            assert_eq!([first, second].concat(), [0, 1, 2, 3, 4], "{messages:?} at {cut}");
        }
    }
}

#[test]
fn an_offset_with_only_debeziums_members_continues() {
    let messages = [(5, "BEGIN"), (5, "MESSAGE"), (5, "INSERT"), (5, "INSERT")];
    for (kind, count, next) in [("BEGIN", 0, 1), ("MESSAGE", 0, 2), ("MESSAGE", 1, 2), ("INSERT", 1, 3)] {
        let mut offset = Map::from_iter([
            ("lsn", 5),
            ("lsn_proc", 5),
            ("lsn_commit", 2),
            ("txId", 7),
            ("lsn_events_processed", count),
        ]);
        *offset.entry("messageType") = kind.into();
        assert_eq!(play(&mut Position::read(&offset).unwrap(), &messages), Vec::from_iter(next..4));
    }
}

#[test]
fn each_row_of_a_copy_is_reported_although_they_share_an_lsn() {
    let mut position = Position::default();
    let mut mark = Mark::begin(Lsn(5));
    for (lsn, number) in [(5, 1), (5, 2), (5, 3), (9, 1), (9, 2)] {
        mark = mark.followed_by(Lsn(lsn));
        assert_eq!(mark.number, number);
        assert!(position.advance(7, mark, "INSERT"), "{mark:?}");
    }
}

#[test]
fn an_offset_keeps_a_timeline_a_snapshot_and_unknown_members() {
    let progress =
        Progress { done: [3, 40].into(), order: "7 id".into(), row: vec!["a,b".into(), String::new()] };
    let position = Position {
        timeline: Some(Timeline { system: u64::MAX.to_string().into(), number: 2, begin: Lsn(9) }),
        snapshot: Some(progress),
        unknown: Map::from_iter([("x", 1)]),
        ..Position::default()
    };
    assert_eq!(Position::read(&position.offset()), Ok(position));
}

#[test]
fn the_transaction_of_debeziums_snapshot_is_not_partial() {
    let position = Position::read(&Map::from_iter([("lsn", 9), ("txId", 7)])).unwrap();
    assert_eq!((position.start(), position.partial), (Lsn(9), None));
    assert!(Position::read(&Map::from_iter([("lsn", "0/9")])).is_err());
}
