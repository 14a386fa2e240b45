//! Deep, large and damaged inputs. The mutations are seeded, so each run has the same ones.

use super::wire::Item;
use super::*;

const ROUNDS: usize = 300;

struct Mutator(u64);

impl Mutator {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % end
    }

    /// Removes, replaces or repeats a few parts.
    fn parts<T: Copy>(&mut self, parts: &[T]) -> Vec<T> {
        let mut changed = parts.to_vec();
        let (at, from) = (self.below(parts.len()), self.below(parts.len()));
        let (removed, added) = if self.below(2) == 0 { (1, 1) } else { (self.below(5), self.below(5)) };
        changed.splice(at..parts.len().min(at + removed), parts[from..].iter().take(added).copied());
        changed
    }

    fn text(&mut self, text: &str) -> String {
        let ends = [&[' '][..], &[';', ','], &[' ', '"', '.', ':', '-', '\\', '0']][self.below(3)];
        self.parts(&Vec::from_iter(text.split_inclusive(ends))).concat()
    }
}

#[test]
fn a_mutated_schema_is_refused_or_has_stable_texts() {
    // A short stand-in for the longest import keeps the test quick.
    let references = [Referenced {
        name: "google/protobuf/descriptor.proto",
        text: "package google.protobuf; message FieldOptions {}",
    }];
    let parse = |text: &str, strictness| ProtobufSchema::parse(text, &references, strictness);
    let mut mutator = Mutator(1);
    for golden in [ORDER, LEGACY] {
        let (original, descriptor, records) =
            (parsed(golden.text), base64::decode(golden.descriptor()).unwrap(), golden.records());
        for round in 0..ROUNDS {
            let text = if round % 2 == 0 {
                mutator.text(golden.text)
            } else {
                base64::encode(&mutator.parts(&descriptor))
            };
            let Ok(schema) = parse(&text, Strictness::Stored) else { continue };
            let again = |printed: String| {
                parse(&printed, Strictness::Stored)
                    .unwrap_or_else(|error| panic!("{error}\n{text}\n{printed}"))
            };
            assert_eq!(again(schema.canonical()).canonical(), schema.canonical());
            let (normalized, serialized, (data, json)) =
                (schema.normalized(), schema.serialized(), &records[round % records.len()]);
            _ = (
                decoded(&schema, data),
                encoded(&schema, json),
                schema.incompatibilities(&original, Direction::Forward, &mut 0),
            );
            if parse(&text, Strictness::New).is_ok() {
                assert_eq!(again(normalized.clone()).normalized(), normalized);
                assert_eq!(
                    again(serialized).incompatibilities(&schema, Direction::Backward, &mut 0),
                    [],
                    "{text}"
                );
            }
        }
    }
}

#[test]
fn a_mutated_record_is_refused_or_has_stable_json() {
    let mut mutator = Mutator(2);
    for golden in [ORDER, LEGACY] {
        let schema = parsed(golden.text);
        for (data, json) in golden.records().iter().cycle().take(3 * ROUNDS) {
            if let Ok(json) = decoded(&schema, &mutator.parts(data)) {
                serde_json::from_str::<serde_json::Value>(&json).unwrap();
            }
            if let Ok(data) = encoded(&schema, &mutator.text(json)) {
                let json = decoded(&schema, &data).unwrap();
                assert_eq!(decoded(&schema, &encoded(&schema, &json).unwrap()), Ok(json));
            }
        }
    }
}

fn nested(number: i32, levels: usize, innermost: Vec<u8>) -> Vec<u8> {
    (0..levels).fold(innermost, |inner, _| {
        let mut outer = Vec::new();
        Item::sized(number, &inner).write(&mut outer);
        outer
    })
}

#[test]
fn deep_nesting_is_refused() {
    for (start, level) in [
        ("", "message A {"),
        ("message A {", "oneof o { group G = 1 {"),
        ("option a = ", "{ a: ["),
        ("option a", ".a"),
        ("package a", ".a"),
    ] {
        assert!(
            refusal(&format!("{start}{}", level.repeat(10_000))).contains("levels of nesting"),
            "{level}"
        );
    }
    let messages =
        (0..1000).fold(Vec::new(), |inner, _| [b"\x0a\x01A".to_vec(), nested(3, 1, inner)].concat());
    assert!(refusal(&base64::encode(&nested(4, 1, messages))).contains("levels of nesting"));
    let schema = parsed(ORDER.text);
    assert!(encoded(&schema, &decoded(&schema, &nested(18, 99, Vec::new())).unwrap()).is_ok());
    assert!(decoded(&schema, &nested(18, 1000, Vec::new())).unwrap_err().contains("levels of nesting"));
    assert!(decoded(&schema, &[0x0b; 100_000]).is_err());
    assert!(
        encoded(&schema, &format!("{{\"list\":{}{}}}", "[".repeat(200), "]".repeat(200)))
            .unwrap_err()
            .contains("levels of nesting")
    );
}

#[test]
fn a_long_chain_of_messages_is_compared_in_linear_steps() {
    let chain =
        String::from_iter((0..3000).map(|at| format!("message M{at} {{ M{} a = 1; }}", (at + 1) % 3000)));
    let (schema, mut steps) = (parsed(&proto3(&chain)), 0);
    assert_eq!(schema.incompatibilities(&schema, Direction::Backward, &mut steps), []);
    assert!(steps < 2 * chain.len());
}

#[test]
fn long_names_cannot_multiply_the_size_of_an_answer() {
    let name = "N".repeat(990);
    let schema = parsed(&proto3(&format!("message A {{ repeated E e = 1; }} enum E {{ {name} = 0; }}")));
    assert!(decoded(&schema, &nested(1, 1, vec![0; 20_000])).unwrap_err().contains("too large"));
    assert!(
        refusal(&format!("package {name}; message A {{ {} }}", "A a = 1;".repeat(35_000)))
            .contains("too large")
    );
}
