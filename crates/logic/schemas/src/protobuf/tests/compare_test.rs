//! Verdicts of compatibility.

use super::*;

/// The old body of a message, the new body, and the kinds and paths of the findings.
const CHANGES: &str = "\
int32 a = 1; string b = 2; | int64 renamed = 1; repeated bytes b = 2; A c = 3; |
int32 a = 1; enum E { X = 0; } E e = 2; | int64 e = 2; |
int32 a = 1; int32 b = 2; | int32 b = 1; int32 a = 2; | FIELD_NUMBER_CHANGED #/A/1 FIELD_NUMBER_CHANGED #/A/2
int32 a = 1; int32 b = 2; | int32 b = 1; | FIELD_NUMBER_CHANGED #/A/1
int32 a = 1; | int32 old_a = 1; string b = 2; |
int32 total = 1; | int32 tax = 1; int32 total = 2; | FIELD_NUMBER_CHANGED #/A/2
int32 total = 1; | int32 total = 2; | FIELD_NUMBER_CHANGED #/A/2
enum E { X = 0; Y = 1; } E e = 1; | enum E { X = 0; Z = 1; Y = 2; } E e = 1; | FIELD_NUMBER_CHANGED #/A/E/2
enum E { X = 0; Y = 1; } E e = 1; | enum E { X = 0; Z = 1; W = 2; } E e = 1; |
enum E { X = 0; } E e = 1; | enum F { X = 0; } F e = 1; |
enum E { X = 0; } E e = 1; | enum F { Y = 0; } F e = 1; | FIELD_NAMED_TYPE_CHANGED #/A/1
repeated int32 a = 1; | int32 a = 1; | FIELD_NUMERIC_LABEL_CHANGED #/A/1
repeated string a = 1; | string a = 1; | FIELD_NUMERIC_LABEL_CHANGED #/A/1
int32 a = 1; | sint32 a = 1; | FIELD_SCALAR_KIND_CHANGED #/A/1
int64 a = 1; | int32 a = 1; | FIELD_SCALAR_NARROWED #/A/1
int32 a = 1; | uint64 a = 1; | FIELD_SCALAR_NARROWED #/A/1
uint64 a = 1; | int64 a = 1; | FIELD_SCALAR_NARROWED #/A/1
int32 a = 1; | bool a = 1; | FIELD_SCALAR_NARROWED #/A/1
fixed32 a = 1; | sfixed32 a = 1; | FIELD_SCALAR_NARROWED #/A/1
bytes a = 1; | string a = 1; | FIELD_SCALAR_NARROWED #/A/1
map<sint64, A> a = 1; | map<sint32, A> a = 1; | FIELD_SCALAR_NARROWED #/A/1
uint32 a = 1; bool b = 2; | int64 a = 1; uint32 b = 2; |
bytes a = 1; | A a = 1; | FIELD_KIND_CHANGED #/A/1
A a = 1; | message B {} B a = 1; | FIELD_NAMED_TYPE_CHANGED #/A/1
repeated int32 a = 1; | optional int32 a = 1; | FIELD_NUMERIC_LABEL_CHANGED #/A/1
int32 a = 1; | repeated int32 a = 1; |
map<int32, A> a = 1; | map<int64, A> b = 1; |
map<int32, A> a = 1; | map<string, A> a = 1; | FIELD_SCALAR_KIND_CHANGED #/A/1
message B {} message C {} | message C {} | MESSAGE_REMOVED #/A/B
required A a = 1; | required A b = 2; | REQUIRED_FIELD_ADDED #/A/2 REQUIRED_FIELD_REMOVED #/A/1
A a = 1; | oneof o { A a = 1; A b = 2; } |
A a = 1; A b = 2; | oneof o { A a = 1; A b = 2; } | MULTIPLE_FIELDS_MOVED_TO_ONEOF #/A/o
A a = 1; oneof o { A b = 2; } | oneof o { A a = 1; A b = 2; } | FIELD_MOVED_TO_EXISTING_ONEOF #/A/o
oneof o { A a = 1; A b = 2; } | oneof p { A a = 1; } | ONEOF_FIELD_REMOVED #/A/o/2
oneof o { A a = 1; A b = 2; } | A a = 1; A b = 2; |
oneof o { A a = 1; A b = 2; } | |
group G = 1 { float a = 1; } | group G = 1 { double a = 1; } | FIELD_SCALAR_KIND_CHANGED #/A/G/1";

#[test]
fn each_change_has_its_verdict_in_both_directions() {
    for line in CHANGES.lines() {
        let parts: Vec<_> = line.split('|').collect();
        let [old, new] = [0, 1].map(|at| {
            ProtobufSchema::parse(&format!("message A {{{}}}", parts[at]), &[], Strictness::Stored).unwrap()
        });
        for found in [
            new.incompatibilities(&old, Direction::Backward, &mut 0),
            old.incompatibilities(&new, Direction::Forward, &mut 0),
        ] {
            assert_eq!(
                String::from_iter(found.iter().map(|each| format!(" {} {}", each.kind, each.path))),
                parts[2],
                "{line}"
            );
        }
    }
}

#[test]
fn a_text_and_its_descriptor_are_compatible() {
    for golden in [ORDER, LEGACY] {
        for direction in [Direction::Backward, Direction::Forward] {
            assert_eq!(
                parsed(golden.text).incompatibilities(&parsed(golden.descriptor()), direction, &mut 0),
                []
            );
        }
    }
}

#[test]
fn a_change_in_an_import_is_explained() {
    let [old, new] = ["sint32", "string"].map(|name| {
        let references =
            [Referenced { name: "b", text: &proto3(&format!("message B {{ {name} total = 2; }}")) }];
        ProtobufSchema::parse(&proto3("import 'b'; message A { B b = 1; }"), &references, Strictness::New)
            .unwrap()
    });
    for (direction, others) in [(Direction::Backward, " (also compatible: sint64)"), (Direction::Forward, "")]
    {
        let found = &new.incompatibilities(&old, direction, &mut 0)[0];
        assert_eq!(
            found.reason,
            "the field B.total (number 2) changed from sint32 to string, which is encoded differently"
        );
        assert_eq!(found.advice, format!("keep sint32{others}, or use a field with a new name and number"));
    }
    assert_eq!(
        parsed("package p; message A {}").incompatibilities(&old, Direction::Backward, &mut 0)[0].kind,
        "PACKAGE_CHANGED"
    );
}
