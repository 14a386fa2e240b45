//! Damaged changelog records, records of repartition topics, and metadata of offsets never cause a panic.

use std::collections::BTreeSet;
use std::rc::Rc;

use topology::*;
use types::base64;

use super::cluster::Cluster;
use super::programs::programs;
use super::worker::{Worker, finish};
use super::{Random, seeds};

const EXTREMES: &[i64] = &[i64::MIN, i64::MIN + 1, -2, -1, 0, 1 << 40, i64::MAX - 1, i64::MAX];

#[test]
fn damage_gives_an_error_or_a_result_but_no_panic() -> Result<(), BoxError> {
    let (mut panics, mut stages) = (Vec::new(), BTreeSet::new());
    for (number, (name, _, topology)) in (0..).zip(programs()) {
        // The tasks stop halfway, so that they have state, and records wait in the repartition topics.
        let mut halfway = Cluster::with_input(1, 1, 24);
        let mut workers = Worker::start_all(&topology, &halfway, 0)?;
        for _ in 0..3 {
            for worker in workers.iter_mut().rev() {
                worker.process(&halfway, 5)?;
                worker.commit(&mut halfway)?;
            }
        }
        for seed in seeds(60) {
            let mut cluster = halfway.clone();
            damage(&mut cluster, &mut Random::new(seed * 100 + number));
            let result = Worker::start_all(&topology, &cluster, seed as usize % 2 * 1000)
                .and_then(|mut workers| finish(&mut workers, &mut cluster));
            stages.insert(result.as_ref().err().map(|error| error.stage));
            if let Err(error @ TaskError { stage: Stage::Panic, .. }) = result {
                panics.push(format!("{name}, seed {seed}: {error}"));
                break;
            }
        }
    }
    assert!(panics.is_empty(), "{}", panics.join("\n"));
    let expected = [None, Some(Stage::Decoding), Some(Stage::Reading), Some(Stage::State)];
    assert!(stages.is_superset(&expected.into()), "{stages:?}");
    Ok(())
}

#[test]
fn a_key_that_no_store_can_take_never_reaches_the_changelog() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.stream::<Vec<u8>, i32>("in").group_by_key().count("counts").to("out");
    let mut driver = TestDriver::new(&app.build()?);
    let error = driver.send("in", vec![7_u8; 70_000], 1).unwrap_err().to_string();
    assert!(error.contains("offset 0: a key needs 70005 bytes"), "{error}");
    assert_eq!(driver.read::<Vec<u8>, i64>("app-counts-changelog")?, []);
    Ok(())
}

fn damage(cluster: &mut Cluster, random: &mut Random) {
    let internal = cluster.logs.iter_mut().filter(|(partition, _)| partition.topic.starts_with("app-"));
    // Earlier records are mostly replaced or consumed.
    let mut records = Vec::from_iter(internal.flat_map(|(_, log)| log.iter_mut().rev().take(5)));
    let index = random.below(records.len());
    let record = Rc::make_mut(&mut records[index].1);
    match random.below(16) {
        0 => record.key = None,
        1 => record.value = None,
        2 => record.headers = Headers::default(),
        3..5 => record.timestamp = random.pick(EXTREMES),
        5..8 => mutate(record.key.get_or_insert_default(), random),
        8..12 => mutate(record.value.get_or_insert_default(), random),
        _ => {
            let index = random.below(cluster.offsets.len());
            let metadata =
                &mut cluster.offsets.values_mut().nth(index).expect("the index is in range").metadata;
            let mut bytes = base64::decode_data(metadata.as_str()).expect("a task has written it");
            mutate(&mut bytes, random);
            *metadata = base64::encode(&bytes);
        }
    }
}

fn mutate(bytes: &mut Vec<u8>, random: &mut Random) {
    let anywhere = random.below(bytes.len() + 1);
    let (at, new) = match random.below(8) {
        0 => return bytes.truncate(anywhere),
        1 => return bytes.insert(anywhere, random.below(256) as u8),
        2 => (anywhere, vec![random.below(256) as u8]),
        3 => (anywhere, random.pick(&[i32::MIN, -2, -1, 0, i32::MAX]).to_be_bytes().into()),
        // Times are mostly at these places.
        _ => (
            random.pick(&[anywhere, 0, 1, 4, bytes.len().saturating_sub(8)]),
            random.pick(EXTREMES).to_be_bytes().into(),
        ),
    };
    bytes.iter_mut().skip(at).zip(new).for_each(|(byte, new)| *byte = new);
}
