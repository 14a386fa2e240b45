//! The properties of the fuzz targets, on seeded changes of the test data. `PROPTEST_CASES` sets the length of a run.

mod properties;
mod seeds;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::RngSeed;

/// The kind of change, its place, and the source of what it puts there.
type Change = (u8, Index, Index);

fn changes() -> impl Strategy<Value = Vec<Change>> {
    prop::collection::vec((0..6_u8, any::<Index>(), any::<Index>()), 1..3)
}

/// Half of the changes replace a word by another word, because most changes of a byte end in the first parser.
fn changed(original: &[u8], changes: &[Change]) -> Vec<u8> {
    let mut bytes = original.to_vec();
    for (kind, place, source) in changes {
        if bytes.is_empty() {
            break;
        }
        let at = place.index(bytes.len());
        match kind {
            0 => bytes[at] ^= 1 << source.index(8),
            1 => bytes.insert(at, source.index(256) as u8),
            2 => _ = bytes.remove(at),
            _ => {
                let mut words: Vec<_> =
                    bytes.chunk_by(|a, b| a.is_ascii_alphanumeric() == b.is_ascii_alphanumeric()).collect();
                let at = place.index(words.len());
                words[at] =
                    words.get(source.index(words.len()) / 2 * 2 + at % 2).copied().unwrap_or_default();
                bytes = words.concat();
            }
        }
    }
    bytes
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_changed_schema_is_refused_or_usable((schema, data) in select(seeds::all()), changes in changes()) {
        let new = changed(schema.as_bytes(), &changes);
        properties::hold_for_texts(&[&new, schema.as_bytes()].join(&0));
        properties::hold_for_data(&[new, data].join(&0));
    }

    #[test]
    fn a_changed_descriptor_is_refused_or_usable(bytes in select(seeds::descriptors()), changes in changes()) {
        properties::hold_for_descriptor(&changed(&bytes, &changes));
    }

    #[test]
    fn changed_data_is_refused_or_keeps_its_value((schema, data) in select(seeds::all()), changes in changes()) {
        properties::hold_for_data(&[schema.into_bytes(), changed(&data, &changes)].join(&0));
    }
}
