//! Files of editors, spreadsheets and databases, sent to topics and read again.

use std::io::Write;

use crate::commands::node::Node;

fn node() -> Node {
    let node = Node::start();
    node.done(&["topic", "create", "t", "-p", "1"]);
    node
}

/// Writes a file of these bytes, and returns its path.
fn file(node: &Node, name: &str, bytes: &[u8]) -> String {
    let path = node.directory().join(name);
    std::fs::write(&path, bytes).expect("written");
    path.to_str().expect("text").to_owned()
}

fn packed(bytes: &[u8]) -> Vec<u8> {
    let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    packer.write_all(bytes).expect("memory takes all");
    packer.finish().expect("memory takes all")
}

#[test]
fn a_file_is_sent_as_what_it_says() {
    let node = node();
    node.done(&["config", "set", "topic", "t", "retention.ms=-1"]);
    let text = "k1\tZürich\r\nk2\t\r\n";
    let utf16: Vec<u8> =
        std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
    let marked = ["\u{feff}", text].concat().into_bytes();
    let latin = text.replace('ü', "?").into_bytes();
    let latin: Vec<u8> = latin.into_iter().map(|byte| if byte == b'?' { 0xfc } else { byte }).collect();
    for (name, bytes, options) in [
        ("plain", text.as_bytes().to_vec(), &[][..]),
        ("marked", marked, &[]),
        ("utf16", utf16, &[]),
        ("text.gz", packed(text.as_bytes()), &[]),
        ("latin", latin, &["--encoding", "latin1"]),
    ] {
        let path = file(&node, name, &bytes);
        node.done(&[&["produce", "t", &path, "-K", "\\t", "-Z", "--timestamp", "1"], options].concat());
        let printed = node.done(&["consume", "t", "-o", "-2", "-e", "-f", "%k=%s:%S\\n"]);
        assert_eq!(printed, "k1=Zürich:7\nk2=:-1\n", "{name}");
    }
    let workbook = file(&node, "sales.xlsx", b"PK\x03\x04\x14\0");
    node.refused(&["produce", "t", &workbook], 2, "sales.xlsx: is a workbook");
    node.done(&["produce", "t", &file(&node, "raw", b"a\r\n"), "--raw", "--key", "of-all"]);
    assert_eq!(node.done(&["consume", "-t", "t", "-o", "-1", "-e", "-f", "%k=%s{hex}\\n"]), "of-all=610d\n");
}

#[test]
fn a_table_goes_into_a_topic_and_comes_back() {
    let node = node();
    let table = "id;city;visits\r\n007;\"Zürich; old\";12\r\n008;Genève;\r\n";
    let path = file(&node, "cities.csv", table.as_bytes());
    node.done(&["produce", "t", &path, "--csv", "--key-column", "id"]);
    let printed = node.done(&["consume", "t", "-e", "--print-key", "-K", " "]);
    let expected = "007 {\"id\":\"007\",\"city\":\"Zürich; old\",\"visits\":\"12\"}\n\
                    008 {\"id\":\"008\",\"city\":\"Genève\",\"visits\":\"\"}\n";
    assert_eq!(printed, expected);
    let printed = node.done(&["consume", "t", "-e", "--csv-exact", "--csv-separator", ";"]);
    assert_eq!(printed, table.replace("\r\n", "\n"));
    let some = node.done(&["consume", "t", "-e", "--csv", "--columns", "visits,id"]);
    assert_eq!(some, "visits,id\n12,'007\n,'008\n");
}

#[test]
fn produce_tells_after_a_mistake_how_many_records_were_sent() {
    let node = node();
    let lines = b"{\"value\":\"a\"}\n\n{\"value\":{\"n\":1}}\n{\"vlaue\":1}\n";
    let told = node.ask_with_input(&["produce", "t", "--json"], lines);
    assert_eq!(told.code, Some(2), "{}", told.err);
    let expected = "line 4: unknown field `vlaue`; did you mean value?; if each object is a value, use --json-values; 2 records were acknowledged";
    assert!(told.err.contains(expected), "{}", told.err);
    let created = node.ask_with_input(&["produce", "new", "--json"], b"[{\"id\": 1}]");
    let expected = "the topic new did not exist, and was created with 1 partition\n1 record sent to new\n";
    assert_eq!((created.code, created.err.as_str()), (Some(0), expected));
    assert_eq!(node.done(&["consume", "new", "-e"]), "{\"id\":1}\n");
    let array = b"[\n  {\"value\": \"b\"},\n  {\"value\": \"c\"}\n]\n";
    assert_eq!(node.ask_with_input(&["produce", "t", "--json"], array).code, Some(0));
    assert_eq!(node.done(&["consume", "t", "-e"]), "a\n{\"n\":1}\nb\nc\n");
}

#[test]
fn a_file_is_checked_before_its_topic_is_created() {
    let node = Node::start();
    let dates = file(&node, "dates.csv", b"at,v\n13/02/2000,=a\n01/02/2000,b\n");
    let produce = ["produce", "new", &dates, "--csv", "--timestamp-column=at"];
    node.refused(&produce, 2, &format!("row 3 of {dates}: \"01/02/2000\" may start with the day"));
    let piped = node.ask_with_input(&["produce", "new", "--json"], b"[7]");
    assert!(piped.err.ends_with("the topic new was not created\n"), "{piped:?}");
    node.done(&["topic", "create", "new", "--config=retention.ms=-1"]);
    node.done(&[&produce[..], &["--date-order=day-first"]].concat());
    assert_eq!(node.done(&["consume", "new", "-e", "-f", "%T "]), "950400000000 949363200000 ");
    assert_eq!(node.done(&["consume", "new", "-e", "--csv-exact", "--columns=v"]), "v\n=a\nb\n");
}

#[test]
fn topics_are_named_by_patterns_counted_and_emptied() {
    let node = Node::start();
    for topic in ["orders-eu", "orders-us", "others"] {
        node.done(&[
            "topic",
            "create",
            topic,
            "-p",
            "2",
            "-c",
            "retention.ms=7d",
            "-c",
            "segment.bytes=64MiB",
        ]);
        node.ask_with_input(&["produce", topic], b"a\nb\nc\n");
    }
    let described =
        node.done(&["topic", "describe", "orders-*", "-o", "template={name} {records} {configs}"]);
    assert!(described.starts_with("orders-eu 3 ") && described.contains("\norders-us 3 "), "{described}");
    assert!(described.contains("604800000") && described.contains("67108864"), "{described}");
    assert_eq!(node.done(&["consume", "orders-?s", "-e"]).lines().count(), 3);
    assert_eq!(node.done(&["partition", "list", "*-eu", "-o", "name"]), "orders-eu-0\norders-eu-1\n");
    assert_eq!(node.done(&["topic", "empty", "others"]), "topic others emptied, records: 3\n");
    assert_eq!(node.done(&["consume", "others", "-e"]), "");
    assert_eq!(node.done(&["topic", "list", "orders-*", "-o", "name"]).lines().count(), 2);
    node.refused(&["topic", "empty", "orders-*"], 2, "is a pattern");
    node.refused(&["topic", "delete", "orders-*"], 2, "orders-* matches orders-eu, orders-us: add --yes");
    node.refused(&["topic", "delete", "nothing*"], 3, "no topic matches nothing*");
    node.done(&["topic", "delete", "orders-*", "--yes"]);
    assert_eq!(node.done(&["topic", "list", "-o", "name"]), "others\n");
}

#[test]
fn settings_of_clients_have_kafkas_names() {
    let node = node();
    let told =
        node.ask_with_input(&["produce", "t", "-X", "compression.type=lz4", "-X", "linger.ms=0"], b"a\n");
    assert_eq!((told.code, told.err.as_str()), (Some(0), "1 record sent to t\n"));
    let settings = ["-X", "isolation.level=read_committed", "-X", "fetch.max.wait.ms=100"];
    assert_eq!(
        node.done(&[&["consume", "t", "-e", "-f", "%s %a{compression}\\n"], &settings[..]].concat()),
        "a lz4\n"
    );
    node.refused(&["produce", "t", "-X", "lingr.ms=0"], 2, "linger.ms");
}

#[test]
fn the_json_lines_of_kcat_are_records() {
    let node = Node::start_with(&["--ephemeral"]);
    let line = br#"{"topic":"t","partition":0,"offset":1,"tstype":"create","ts":7,"broker":1,"key":"k","payload":"v"}"#;
    node.done(&["topic", "create", "copy", "-c", "retention.ms=-1"]);
    assert_eq!(node.ask_with_input(&["produce", "copy", "--json"], line).code, Some(0));
    assert_eq!(node.done(&["consume", "copy", "--exit-at-end", "-f", "%k %s %T"]), "k v 7");
}
