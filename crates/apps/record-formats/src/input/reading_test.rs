//! Reads inputs in the formats of common programs.

use std::io::{self, Read};

use super::columns::Columns;
use super::line::LineFormat;
use super::objects::ObjectFormat;
use super::reading::{Form, read_in_thread};
use super::rows::RowFormat;
use super::sources::{Content, Encoded, Input, Named};

/// Returns a few bytes at a time, as a pipe may.
struct Dribble(&'static [u8], usize);

impl Read for Dribble {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let count = self.1.min(self.0.len()).min(buffer.len());
        buffer[..count].copy_from_slice(&self.0[..count]);
        self.0 = &self.0[count..];
        Ok(count)
    }
}

/// Each record as `place key=value`, and the error that ended the reading.
fn read(texts: &[&'static [u8]], step: usize, form: &Form) -> Vec<String> {
    read_after(0, texts, step, form)
}

/// As [`read`], without the first lines of each text.
fn read_after(skip: u64, texts: &[&'static [u8]], step: usize, form: &Form) -> Vec<String> {
    let named = |(number, text): (usize, &&'static [u8])| Named {
        name: (texts.len() > 1).then(|| format!("file{number}").into()),
        content: Content::NotBegun(Box::new(Dribble(text, step))),
    };
    let input = Input { sources: texts.iter().enumerate().map(named).collect(), size: None };
    let mut chunks = read_in_thread(input, form.clone(), Encoded::default(), skip, 200).expect("a thread");
    let mut found = Vec::new();
    while let Some(chunk) = chunks.blocking_recv() {
        let chunk = match chunk {
            Ok(chunk) => chunk,
            Err(error) => {
                found.push(error.to_string());
                break;
            }
        };
        for (_, number, record) in chunk.records(form) {
            let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or(b"NULL")).into_owned();
            found.push(format!(
                "{}{number} {}={}{}",
                chunk.file.as_deref().map(|file| format!("{file} ")).unwrap_or_default(),
                text(record.key.as_deref()),
                text(record.value.as_deref()),
                record.timestamp.map(|time| format!(" at {time}")).unwrap_or_default()
            ));
        }
    }
    found
}

fn check(text: &'static str, form: &Form, expected: &[&str]) {
    for step in [1, 2, 3, 7, 1000] {
        assert_eq!(read(&[text.as_bytes()], step, form), expected, "{step} bytes at a time");
    }
}

#[test]
fn a_mistake_is_located_within_a_long_line_and_within_a_long_object() {
    let in_line = "line 1: invalid JSON: expected value (object 2, which starts at column 10)";
    check("[{\"ä\":1},{\"a\":NaN}]", &json(), &["1 NULL={\"ä\":1}", in_line]);
    check(
        "\n{\n\"a\":1,\n\"b\":NaN\n}",
        &json(),
        &["line 2: invalid JSON: expected value (noticed in line 4)"],
    );
}

fn lines() -> Form {
    Form::Lines(LineFormat {
        key_separator: Some(b"\t".to_vec()),
        empty_is_null: true,
        ..LineFormat::default()
    })
}

fn json() -> Form {
    Form::Objects(ObjectFormat::default())
}

fn keyed_by(column: &str) -> RowFormat {
    let columns = Columns { key: Some(column.to_owned()), ..Columns::default() };
    RowFormat { columns, ..RowFormat::default() }
}

fn csv(format: RowFormat) -> Form {
    Form::Csv(format)
}

#[test]
fn lines_are_the_same_however_they_arrive_and_end() {
    check(
        "k\tone\n\nl\ttwo\r\ngone\t\r\nthree",
        &lines(),
        &["1 k=one", "2 NULL=NULL", "3 l=two", "4 gone=NULL", "5 NULL=three"],
    );
    check("a\n", &lines(), &["1 NULL=a"]);
    check("", &lines(), &[]);
}

#[test]
fn the_last_line_of_a_file_ends_with_it() {
    assert_eq!(
        read(&[b"one", b"two\nthree"], 10, &lines()),
        ["file0 1 NULL=one", "file1 1 NULL=two", "file1 2 NULL=three"]
    );
}

#[test]
fn a_line_without_end_is_refused() {
    let text = Box::leak(vec![b'x'; 1000].into_boxed_slice());
    assert_eq!(read(&[text], 10, &lines()), ["line 1: is longer than 200 bytes"]);
}

#[test]
fn json_is_read_in_lines_or_as_an_array() {
    let lines = "\n{\"key\":\"a\",\"value\":\"1\"}\n  \r\n{\"key\":\"b\",\"value\":{\"n\":[1]}}\n\n";
    check(lines, &json(), &["2 a=1", "4 b={\"n\":[1]}"]);
    let array = "\n[\n {\"key\": \"a]\\\"}\",\n  \"value\": {\"n\": [1]}},\n {\"value\":\"2\"} ]\n";
    check(array, &json(), &["3 a]\"}={\"n\":[1]}", "5 NULL=2"]);
    check("[]", &json(), &[]);
    check(
        "[{\"value\":\"1\"}",
        &json(),
        &["1 NULL=1", "line 1: the array has no end (after object 1, at column 14)"],
    );
    check(
        "[{\"value\":\"1\"}\n{}]",
        &json(),
        &["1 NULL=1", "line 2: expected an object of the array, found '{'"],
    );
    check("[7]", &json(), &["line 1: expected an object of the array, found '7'"]);
    check(
        "7\n",
        &json(),
        &["line 1: expected an object, found '7'; without --json, each line is sent as it is"],
    );
}

#[test]
fn json_objects_of_other_programs_are_values() {
    let values = ["1 NULL={\"id\":1}", "2 NULL={\"id\":2,\"key\":\"k\"}"];
    check("{\"id\":1}\n{\"id\": 2, \"key\": \"k\"}\n", &json(), &values);
    check("[{\"id\":1},\n{\"id\":2,\"key\":\"k\"}]", &json(), &values);
    check("{\n\"id\": 1\n}\n[{\"id\":2}]", &json(), &["1 NULL={\"id\":1}", "4 NULL={\"id\":2}"]);
    check("{\"timestamp\":1,\"t\":2}", &json(), &["1 NULL={\"timestamp\":1,\"t\":2}"]);
    // A field of a record and another one: a mistyped name, or a value.
    let mixed = "{\"value\":1,\"unit\":\"m\"}";
    check(mixed, &json(), &["line 1: unknown field `unit`; if each object is a value, use --json-values"]);
    let all = ObjectFormat { are_values: true, ..ObjectFormat::default() };
    check(mixed, &Form::Objects(all), &["1 NULL={\"value\":1,\"unit\":\"m\"}"]);
    let columns = Columns {
        key: Some("id".to_owned()),
        value: Some("name".to_owned()),
        timestamp: Some("at".to_owned()),
        date_order: None,
    };
    let named = Form::Objects(ObjectFormat { columns, ..ObjectFormat::default() });
    check(
        "{\"id\":7,\"name\":\"x\",\"at\":\"1970-01-01T00:00:01Z\"}{\"id\":null,\"name\":null,\"at\":null}\n{\"ids\":8}",
        &named,
        &["1 7=x at 1000", "1 NULL=NULL", "line 2: there is no column id"],
    );
}

#[test]
fn an_object_that_was_cut_off_takes_no_other_along() {
    for (cut, reason) in [
        ("{\"id\":\"a", "a string in the object is not terminated"),
        ("{\"id\":1", "the object has no end (noticed in line 3)"),
    ] {
        let text = format!("{{\"id\":1}}\n{cut}\n{{\"id\":2}}\n{{\"id\":3}}\n");
        check(text.leak(), &json(), &["1 NULL={\"id\":1}", &format!("line 2: {reason}")]);
    }
    check("{\"id\":1", &json(), &["line 1: the object has no end"]);
}

#[test]
fn a_table_is_read_as_spreadsheets_save_it() {
    let keyed = || csv(keyed_by("id"));
    let records = [
        "2 007={\"id\":\"007\",\"city\":\"Zürich, \\\"old\\\"\"}",
        "3 NULL={\"id\":\"\",\"city\":\"b\\nc\"}",
    ];
    check("id,city\r\n007,\"Zürich, \"\"old\"\"\"\r\n,\"b\nc\"\r\n\r\n,\r\n", &keyed(), &records);
    check(
        "ID,city\n007,\"Zürich, \"\"old\"\"\"\n   \n",
        &keyed(),
        &["2 007={\"ID\":\"007\",\"city\":\"Zürich, \\\"old\\\"\"}"],
    );
    check(
        "id,city,\n1,a,\n2,b,x\n",
        &keyed(),
        &["2 1={\"id\":\"1\",\"city\":\"a\"}", "3 2={\"id\":\"2\",\"city\":\"b\",\"column 3\":\"x\"}"],
    );
    check("id;city\n007;\"Zürich, \"\"old\"\"\"\n;\"b\nc\";;\n", &keyed(), &records);
    check("sep=|\r\nid|a,b;c\r\n1|2\r\n", &keyed(), &["2 1={\"id\":\"1\",\"a,b;c\":\"2\"}"]);
    check("\n id \tname\n1\tx\n", &keyed(), &["3 1={\"id\":\"1\",\"name\":\"x\"}"]);
    check("id\rone\rtwo", &keyed(), &["2 one={\"id\":\"one\"}", "3 two={\"id\":\"two\"}"]);
    let columns =
        Columns { value: Some("b".to_owned()), timestamp: Some("at".to_owned()), ..Columns::default() };
    let one = RowFormat { columns, empty_is_null: true, ..RowFormat::default() };
    check(
        "at,b\n1970-01-01 00:00:02,2\n1000000000,\n",
        &csv(one),
        &["2 NULL=2 at 2000", "3 NULL=NULL at 1000000000000"],
    );
    check("a,b", &csv(RowFormat::default()), &[]);
}

#[test]
fn a_table_that_means_several_things_is_refused() {
    let any = || csv(RowFormat::default());
    check(
        "a,b;c\n",
        &any(),
        &[
            "row 1: the header has as many ',' as ';': choose the one that separates the cells, with --csv-separator",
        ],
    );
    check(
        "a,b\n1,2\n3\n",
        &any(),
        &[
            "2 NULL={\"a\":\"1\",\"b\":\"2\"}",
            "row 3: has 1 cell, and the header has 2; if the missing cells are empty, add --csv-short-rows",
        ],
    );
    let padded = csv(RowFormat { allows_short_rows: true, ..RowFormat::default() });
    check("a,b\n3\n", &padded, &["2 NULL={\"a\":\"3\",\"b\":\"\"}"]);
    check("a,b,c\n1,2,3,4\n", &any(), &["row 2: has 4 cells, and the header has 3"]);
    check("a,a\n", &any(), &["row 1: two columns are called a"]);
    let keyed = keyed_by("names");
    check("id,name\n", &csv(keyed), &["row 1: there is no column names; did you mean name?"]);
    let latin = read(&[b"a\nZ\xfcrich\n"], 100, &any());
    assert!(latin[0].contains("--encoding windows-1252"), "{latin:?}");
}

#[test]
fn a_title_above_a_header_is_told_before_anything_is_sent() {
    for (text, row, cells, names) in [
        ("Report 2026;;\n;;\nid;city;n\n1;Bern;2\n", 3, 3, 1),
        ("Report\nid;city\n1;Bern\n", 2, 2, 1),
        ("Report;2026;\nid;city;n\n", 2, 3, 2),
        ("Details;;Values;\nid;city;n;opened\n", 2, 4, 2),
        ("Owner;Ann\nIBAN;CH93\n\nDate;Amount;Text\n1;2;3\n", 4, 3, 2),
    ] {
        let expected = format!(
            "row {row}: has {cells} cells, and the header has {names}: if this row is the header, --skip {} leaves \
             out what is above it; --csv-separator names another separator",
            row - 1
        );
        check(text, &csv(RowFormat::default()), &[&expected]);
        let skipped = read_after(row - 1, &[text.as_bytes()], 7, &csv(RowFormat::default()));
        assert!(!skipped.iter().any(|found| found.starts_with("row")), "{skipped:?}");
    }
    let dated = Columns { timestamp: Some("at".to_owned()), ..Columns::default() };
    let days =
        read(&[b"at,n\n46053,1\n"], 7, &csv(RowFormat { columns: dated.clone(), ..RowFormat::default() }));
    assert!(days[0].starts_with("row 2: the timestamp 46053 would be in early 1970"), "{days:?}");
    let dates =
        read(&[b"at,n\n20261121,1\n"], 7, &csv(RowFormat { columns: dated.clone(), ..RowFormat::default() }));
    assert_eq!(dates, ["2 NULL={\"at\":\"20261121\",\"n\":\"1\"} at 1795219200000"]);
    let utf16 = "row 1: has zero bytes, as in UTF-16: add --encoding utf-16le";
    check("a\0,\0b\0\n\0", &csv(RowFormat::default()), &[utf16]);
    for json in ["[\n  {\"a\": 1}\n]\n", "{\"a\":1}\n{\"a\":2}\n"] {
        let expected = "row 1: looks like JSON, not like a CSV header: --json sends each object as a record";
        check(json, &csv(RowFormat::default()), &[expected]);
    }
    // The index of a data frame has no name, and lists may have any text.
    check(",n\n0,x\n", &csv(RowFormat::default()), &["2 NULL={\"column 1\":\"0\",\"n\":\"x\"}"]);
    check("name\na\nb", &csv(RowFormat::default()), &["2 NULL={\"name\":\"a\"}", "3 NULL={\"name\":\"b\"}"]);
    assert_eq!(
        read_after(9, &[b"a,b\n1,2\n"], 7, &csv(RowFormat::default())),
        ["line 1: --skip 9 leaves nothing: the input has 2 lines"]
    );
}
