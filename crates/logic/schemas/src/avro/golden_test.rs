//! Texts and verdicts of Avro's Java library: `conformance/golden/schemas/AvroSchemas.java` explains the lines.

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

use super::*;
use crate::Strictness::{New, Stored};

const TEXTS: &str = include_str!("../../testdata/avro-texts.tsv");
const VERDICTS: &str = include_str!("../../testdata/avro-verdicts.tsv");

fn rows(table: &str) -> impl Iterator<Item = Vec<&str>> {
    table.lines().skip(1).map(|line| line.split('\t').collect())
}

#[test]
fn schemas_are_accepted_and_printed_as_in_java() {
    for row in rows(TEXTS) {
        let [strict, text, canonical, normalized, ref references @ ..] = row[..] else { panic!("{row:?}") };
        let references: Vec<_> = references.iter().map(|text| Referenced { name: "other", text }).collect();
        let check = |ours: &str, javas: &str| {
            assert!(javas == "?" || ours == javas, "{text}\nours {ours}\nJava {javas}")
        };
        check(if AvroSchema::parse(text, &references, New).is_ok() { "accepted" } else { "refused" }, strict);
        let Ok(schema) = AvroSchema::parse(text, &references, Stored) else {
            check("refused", canonical);
            continue;
        };
        let canonical = if canonical == "=" { text } else { canonical };
        check(&schema.canonical(), canonical);
        check(&schema.normalized(), if normalized == "=" { canonical } else { normalized });
    }
}

#[test]
fn pairs_get_the_kinds_and_paths_of_java() {
    // Java ignores logical types and lossy promotions, whose verdicts `usage_test` has.
    for row in rows(VERDICTS).filter(|row| !row[0].contains("logicalType")) {
        let [old, new] = [row[0], row[1]].map(|text| AvroSchema::parse(text, &[], Stored).unwrap());
        for (direction, javas) in [(Direction::Backward, row[2]), (Direction::Forward, row[3])] {
            let found = new.incompatibilities(&old, direction, &mut 0);
            if found.iter().any(|it| it.reason.contains("whose values can change")) {
                continue;
            }
            let found: Vec<_> = found.iter().map(|it| format!("{} {}", it.kind, it.path)).collect();
            let ours = match found.first() {
                None => "compatible".to_owned(),
                Some(first) if first.starts_with("AMBIGUOUS_FIELD_ALIAS") => "ambiguous".to_owned(),
                Some(_) => found.join(","),
            };
            assert!(ours == javas, "{direction:?} {} {}\nours {ours}\nJava {javas}", row[0], row[1]);
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// Pieces between quotes replace each other, so that many damaged texts are still JSON.
    #[test]
    fn a_damaged_schema_is_refused_or_has_texts_that_are_fixed_points(
        text in select(rows(VERDICTS).map(|row| row[0]).collect::<Vec<_>>()),
        damages in prop::collection::vec(any::<(Index, Index)>(), 1..3),
    ) {
        let mut pieces: Vec<_> = text.split('"').collect();
        for (to, from) in damages {
            let to = to.index(pieces.len());
            pieces[to] = pieces.get(from.index(pieces.len()) / 2 * 2 + to % 2).copied().unwrap_or_default();
        }
        let original = AvroSchema::parse(text, &[], Stored).unwrap();
        for strictness in [New, Stored] {
            let parse = |text: &str| AvroSchema::parse(text, &[], strictness);
            let Ok(schema) = parse(&pieces.join("\"")) else { continue };
            prop_assert_eq!(parse(&schema.canonical())?.canonical(), schema.canonical());
            prop_assert_eq!(parse(&schema.normalized())?.canonical(), schema.normalized());
            for direction in [Direction::Backward, Direction::Forward] {
                prop_assert!(schema.incompatibilities(&original, direction, &mut 0).len() <= 100);
            }
        }
    }
}
