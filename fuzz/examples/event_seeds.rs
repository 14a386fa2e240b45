//! Fills `corpus/event_patterns` and `corpus/event_templates` with each operator, each step of a path and each kind of template.

use std::fs;

const EVENT: &str =
    r#"{"a":["ab",5,-1.5e3,null,"10.0.0.1","::1"],"b":[{"c":"\u00e4\"","d":true},{"c":[[1]]}],"b.c":"Ä"}"#;
const ITEMS: &str = r#""ab" 5.0 null "::1" {"exactly":"ab"} {"prefix":"a"} {"suffix":{"equals-ignore-case":"B"}}
    {"equals-ignore-case":"ä"} {"wildcard":"a*\\*b"} {"numeric":[">",0,"<=",5]} {"cidr":"10.0.0.0/24"} {"cidr":"::/64"}
    {"anything-but":[1,2]} {"anything-but":{"prefix":["a"]}} {"anything-but":{"wildcard":"*b"}} {"exists":true} {"exists":false}"#;
const PATHS: [&str; 5] = ["$", "$.a[0]", "$.b[*].c", "$['b.c']", "$.*"];
const TEMPLATES: [&str; 5] = [
    r#"{"x": <a>, "y": ["\\<a>\u0041"]}"#,
    r#"{"x": <aws.events.event>, "y": "<aws.events.event.json>"}"#,
    "\"<a>\"\n\"<aws.events.rule-name>\"",
    "[<a>] at <aws.events.event.ingestion-time>",
    "[1, {}]",
];

fn main() -> std::io::Result<()> {
    let patterns = ITEMS.split_whitespace().map(|item| {
        let nested = format!(r#"{{"b":{{"c":[{item}],"$or":[{{"d":[true]}},{{"e":[{item}]}}]}}}}"#);
        ("event_patterns", format!("{{\"a\":[{item}]}}\n{nested}"))
    });
    let templates =
        PATHS.iter().flat_map(|path| TEMPLATES.map(|text| ("event_templates", format!("{path}\n{text}"))));
    for (number, (target, lines)) in patterns.chain(templates).enumerate() {
        fs::create_dir_all(format!("corpus/{target}"))?;
        fs::write(format!("corpus/{target}/{number}"), format!("{EVENT}\n{lines}"))?;
    }
    fs::write("corpus/event_patterns/encoded", r#"{"datacontenttype":"text/json","data_base64":"WzFd"}"#)
}
