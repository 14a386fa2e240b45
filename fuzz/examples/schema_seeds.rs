//! Fills `corpus/schema_*` from `crates/logic/schemas/testdata`.

#[path = "../../crates/logic/schemas/src/mutations/seeds.rs"]
mod seeds;

use std::fs;
use std::path::Path;

/// What the test data lacks: schemas with tags that use the reference `other`, each with that reference.
const REFERRING: [[&str; 2]; 3] = [
    [
        r#"{"type":"record","name":"R","fields":[{"name":"f","type":"E","confluent:tags":["T"]}]}"#,
        r#"{"type":"enum","name":"E","symbols":["A"]}"#,
    ],
    [
        r#"{"type":"object","properties":{"f":{"$ref":"other#/items","confluent:tags":["T"]}}}"#,
        r#"{"items":{"enum":[1]}}"#,
    ],
    [
        "import 'other'; message A { optional B f = 1 [(confluent.field_meta) = {tags: 'T'}]; }",
        "message B {}",
    ],
];

fn main() -> std::io::Result<()> {
    let (mut texts, mut data) = (Vec::from(REFERRING.map(|pair| pair.join("\0").into_bytes())), Vec::new());
    for (schema, value) in seeds::all() {
        texts.push(format!("{schema}\0{schema}").into_bytes());
        data.extend(
            [&b"\0"[..], b"\0\0\0\0\0\x01"].map(|between| [schema.as_bytes(), between, &value].concat()),
        );
    }
    // Nested messages, chosen by an id in front and by a GUID in a header.
    for id in ["\0\0\0\0\x01", "\x010123456789abcdef"] {
        data.push(format!("message A {{ map<bool, A> m = 1; message B {{}} }}\0{id}\x04\0\x02").into_bytes());
    }
    for (target, inputs) in
        [("schema_texts", texts), ("schema_data", data), ("schema_descriptors", seeds::descriptors())]
    {
        let folder = Path::new("corpus").join(target);
        fs::create_dir_all(&folder)?;
        for (number, input) in inputs.iter().enumerate() {
            fs::write(folder.join(number.to_string()), input)?;
        }
    }
    Ok(())
}
