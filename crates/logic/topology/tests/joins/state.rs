//! Restores of the stores of joins and versioned tables. Tasks write with the same code.

use std::ops::ControlFlow;
use std::sync::Arc;

use topology::runtime::*;
use types::{Offset, Uuid};

use super::*;

const RETAINED: &str = "j-outer-this-join-store";
const UNMATCHED: &str = "j-outer-shared-join-store";

/// The number of local keys after a restore.
fn restore(
    store: &str,
    records: impl IntoIterator<Item = (Vec<u8>, Option<&'static [u8]>, i64)>,
) -> Result<usize, StateError> {
    let topologies = [stream_stream::outer(JoinWindow::of(ms(5))), versioned::with_grace()];
    let mut stores = topologies.iter().flat_map(|topology| &topology.describe().subtopologies[0].stores);
    let (keyspace, mut count) = (Arc::new(MemoryKeyspace::default()), 0);
    let mut restorer = stores.find(|found| found.name == store).expect(store).restorer(keyspace.clone());
    let checkpoint = Checkpoint { topic_id: Uuid::ZERO, next_offset: Offset(0) };
    for (key, value, time) in records {
        restorer.apply(&Record::new(Some(&key), value, time))?;
        if restorer.buffered_bytes() > 64 << 10 {
            restorer.commit(checkpoint)?;
        }
    }
    restorer.commit(checkpoint)?;
    keyspace.scan(&[0], &[0xff; 5], Direction::Forward, &mut |_, _| {
        count += 1;
        ControlFlow::Continue(())
    })?;
    Ok(count)
}

fn retained(time: i64) -> (Vec<u8>, Option<&'static [u8]>, i64) {
    ([&time.to_be_bytes()[..], &time.to_be_bytes(), &[0, 0, 0, 1]].concat(), Some(b"v"), time)
}

#[test]
fn state_expires_in_a_restore() {
    let value = Some(&b"v"[..]);
    let counts = [
        restore(RETAINED, (0..1000).map(retained)),
        restore(RETAINED, [0; 1000].into_iter().chain(100..110).map(retained)),
        restore("rows", (0..1000).map(|time| (vec![1], value, time))),
        restore(
            "rows",
            (0..1000_i64)
                .map(|time| ((time / 2).to_be_bytes().into(), value.filter(|_| time % 2 == 0), time)),
        ),
    ]
    .map(Result::unwrap);
    assert!(counts.iter().all(|count| (20..32).contains(count)), "{counts:?}");
}

#[test]
fn a_sequence_number_that_java_has_used_twice_replaces_no_record() {
    assert_eq!(
        restore(RETAINED, [1, 1].map(retained)).unwrap(),
        restore(RETAINED, [1, 2].map(retained)).unwrap()
    );
}

#[test]
fn damaged_changelogs_are_errors() {
    let cases: [(&str, &[u8], &[u8], i64); 10] = [
        (RETAINED, &[0; 11], b"", 0),
        (RETAINED, &[0xff; 12], b"", 0),
        (UNMATCHED, &[0; 8], &[1, 0, 0, 0, 0], 0),
        (UNMATCHED, &[2; 9], &[1, 0, 0, 0, 0], 0),
        (UNMATCHED, &[0; 9], &[1, 0x7f, 0, 0, 0], 0),
        (UNMATCHED, &[0; 9], &[1, 0, 0, 0, 1, 0, 0, 0, 0], 0),
        (UNMATCHED, &[0; 9], b"", 0),
        ("j-Buffer", &[0; 12], b"", 0),
        ("j-Buffer", &[0; 13], b"short", 0),
        ("rows", b"k", b"v", -1),
    ];
    for (store, key, value, time) in cases {
        let result = restore(store, [(key.to_vec(), Some(value), time)]);
        assert!(matches!(result, Err(StateError::Corrupt(_))), "{store} {key:?} {value:?}: {result:?}");
    }
}
