//! The one table of unusual JSON. The tests of every user of the reader include this file.

/// The reader without options, and its users.
const ALL: &str = "standard schemas avro patterns cel connect bus plug-ins";

/// Who reads a document. The others refuse it.
enum Readers {
    All,
    AllBut(&'static str),
    Only(&'static str),
    Nobody,
}

/// Runs the table through a user. `has_member` gets a document and the plain JSON that its member `a` means. It returns whether
/// the user sees that value, or `None` if the user refuses the document.
pub fn check(user: &str, has_member: impl Fn(&str, &str) -> Option<bool>) {
    use Readers::{All, AllBut, Nobody, Only};
    let nested =
        |depth: usize| format!(r#"{{"a":1,"s":{}0{}}}"#, "[".repeat(depth - 1), "]".repeat(depth - 1));
    let table: &[(&str, &str, Readers)] = &[
        // Strings.
        (r#"{"\u0061":"\ud83d\uDE42\/\u00f6"}"#, r#""🙂/ö""#, All),
        (r#"{"a":1,"s":"\u0000"}"#, "1", All),
        (r#"{"a":1,"s":"\ud83d"}"#, "1", AllBut("schemas avro connect plug-ins")),
        (r#"{"a":"\ud83d"}"#, "\"\u{fffd}\"", AllBut("schemas avro connect bus plug-ins")),
        (
            r#"{"a":"\ude42\ud83d\ud83d\ude42"}"#,
            "\"\u{fffd}\u{fffd}🙂\"",
            AllBut("schemas avro connect bus plug-ins"),
        ),
        (r#"{"a":"\ud83d\u0041"}"#, "\"\u{fffd}A\"", AllBut("schemas avro connect bus plug-ins")),
        (r#"{"a":1,"s":"\u+041"}"#, "1", Nobody),
        (r#"{"a":1,"s":"\é"}"#, "1", Nobody),
        ("{\"a\":1,\"s\":\"\t\"}", "1", Nobody),
        (r#"{"a":1,"s":"\"}"#, "1", Nobody),
        // Names.
        (r#"{"a":2,"a":1}"#, "1", All),
        (r#"{"":0,"a":1,"s":{"$serde_json::private::RawValue":"["}}"#, "1", All),
        // Numbers.
        (r#"{"a":9007199254740993}"#, "9007199254740993", All),
        (r#"{"a":1,"s":[1e999,-1E+999,1e-999,-0]}"#, "1", All),
        (&format!(r#"{{"a":1,"s":0.{}}}"#, "1".repeat(999)), "1", AllBut("schemas avro")),
        (r#"{"a":007}"#, "7", Only("connect")),
        (r#"{"a":1,"s":1.}"#, "1", Nobody),
        (r#"{"a":1,"s":+1}"#, "1", Nobody),
        (r#"{"a":1,"s":NaN}"#, "1", Nobody),
        // Around the tokens.
        (" {\t\"a\"\r\n: 1 } ", "1", All),
        ("\u{feff}{\"a\":1}", "1", Only("schemas avro connect")),
        ("{/* one */\"a\":1 // two\n}", "1", Only("avro")),
        (r#"{"a":1} more"#, "1", Only("cel")),
        ("{\"a\":\x0c1}", "1", Nobody),
        (r#"{"a":1,}"#, "1", Nobody),
        (r#"{"a":1,"s":[{]}}"#, "1", Nobody),
        // Depth.
        (&nested(128), "1", All),
        (&nested(129), "1", Only("standard schemas avro bus")),
        (&nested(100_000), "1", Only("standard bus")),
    ];
    let is_among = |users: &str| users.split(' ').any(|name| name == user);
    assert!(is_among(ALL), "the table does not know {user}");
    for (document, member, readers) in table {
        let reads = match readers {
            All => true,
            AllBut(users) => !is_among(users),
            Only(users) => is_among(users),
            Nobody => false,
        };
        assert_eq!(has_member(document, member), reads.then_some(true), "{user}: {document:.80}");
    }
}
