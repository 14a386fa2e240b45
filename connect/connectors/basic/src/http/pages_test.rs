//! Answers that are no pages, links, and settings that do not fit the service.

use super::*;

const DATA: &str = "http.response.data.json.pointer=/data";
const LINKS: &str = "http.offset.mode=CURSOR_PAGINATION";
const CURSOR: &str = "http.offset.mode=CURSOR_PAGINATION http.next.page.json.pointer=/next";
const CHAIN: &str = "http.offset.mode=CHAINING http.offset.json.pointer=/0";

fn pages(pairs: &str) -> Pages {
    let pairs = format!("topic=t url=http://localhost/items?at={OFFSET} {pairs}");
    let pairs = pairs.split(' ').filter_map(|pair| pair.split_once('='));
    let config = pairs.map(|(key, value)| (key.into(), value.into())).collect();
    Pages::read(&Settings::read(crate::http::source::CLASS.plugin.keys, &config).unwrap()).unwrap()
}

fn answer(body: &str) -> Response<Bytes> {
    Response::new(body.to_owned().into())
}

fn warns(pages: &Pages, text: &str) -> bool {
    pages.notices.lines().concat().contains(text)
}

#[test]
fn a_message_in_place_of_a_page_skips_no_item() {
    let mut pages = pages("");
    assert!(!pages.take(&answer("<html>")).unwrap_err().is_temporary());
    pages.take(&answer("[1,2]")).unwrap();
    pages.position = Position::of_stored(&pages.position.stored()).unwrap();
    for body in ["<html>", "[3,", r#"{"error":"busy"}"#] {
        assert!(pages.take(&answer(body)).unwrap_err().is_temporary(), "{body}");
    }
    assert_eq!(pages.path().unwrap(), "/items?at=2");
}

#[test]
fn an_empty_object_and_an_unchanged_page_have_no_items() {
    for answer in [answer("{}"), Response::builder().status(304).body(Bytes::new()).unwrap()] {
        assert!(!pages(DATA).take(&answer).unwrap().has_moved);
    }
}

#[test]
fn a_link_is_followed_only_within_the_service() {
    for (next, path) in [
        (r#""https://LOCALHOST:8/more?p=2""#, Some("/more?p=2")),
        (r#""/items?p=2""#, Some("/items?p=2")),
        (r#""?p=2""#, Some("/items?p=2")),
        (r#""more?p=2""#, Some("/more?p=2")),
        (r#""/more/2""#, Some("/more/2")),
        (r#""opaque""#, None),
        ("false", Some("/items")),
        (r#""http://other/""#, None),
        (r#""//other/items?p=2""#, None),
        (r#""http://localhost@other/""#, None),
    ] {
        let mut pages = pages(&format!("url=http://localhost/items {CURSOR}"));
        pages.take(&answer(&format!(r#"{{"next":{next}}}"#))).unwrap();
        assert_eq!(pages.path().ok().as_deref(), path);
    }
}

#[test]
fn a_stored_link_has_no_secret_of_the_url_and_gets_the_next_one() {
    let with = |path| pages(&format!("url=http://localhost/{path} {CURSOR}"));
    let mut first = with("hidden?size=5&api_key=a+b/c==&page_token=0");
    let next = r#"{"next":"http://localhost/hidden?api_key=a%2Bb%2Fc%3D%3D&size=5&page_token=7"}"#;
    first.take(&answer(next)).unwrap();
    assert_eq!(first.position.offset, "?api_key=~configured&size=5&page_token=7");
    for (path, sent) in [("next?size=9&api_key=new", "/next?api_key=new&"), ("open", "/open?")] {
        let later = Pages { position: first.position.clone(), ..with(path) };
        assert_eq!(later.path().unwrap(), format!("{sent}size=5&page_token=7"));
    }
}

#[test]
fn a_token_under_any_name_is_no_part_of_a_stored_link() {
    let query = "k=eyJhbGciOiJIUzI1NiJ9.e30&since=2020-01-01T00:00:00Z";
    let mut pages = pages(&format!("url=http://localhost/items?{query} {CURSOR}"));
    pages.take(&answer(&format!(r#"{{"next":"/items?{query}&page=2"}}"#))).unwrap();
    let offset = &pages.position.offset;
    assert!(offset.starts_with("?k=~configured-") && offset.ends_with("&since=2020-01-01T00:00:00Z&page=2"));
    assert_eq!(pages.path().unwrap(), format!("/items?{query}&page=2"));
}

#[test]
fn a_changed_filter_that_looks_like_a_secret_skips_no_page() {
    let with = |query| pages(&format!("url=http://localhost/items?{query} {CURSOR}"));
    for (old, new) in [
        ("from=20200101T000000Z", "from=20210101T000000Z"),
        ("author=ann", "author=bob"),
        ("zip_code=1", "a=b"),
    ] {
        let mut first = with(old);
        first.take(&answer(&format!(r#"{{"next":"/items?{old}&page=7"}}"#))).unwrap();
        let mut later = Pages { position: first.position.clone(), ..with(new) };
        assert_eq!(later.path().unwrap(), format!("/items?{new}"));
        assert!(warns(&later, doubts::OUTDATED_LINK));
        later.take(&answer(&format!(r#"{{"next":"/items?{new}&page=2"}}"#))).unwrap();
        assert_eq!(later.path().unwrap(), format!("/items?{new}&page=2"));
    }
}

#[test]
fn a_cursor_that_looks_like_a_link_stays_a_parameter() {
    for (next, sent) in [("http://localhost/7", "http%3A%2F%2Flocalhost%2F7"), ("/items?7", "%2Fitems%3F7")] {
        let mut pages = pages(CURSOR);
        for is_stuck in [false, true] {
            pages.take(&answer(&format!(r#"{{"next":"{next}"}}"#))).unwrap();
            assert_eq!(pages.path().unwrap(), format!("/items?at={sent}"));
            assert_eq!(warns(&pages, doubts::LINK_AS_CURSOR), is_stuck);
        }
    }
}

#[test]
fn a_link_in_the_header_replaces_no_offset() {
    for (pairs, body) in [("", "[7]"), (CHAIN, "[[1]]"), (CURSOR, r#"{"next":1}"#)] {
        let mut linked = answer(body);
        linked.headers_mut().insert("link", "</items?p=2>; rel=next".parse().unwrap());
        let mut pages = pages(pairs);
        pages.take(&linked).unwrap();
        assert_eq!(pages.path().unwrap(), "/items?at=1");
    }
}

#[test]
fn a_single_item_can_follow_an_array() {
    for pairs in ["", CHAIN] {
        let mut pages = pages(pairs);
        pages.take(&answer(r#"[{"0":1}]"#)).unwrap();
        assert_eq!(pages.take(&answer(r#"{"0":2}"#)).unwrap().new.len(), 1);
        assert!(pages.take(&answer(r#"{"message":"busy"}"#)).unwrap_err().is_temporary());
    }
}

#[test]
fn a_link_in_the_header_is_followed_or_named() {
    let mut first = answer("[1]");
    let links = r#"</?p=0>; rel=prev; title=next, <http://localhost/?p=2,3>; rel="next last""#;
    first.headers_mut().insert("link", links.parse().unwrap());
    let mut following = pages(&format!("url=http://localhost {LINKS}"));
    assert!(following.take(&first).unwrap().has_more);
    assert_eq!(following.path().unwrap(), "/?p=2,3");
    let mut staying = pages("url=http://localhost");
    staying.take(&first).unwrap();
    assert!(warns(&staying, doubts::UNUSED_LINK));
}

#[test]
fn pages_that_recur_are_copied_with_a_pause_and_a_warning() {
    for (round, is_circle) in [(1, true), (5, true), (20, false)] {
        let mut pages = pages("");
        let taken =
            Vec::from_iter((0..20).map(|at| pages.take(&answer(&format!("[{}]", at % round))).unwrap()));
        assert!(taken.iter().all(|page| page.new.len() == 1));
        assert_eq!(taken.iter().any(|page| !page.has_more), is_circle);
        assert_eq!(warns(&pages, doubts::CIRCLE), is_circle);
    }
}

#[test]
fn settings_that_would_skip_items_give_a_warning() {
    let from = |offset| format!("{CHAIN} http.initial.offset={offset}");
    let times = r#"[["2024-03-01T00:00:00Z"],["2024-02-01T00:00:00Z"]]"#;
    for (pairs, body, warning) in [
        ("url=http://localhost/?page=${offset}", "[1,2]", Some(doubts::PAGE_NUMBER)),
        (CURSOR, r#"{"next_page":2}"#, Some(doubts::NO_CURSOR)),
        (CURSOR, r#"{"next":null}"#, None),
        (&from("0"), "[[10],[9]]", Some(doubts::NEWEST_FIRST)),
        (&from("2024-01-01T00:00:00Z"), times, Some(doubts::NEWEST_FIRST)),
        (&from("0"), "[[9],[10]]", None),
        ("", r#"{"error":"busy","id":1}"#, Some(doubts::MESSAGE)),
        ("", r#"{"data":[{"id":1}],"took":3}"#, Some(doubts::ENVELOPE)),
        ("", r#"{"error":null,"tags":["a"]}"#, None),
        (DATA, r#"{"data":[{"id":1}]}"#, None),
        (&from("2"), "[[1],[2],[3]]", Some(doubts::IGNORED_OFFSET)),
        (&from("2"), "[[2],[2],[3]]", None),
        (&from("11"), "[[10],[9]]", None),
    ] {
        let mut pages = pages(pairs);
        pages.take(&answer(body)).unwrap();
        let lines = pages.notices.lines();
        assert_eq!(lines.first().map(|line| line.split_once(": ").unwrap().1), warning, "{pairs} {body}");
    }
}
