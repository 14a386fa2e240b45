//! The keyspace on disk behaves as the one in memory.

use std::collections::BTreeMap;

use state_store::Database;
use topology::runtime::{Direction, KEY_BYTES_MAX, Keyspace, MemoryKeyspace};

use crate::{MEMORY_BYTES, all, batch, scan, task};

struct Random(u64);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 += 1;
        types::murmur2(&self.0.to_be_bytes()) as usize % end
    }

    /// Many keys are prefixes of others.
    fn key(&mut self) -> Vec<u8> {
        (0..=self.below(6)).map(|_| [0, 1, 7, 255][self.below(4)]).collect()
    }
}

#[test]
fn any_writes_wipes_and_restarts_agree_with_memory_and_keep_the_budget() {
    let (folder, mut random) = (tempfile::tempdir().unwrap(), Random(0));
    let mut models = BTreeMap::<_, MemoryKeyspace>::new();
    for _ in 0..6 {
        let database = Database::open(folder.path(), MEMORY_BYTES).unwrap();
        assert_eq!(database.tasks(), Vec::from_iter(models.keys().copied()));
        for (task, model) in &models {
            assert_eq!(all(&*database.keyspace(*task).unwrap()).unwrap(), all(model).unwrap());
        }
        for _ in 0..60 {
            let task = task(8 + random.below(3) as i32);
            if random.below(50) == 0 {
                database.wipe(task).unwrap();
                models.remove(&task);
                continue;
            }
            let (disk, model) = (database.keyspace(task).unwrap(), models.entry(task).or_default());
            let rows = if random.below(20) == 0 { 500 } else { random.below(80) };
            let row = |row| (random.key(), (random.below(3) > 0).then(|| vec![row as u8; random.below(200)]));
            let batch = Vec::from_iter(BTreeMap::from_iter((0..rows).map(row)));
            let (mut keys, rows_max) = ([random.key(), random.key()], 1 + random.below(40));
            keys.sort();
            keys[1].push(0);
            let [found, expected] = [&*disk, model as &dyn Keyspace].map(|keyspace| {
                keyspace.write(batch.clone()).unwrap();
                let mut value = vec![9];
                let scans = [Direction::Forward, Direction::Backward]
                    .map(|direction| scan(keyspace, [&keys[0], &keys[1]], direction, rows_max).unwrap());
                (keyspace.get(&keys[0], &mut value).unwrap(), value, scans)
            });
            assert_eq!(found, expected);
            assert!(database.memory_bytes() <= MEMORY_BYTES, "{}", database.memory_bytes());
        }
    }
}

#[test]
fn a_reader_sees_only_whole_batches() {
    let folder = tempfile::tempdir().unwrap();
    let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().global_keyspace().unwrap();
    keyspace.write(batch(100, 0)).unwrap();
    std::thread::scope(|threads| {
        threads.spawn(|| (1..50).for_each(|value| keyspace.write(batch(100, value)).unwrap()));
        for _ in 0..100 {
            let rows = all(&*keyspace).unwrap();
            assert_eq!(rows.iter().filter(|row| row.1 == rows[0].1).count(), 100);
        }
    });
}

#[test]
fn a_key_beyond_the_limit_can_be_looked_for_but_not_written() {
    let folder = tempfile::tempdir().unwrap();
    let keyspace = Database::open(folder.path(), MEMORY_BYTES).unwrap().keyspace(task(0)).unwrap();
    let (longest, beyond) = (vec![(vec![7; KEY_BYTES_MAX], Some(vec![1]))], vec![7; 70_000]);
    let error = keyspace.write(vec![(vec![1], Some(vec![])), (beyond.clone(), Some(vec![]))]).unwrap_err();
    assert!(error.to_string().contains("a key of 70000 bytes"), "{error}");
    keyspace.write(longest.clone()).unwrap();
    assert!(!keyspace.get(&beyond, &mut Vec::new()).unwrap());
    let between = |from: &[u8], to: &[u8]| scan(&*keyspace, [from, to], Direction::Forward, 9).unwrap();
    assert_eq!(between(&[0], &beyond), longest);
    assert_eq!(between(&beyond, &[8]), []);
    assert_eq!(between(&beyond[1..], &beyond), []);
}

#[test]
fn a_task_that_returns_after_a_wipe_and_a_restart_keeps_its_new_state() {
    let folder = tempfile::tempdir().unwrap();
    let open = || Database::open(folder.path(), MEMORY_BYTES).unwrap();
    for round in 0..3 {
        open().keyspace(task(0)).unwrap().write(batch(9 - round, round)).unwrap();
        let database = open();
        let keyspace = database.keyspace(task(0)).unwrap();
        assert_eq!(all(&*keyspace).unwrap(), batch(9 - round, round));
        database.wipe(task(0)).unwrap();
        assert!(all(&*keyspace).is_err() && keyspace.write(batch(1, 0)).is_err());
    }
}
