//! The reader without options. The tests of `schemas` and `cel-filter` compare it with `serde_json`.

mod escaping;
mod unusual;

use json_reader::{Dialect, Expected, HalfSurrogates, Scalar, SyntaxError, plain_length};

type Reader<'a> = json_reader::Reader<'a, Standard>;

struct Standard;

impl Dialect for Standard {
    const DEPTH_MAX: usize = usize::MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Replaced;

    type Error = Box<SyntaxError>;

    fn error(text: &str, position: usize, expected: Expected) -> Self::Error {
        SyntaxError::expected(text, position, expected)
    }
}

fn visit(reader: &mut Reader<'_>) -> Result<(), Box<SyntaxError>> {
    match reader.peek() {
        b'{' => reader.object(|reader, _, _| visit(reader)),
        b'[' => reader.array(visit),
        _ => reader.scalar().map(drop),
    }
}

#[test]
fn unusual_json_is_read_as_the_table_says() {
    unusual::check("standard", |document, member| {
        let mut found = None;
        let read = Reader::whole(document, |reader| {
            reader.object(|reader, name, _| match &*name {
                "a" => reader.scalar().map(|value| found = Some(value)),
                _ => reader.skip(),
            })
        });
        read.ok().map(|()| found == Reader::new(member).scalar().ok())
    });
}

#[test]
fn skipping_and_visiting_agree_on_every_damage() {
    let valid = r#"{"a":[0,-1.5e+1,true,null,{},[]], "b\n":"\u00f6\ud83d\ude42","c":{"d":false}}"#;
    for at in 0..valid.len() {
        for new in "[]{}\",:\\u0.-ö \n\0".split("") {
            for rest in [&valid[at..], &valid[at + 1..], ""] {
                let text = [&valid[..at], new, rest].concat();
                assert_eq!(Reader::whole(&text, Reader::skip), Reader::whole(&text, visit), "{text}");
            }
        }
    }
}

#[test]
fn a_wrong_bracket_is_found_at_every_depth() {
    let wrapped =
        |inner, level| if level % 3 == 0 { format!("[{inner},[]]") } else { format!("{{\"a\":{inner}}}") };
    let text = (0..200).fold("0".to_owned(), wrapped);
    assert_eq!(Reader::whole(&text, Reader::value), Ok(&text[..]));
    for (at, bracket) in text.match_indices([']', '}']) {
        let wrong = [&text[..at], if bracket == "]" { "}" } else { "]" }, &text[at + 1..]].concat();
        assert_eq!(Reader::new(&wrong).skip().unwrap_err().column, at + 1);
    }
}

#[test]
fn every_short_escape_is_decoded() {
    let text = Reader::new(r#""\"\\\/\b\f\n\r\t""#).scalar();
    assert_eq!(text, Ok(Scalar::Text("\"\\/\x08\x0c\n\r\t".into())));
}

#[test]
fn a_plain_run_ends_at_any_place_in_a_word() {
    for at in 0..19 {
        for byte in 0..=255 {
            let mut bytes = [b'x'; 19];
            bytes[at] = byte;
            assert_eq!(plain_length(&bytes), if matches!(byte, ..0x20 | b'"' | b'\\') { at } else { 19 });
        }
    }
}
