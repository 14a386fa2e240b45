use std::io::IoSlice;
use std::path::Path;
use std::time::Duration;

use super::TailPool;
use crate::disk::{OpenMode, SimulatedDisk, is_no_space};
use crate::{Blocking, Disk, DiskFile, Entropy};

const POOL_BYTES: usize = 128 << 10;

fn create(disk: &Disk, path: &Path, pool: &TailPool) -> DiskFile {
    disk.open(path, OpenMode::CreateNew).expect("created").with_tail(pool.clone(), path)
}

fn append(file: &DiskFile, content: &mut Vec<u8>, bytes: &[u8]) -> std::io::Result<()> {
    let (first, second) = bytes.split_at(bytes.len() / 3);
    file.append_to_tail(&mut [IoSlice::new(first), IoSlice::new(second)], content.len() as u64)?;
    content.extend_from_slice(bytes);
    Ok(())
}

fn pass(pool: &TailPool, is_tick: bool) {
    pool.plan(is_tick).into_iter().for_each(|(_, writes)| super::writer::perform(writes));
}

fn simulated() -> (SimulatedDisk, Disk, TailPool, DiskFile) {
    let (simulated, pool) = (SimulatedDisk::default(), TailPool::new(POOL_BYTES));
    let disk = Disk::Simulated(simulated.clone());
    let file = create(&disk, Path::new("file"), &pool);
    (simulated, disk, pool, file)
}

fn check_reads(file: &DiskFile, content: &[u8], entropy: &Entropy) {
    assert_eq!(file.len().expect("known"), content.len() as u64);
    let position = content.len() - entropy.below(content.len().min(POOL_BYTES) as u64 + 1) as usize;
    let mut buffer = vec![0; entropy.below(30_000) as usize];
    let wanted = &content[position..content.len().min(position + buffer.len())];
    let read = file.read_at(&mut buffer, position as u64).expect("read");
    assert!(buffer[..read] == *wanted);
    let (mut buffer, position) = (vec![0; wanted.len()], position as u64);
    assert!(!file.read_held(&mut buffer, position).expect("read") || buffer == wanted);
    assert!(!file.read_tail(&mut buffer, position) || buffer == wanted);
    assert!(file.tail_pieces(position, wanted.len()).is_none_or(|pieces| pieces.concat() == wanted));
}

/// Three files share a pool that is too small for them.
fn run_seed(disk: &Disk, directory: &Path, seed: u64) {
    let (entropy, pool) = (Entropy::from_seed(seed), TailPool::new(POOL_BYTES));
    let mut files = [0, 1, 2].map(|number| {
        let path = directory.join(format!("{seed}-{number}"));
        (create(disk, &path, &pool), Vec::new(), path)
    });
    for step in 0..300_u64 {
        let (file, content, path) = &mut files[entropy.below(3) as usize];
        let length = 1 + entropy.below([100, 4096, 40_000][entropy.below(3) as usize]);
        let bytes = Vec::from_iter((0..length).map(|index| ((index + step) % 251) as u8));
        match entropy.below(24) {
            0 => {
                file.sync().expect("synced");
                assert!(disk.read(path).expect("read") == *content, "{seed}");
            }
            1 => {
                content.truncate(content.len().saturating_sub(bytes.len()));
                file.set_len(content.len() as u64).expect("truncated");
            }
            2 => {
                file.append(&mut [IoSlice::new(&bytes)], content.len() as u64).expect("written");
                content.extend(bytes);
                assert!(disk.read(path).expect("read") == *content, "{seed}");
            }
            3 => pass(&pool, true),
            4..8 => pass(&pool, false),
            _ => append(file, content, &bytes).expect("appended"),
        }
        check_reads(file, content, &entropy);
        assert!(content.starts_with(&disk.read(path).expect("read")), "the file is never padded: {seed}");
        assert!(pool.used_bytes() <= POOL_BYTES);
    }
    drop(files);
    assert_eq!(pool.used_bytes(), 0);
}

#[test]
fn a_file_with_a_tail_reads_like_one_without() {
    (0..12).for_each(|seed| run_seed(&Disk::Simulated(SimulatedDisk::default()), Path::new(""), seed));
    let directory = tempfile::tempdir().expect("a directory");
    (0..3).for_each(|seed| run_seed(&Disk::Real, directory.path(), seed));
}

#[test]
fn an_append_and_its_readers_do_not_touch_the_disk() {
    let (simulated, _, _, file) = simulated();
    let (_held, mut content) = ((simulated.hold_writes(), simulated.hold_reads()), Vec::new());
    append(&file, &mut content, &[7; 10_000]).expect("appended");
    assert_eq!(file.tail_pieces(10, 9_990).expect("in memory").concat(), content[10..]);
    assert!(file.holds(0, 10_000) && file.read_held(&mut [0; 10_000], 0).expect("read"));
}

#[test]
fn a_full_disk_rejects_an_append_and_takes_all_earlier_ones() {
    let (simulated, disk, _, file) = simulated();
    simulated.set_bytes_left(Some(50_000));
    let mut content = Vec::new();
    let error = std::iter::repeat_with(|| append(&file, &mut content, &[7; 999])).find_map(Result::err);
    assert!(error.is_some_and(|error| is_no_space(&error)));
    assert!(content.len() > 48_000, "the reserved blocks are used: {}", content.len());
    file.set_len(content.len() as u64).expect("truncated");
    assert!(disk.read(Path::new("file")).expect("read") == content);
}

#[test]
fn a_failed_write_keeps_its_bytes_and_fails_the_next_append() {
    let (simulated, disk, pool, file) = simulated();
    let mut content = Vec::new();
    append(&file, &mut content, &[7; 20_000]).expect("appended");
    append(&file, &mut content, &[8; 20_000]).expect("appended");
    simulated.lose(Path::new("file"));
    (0..2).for_each(|_| pass(&pool, true));
    assert!(append(&file, &mut content, &[9]).is_err() && file.sync().is_err());
    simulated.bring_back(Path::new("file"));
    file.sync().expect("synced");
    assert!(disk.read(Path::new("file")).expect("read") == content);
}

#[tokio::test(start_paused = true)]
async fn an_idle_tail_reaches_its_file_within_a_second_and_a_growing_one_within_five() {
    let (_, disk, pool, file) = simulated();
    let (_task, mut content) = (crate::spawn(pool.clone().run(Blocking::Inline)), Vec::new());
    let in_file = || disk.read(Path::new("file")).expect("read").len();
    append(&file, &mut content, &[7; 1000]).expect("appended");
    assert_eq!((in_file(), pool.used_bytes()), (1000, 0), "the load is light");
    append(&file, &mut content, &[7; 2000]).expect("appended");
    assert_eq!((in_file(), pool.used_bytes() > 0), (1000, true));
    tokio::time::sleep(Duration::from_secs(1)).await;
    assert_eq!((in_file(), pool.used_bytes()), (3000, 0));
    append(&file, &mut content, &[7; 3000]).expect("appended");
    for _ in 0..50 {
        append(&file, &mut content, b"x").expect("appended");
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    assert!((6040..6050).contains(&in_file()), "{}", in_file());
}

#[tokio::test(start_paused = true)]
async fn tails_that_begin_together_are_written_at_the_rate_of_their_appends() {
    let (disk, pool) = (Disk::Simulated(SimulatedDisk::default()), TailPool::new(64 << 20));
    let _task = crate::spawn(pool.clone().run(Blocking::Inline));
    let paths = Vec::from_iter((0..50).map(|number| std::path::PathBuf::from(number.to_string())));
    let files = Vec::from_iter(paths.iter().map(|path| create(&disk, path, &pool)));
    let length = |path| disk.open(path, OpenMode::Read).and_then(|file| file.len()).expect("known");
    // 5 MB/s for ten seconds.
    let mut written = Vec::new();
    for step in 0..100 {
        for file in &files {
            file.append_to_tail(&mut [IoSlice::new(&[7; 10_000])], step * 10_000).expect("appended");
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
        written.push(paths.iter().map(|path| length(path)).sum::<u64>());
    }
    let burst = written.array_windows().map(|[before, after]| after - before).max();
    assert!(burst < Some(5_000_000) && written[99] > 35_000_000, "{written:?}");
}

#[tokio::test(start_paused = true)]
async fn a_larger_pool_needs_no_higher_load() {
    let pool = TailPool::new(1 << 30);
    assert!(!pool.wants(500_000));
    assert!(pool.wants(600_000));
}

#[tokio::test]
async fn a_disk_that_hangs_holds_up_neither_appends_nor_other_disks() {
    let (hanging, _, pool, file) = simulated();
    let other_disk = SimulatedDisk::default();
    let other = create(&Disk::Simulated(other_disk.clone()), Path::new("other"), &pool);
    let (held, other_held, mut content) = (hanging.hold_writes(), other_disk.hold_writes(), Vec::new());
    let _task = crate::spawn(pool.clone().run(Blocking::Threads));
    for _ in 0..3 {
        append(&file, &mut content, &[7; 10_000]).expect("appended");
    }
    let held = Blocking::Threads
        .run(move || {
            held.wait_for_one();
            held
        })
        .await;
    assert!(!file.would_wait(100, true), "its blocks are reserved");
    append(&file, &mut content, &[7; 100]).expect("appended");
    assert!(file.would_wait(100, false) && file.would_wait(50_000, true));
    append(&other, &mut Vec::new(), &[8; 30_000]).expect("appended");
    Blocking::Threads.run(move || other_held.wait_for_one()).await;
    drop(held);
}
