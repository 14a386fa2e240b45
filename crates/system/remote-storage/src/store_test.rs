//! What the port promises, in a real directory and in the simulated store.

use std::path::Path;

use bytes::Bytes;
use io::disk::SimulatedDisk;
use io::{Blocking, Clock, Disk, Entropy};

use crate::directory::Directory;
use crate::{Cause, Fault, Key, ObjectStore, Operation, SimulatedStore};

fn key(text: &str) -> Key {
    Key::new(text).expect("a key")
}

async fn keys(store: &dyn ObjectStore, prefix: &str) -> Vec<String> {
    let (mut keys, mut after) = (Vec::new(), None);
    loop {
        let page = store.list(prefix, after).await.expect("listed");
        keys.extend(page.objects.iter().map(|it| it.key.to_string()));
        after = page.next;
        if after.is_none() {
            return keys;
        }
    }
}

async fn keeps_its_promises(store: &dyn ObjectStore) {
    let cause = async |name, range| store.get(&key(name), range).await.map_err(|error| error.cause);
    for name in ["t/1", "t-x/1", "t.y", "u/a/1"] {
        store.put(&key(name), name.into()).await.expect("written");
    }
    assert_eq!(keys(store, "t").await, ["t-x/1", "t.y", "t/1"]);
    assert_eq!(keys(store, "u/a/").await, ["u/a/1"]);
    assert_eq!(cause("t-x/1", Some(1..4)).await, Ok("-x/".into()));
    assert_eq!(cause("t-x/1", Some(1..9)).await, Err(Cause::Damaged), "beyond its end");
    assert_eq!(cause("t-x/1", Some(0..1 << 40)).await, Err(Cause::Other), "too much");

    let mut upload = store.upload(&key("v/1")).await.expect("begun");
    upload.add("one ".into()).await.expect("added");
    upload.add("two".into()).await.expect("added");
    assert_eq!((cause("v/1", None).await, keys(store, "v").await), (Err(Cause::NotFound), vec![]));
    upload.finish().await.expect("finished");
    assert_eq!(cause("v/1", None).await, Ok("one two".into()));
    store.upload(&key("w/1")).await.expect("begun").abort().await.expect("aborted");

    let mut slow = store.upload(&key("v/1")).await.expect("begun");
    slow.add("slow ".into()).await.expect("added");
    store.put(&key("v/1"), "quick".into()).await.expect("written");
    slow.add("writer".into()).await.expect("added");
    assert_eq!(cause("v/1", None).await, Ok("quick".into()));
    slow.finish().await.expect("finished");
    assert_eq!(cause("v/1", None).await, Ok("slow writer".into()));

    for _ in 0..3 {
        store.upload(&key("x/1")).await.expect("begun");
    }
    assert_eq!(keys(store, "x").await, [""; 0]);
    store.abort_uploads(&key("x/1")).await.expect("aborted");

    let all = ["t/1", "t-x/1", "t.y", "u/a/1", "v/1", "never/written"].map(key);
    store.delete(&all).await.expect("deleted");
    assert_eq!(keys(store, "").await, [""; 0]);
}

#[tokio::test]
async fn a_directory_is_a_store_and_is_left_empty() {
    let root = tempfile::tempdir().expect("a temporary directory");
    keeps_its_promises(&Directory::new(Disk::Real, Blocking::Threads, root.path().to_owned())).await;
    assert_eq!(Disk::Real.read_directory(root.path()).expect("it stays"), []);

    let unmounted = Directory::new(Disk::Real, Blocking::Threads, root.path().join("missing"));
    assert_eq!(unmounted.put(&key("a"), Bytes::new()).await.map_err(|it| it.cause), Err(Cause::NoBucket));
    assert_eq!(unmounted.get(&key("a"), None).await.map_err(|it| it.cause), Err(Cause::NoBucket));
}

#[tokio::test]
async fn the_simulated_store_is_one_and_can_lose_an_answer() {
    let store = SimulatedStore::new(Clock::simulated(0));
    keeps_its_promises(&store).await;
    store.set_fault(Operation::Put, Some(Fault::Unanswered));
    assert_eq!(store.put(&key("a"), Bytes::new()).await.map_err(|it| it.cause), Err(Cause::Away));
    assert_eq!(keys(&store, "").await, ["a"]);
}

#[tokio::test]
async fn a_long_listing_has_each_object_once() {
    let store = SimulatedStore::new(Clock::simulated(0));
    let mut names: Vec<_> = (0..1_100).map(|at| format!("t/{}/{at}", at % 7)).collect();
    for name in &names {
        store.put(&key(name), Bytes::new()).await.expect("written");
    }
    names.sort();
    assert_eq!(keys(&store, "t/").await, names);
}

#[tokio::test]
async fn a_power_cut_leaves_whole_objects_and_no_parts() {
    for seed in 0..20 {
        let (simulated, root) = (SimulatedDisk::default(), Path::new("/bucket"));
        let disk = Disk::Simulated(simulated.clone());
        disk.create_directory(root).and_then(|()| disk.sync_directory(Path::new("/"))).expect("made");
        let store = Directory::new(disk, Blocking::Inline, root.to_owned());
        for name in ["t/0/kept", "t/1/deleted"] {
            store.put(&key(name), "whole".into()).await.expect("written");
        }
        store.delete(&[key("t/1/deleted")]).await.expect("deleted");
        store.upload(&key("t/0/torn")).await.expect("begun").add("a part".into()).await.expect("added");
        simulated.crash(&Entropy::from_seed(seed));
        assert_eq!(keys(&store, "").await, ["t/0/kept"], "seed {seed}");
        assert_eq!(store.get(&key("t/0/kept"), None).await, Ok("whole".into()), "seed {seed}");
    }
}
