//! Services of several kinds, read by a task that starts again from its stored offset after each page.

use connect_model::settings::FromSetting;

use super::*;

/// The ids that arrive in ten requests, and the warnings. `serve` gives pairs of id and time for an offset; the cursor is always `c`.
fn copied(
    paging: &Paging,
    mut stored: Map,
    mut serve: impl FnMut(&str) -> Vec<(i64, i64)>,
) -> (Vec<i64>, usize) {
    let notices = Notices::default();
    let mut ids = Vec::new();
    for _ in 0..10 {
        let mut position = Position::of_stored(&stored).unwrap();
        let item = |(id, time): (i64, i64)| Value::Array(vec![id.into(), time.into()]);
        let items = Vec::from_iter(serve(&position.offset).into_iter().map(item));
        let new = position.advance(paging, Some("c".into()), &items, &notices).unwrap();
        ids.extend(new.iter().filter_map(|item| pointer("/0").find(item)?.as_i64()));
        stored = position.stored();
    }
    (ids, notices.lines().len())
}

fn pointer(text: &str) -> Pointer {
    Pointer::from_setting(text).unwrap()
}

fn by_cursor(sent: i64, pages: &[&[i64]]) -> (Vec<i64>, usize) {
    let mut pages = pages.iter().map(|page| page.iter().map(|id| (*id, 0)).collect());
    let stored = Map::from_iter([("offset", Value::from("c")), ("sent", sent.into())]);
    copied(&Paging::Cursor(None), stored, |_| pages.next().unwrap_or_default())
}

fn by_time(times: &[i64], is_wanted: fn(&i64, &i64) -> bool) -> (Vec<i64>, usize) {
    copied(&Paging::LastItem(pointer("/1")), Position::at("0".into()).stored(), |offset| {
        let items = (0..).zip(times.iter().copied());
        items.filter(|(_, time)| is_wanted(time, &offset.parse().unwrap())).take(3).collect()
    })
}

#[test]
fn all_pages_of_a_cursor_that_stays_the_same_arrive() {
    assert_eq!(by_cursor(0, &[&[1, 2], &[3, 4], &[5], &[], &[6, 7]]), (Vec::from_iter(1..=7), 1));
}

#[test]
fn a_last_page_is_repeated_only_if_its_beginning_has_changed() {
    assert_eq!(by_cursor(0, &[&[1], &[1], &[], &[1, 2]]), (vec![1, 2], 0));
    assert_eq!(by_cursor(0, &[&[1, 2], &[2, 3]]).0, [1, 2, 2, 3]);
}

#[test]
fn an_offset_without_a_fingerprint_goes_on() {
    assert_eq!(by_cursor(2, &[&[1, 2, 3]]), (vec![3], 0));
}

#[test]
fn equal_times_on_both_sides_of_the_end_of_a_page_arrive() {
    let times = [1, 2, 3, 3, 4, 4, 5];
    assert_eq!(by_time(&times, i64::gt), (Vec::from_iter(0..7), 0));
    // Only the second page shows that the service includes the offset.
    assert_eq!(by_time(&times, i64::ge).0, [0, 1, 2, 1, 2, 3, 4, 5, 6]);
}

#[test]
fn more_equal_times_than_a_page_holds_give_a_warning() {
    assert_eq!(by_time(&[1, 1, 1, 1], i64::gt).1, 1);
    assert_eq!(by_time(&[1, 1, 1, 1], i64::ge).1, 1);
}

#[test]
fn a_number_becomes_an_offset_with_its_digits() {
    for digits in hard_values::integers().into_iter().chain(["1700000000.123456".into()]) {
        let number = JsonFormat::default().read(None, digits.as_bytes()).unwrap();
        assert_eq!(pointer("").text(&number), Some(digits));
    }
}
