//! From settings and events to the lines that a reader sees.

use crate::{Destination, Entry, Event, Journal, Kind, Kinds, Seen, Settings, Stamp};

fn journal() -> Journal {
    Journal::new(&Settings::read(&|_| None).unwrap(), Some(1), 7, 0)
}

fn drain(journal: &mut Journal) -> Vec<Entry> {
    let mut entries = Vec::new();
    while let Some(batch) = journal.batch(Destination::Topic, 0).filter(|batch| !batch.is_empty()) {
        journal.written(Destination::Topic, batch.len());
        entries.extend(batch.iter().map(|line| Entry::parse(line.as_bytes()).unwrap()));
    }
    entries
}

#[test]
fn refusals_are_summed_and_changes_are_not() {
    let mut journal = journal();
    for now_ms in 0..4 {
        journal.record(Event::new(Kind::Admin, false), now_ms);
        journal.record(Event::new(Kind::Admin, true), now_ms);
    }
    assert_eq!(drain(&mut journal).len(), 1 + 1 + 4);
    journal.end_interval();
    let [sum] = &drain(&mut journal)[..] else { panic!("one sum") };
    assert_eq!((sum.stamp.count, sum.stamp.time_ms, sum.event.is_allowed()), (3, 3, false));
    assert!(!journal.has_interval());
}

#[test]
fn a_flood_is_counted_and_leaves_room_for_changes() {
    let mut journal = journal();
    for number in 0..1000 {
        journal.record(Event { detail: format!("{number:<5000}"), ..Event::new(Kind::Login, false) }, 0);
        if number == 500 {
            journal.end_interval();
        }
    }
    journal.record(Event::new(Kind::Admin, true), 0);
    let [_, logins @ .., change, missing] = &drain(&mut journal)[..] else { panic!("too few lines") };
    assert!(logins.len() <= 256);
    assert_eq!((change.event.kind, missing.event.request.as_str()), (Kind::Admin, "missing"));
    assert_eq!(logins.len() as u64 + missing.stamp.count, 1000);
    assert_eq!(journal.counters(Destination::Topic).unwrap().missing, missing.stamp.count);
}

#[test]
fn a_name_cannot_forge_a_line() {
    let principal = "a\"}\n{\\\u{2028}\u{202e}\u{85}\u{1b}".to_owned();
    let entry = Entry { stamp: Stamp::default(), event: Event { principal, ..Event::default() } };
    let line = entry.to_json();
    assert!(line.starts_with(r#"{"time":"1970-01-01T00:00:00.000Z","#));
    assert!(line.bytes().all(|byte| byte.is_ascii_graphic()), "{line}");
    assert_eq!(Entry::parse(line.as_bytes()), Some(entry));
    let long = Event { principal: "€".repeat(999), ..Event::default() };
    assert_eq!(long.bounded().principal, "€".repeat(170) + "…");
}

#[test]
fn a_reader_sees_retries_and_gaps() {
    let mut seen = Seen::default();
    let answers =
        [3, 4, 3, 4, 7, 1, 2, 3, 5].map(|sequence| seen.admit(&Stamp { sequence, ..Stamp::default() }));
    assert_eq!(answers, [Some(0), Some(0), None, None, Some(2), Some(0), Some(0), None, Some(0)]);
}

#[test]
fn settings_choose_kinds_and_name_their_mistakes() {
    let kinds = Kinds::parse("admin, refused").unwrap();
    assert!(kinds.wants(Kind::Admin, true) && kinds.wants(Kind::Http, false));
    assert!(!kinds.wants(Kind::Http, true));
    for key in Settings::KEYS.into_iter().filter(|key| *key != Settings::FILE) {
        assert_eq!(Settings::read(&|asked| (asked == key).then(|| "a b".to_owned())).unwrap_err().key, key);
    }
}

#[test]
fn the_file_takes_changes_after_the_topic_has_stopped() {
    let settings = Settings { file: Some("trail".into()), ..Settings::read(&|_| None).unwrap() };
    let (mut journal, change) = (Journal::new(&settings, Some(1), 7, 0), Event::new(Kind::Admin, true));
    assert_eq!(journal.late_change(&change), None);
    journal.stop(Destination::Topic, 0);
    assert!(journal.late_change(&change).is_some());
    journal.record(change, 0);
    journal.stop(Destination::Topic, 0);
    let counts = Destination::ALL.map(|to| journal.counters(to).map(|it| (it.waiting, it.missing)));
    assert_eq!(counts, [Some((1, 0)), Some((0, 1))]);
    assert_eq!(drain(&mut journal).len(), 2);
}

#[test]
fn a_bearer_token_is_named_by_its_subject() {
    for (claims, principal) in [(r#"{"sub":"ann"}"#, "User:ann"), (r#"{"sub":7}"#, ""), ("[]", ""), ("{", "")]
    {
        let mut event = Event::default();
        event.name_subject(claims.as_bytes());
        assert_eq!(event.principal, principal);
    }
}
