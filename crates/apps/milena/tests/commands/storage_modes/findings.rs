//! What `why`, `doctor`, the metrics and the dumps show.

use super::{Place, produce, shows, tier, wait_until, words};
use crate::commands::tiers::metric;

/// Otherwise a slow disk could turn pointers into whole batches.
const ONLY_POINTERS: &str = "milena.diskless.fallback.enable=false";

#[test]
fn dumps_show_pointers_and_warnings_count_their_batches() {
    let place = Place::new();
    let node = place.first(&[ONLY_POINTERS]);
    produce(&node, "t", &"x".repeat(100_000));
    for (line, text) in [
        ("log dump a/t-0 --records", "points to 100072 bytes (none) at 0 of the shared object 0"),
        ("log dump a/t-0 --records -o json", r#""position":0,"size":100072,"codec":"none""#),
        (
            "kafka dump-log --print-data-log --files a/t-0/00000000000000000000.log",
            "position: 0 size: 100072 compresscodec: none",
        ),
    ] {
        let told = place.run(line);
        assert!(told.code == Some(0) && told.out.contains(text), "{told:?}");
    }
    assert!(
        place
            .run("log dump a/t-0 --format %s")
            .err
            .contains("the records of 1 pointer are in remote storage")
    );
    wait_until("the loss is counted", &|| {
        node.ask(&words("topic delete t --dry-run")).err.contains("about 100.0 kB")
    });
    wait_until("the batch is filled", &|| metric(&node, "milena_diskless_scratch_bytes") == Some(100_072.0));
    assert!(metric(&node, "milena_diskless_uploaded_bytes_total") >= Some(100_072.0));
    wait_until("the tail is saved", &|| tier(&node)["unsaved_offsets"] == 0);
}

#[test]
fn an_outage_of_the_store_and_its_fallback_are_found() {
    let place = Place::new();
    let node = place.first(&["milena.backup.tail.interval.ms=100", "milena.backup.interval.ms=0"]);
    produce(&node, "t", "x");
    wait_until("the tail is saved", &|| tier(&node)["unsaved_offsets"] == 0);
    let fallback_bytes = || metric(&node, "milena_diskless_fallback_bytes_total").unwrap_or(0.0) as u64;
    let before = fallback_bytes();
    std::fs::rename(place.path("bucket"), place.path("away")).expect("moved");
    produce(&node, "t", "x");
    let found = shows(&node, "doctor", "[partition.diskless-store-away]");
    assert!(found.contains("[partition.diskless-fallback]"), "{found}");
    assert_eq!(fallback_bytes(), before + 69);
    assert_eq!(metric(&node, "milena_diskless_store_away"), Some(1.0));
    assert_eq!(tier(&node)["unsaved_offsets"], 1);
    std::fs::rename(place.path("away"), place.path("bucket")).expect("moved");
    wait_until("the store is back", &|| metric(&node, "milena_diskless_store_away") == Some(0.0));
}

#[test]
fn commands_in_the_zone_of_a_follower_reach_the_leader_and_see_all_brokers() {
    let (place, settings) = (Place::new(), ["milena.diskless.zones=b=127.0.0.0/8", ONLY_POINTERS]);
    let node = place.first(&settings);
    let _second = place.second(&node, &settings);
    assert!(node.done(&words("kafka topics --describe --topic t")).contains("Leader: 1"));
    wait_until("the producer is named", &|| {
        produce(&node, "t -X batch.size=100 -X client.id=small", &format!("{:99}\n", 0).repeat(30));
        node.done(&words("why partition t-0"))
            .contains("at node 2, client small at /127.0.0.1 sends batches of")
    });
    produce(&node, "t -X client.id=milena_zone=none", &format!("{:60000}\n", 0).repeat(20));
    shows(&node, "doctor", "t-0: at node 1, client milena_zone=none at /127.0.0.1 has written or read 12");
    let told = tier(&node);
    assert!(told["unknown_zone_bytes"].as_i64() > Some(1_200_000), "{told}");
    assert!((30 * 2 * 104..600_000).contains(&told["cross_zone_bytes"].as_i64().expect("counted")), "{told}");
    assert!(metric(&node, "milena_diskless_unknown_zone_bytes_total") > Some(1_200_000.0));
    assert!(metric(&node, "milena_diskless_cross_zone_bytes_total") >= Some(30.0 * 104.0));
    assert!(told["bills_note"].as_str().is_some_and(|note| note.contains("too low")), "{told}");
    let disks = |mode: usize| told["bills"][mode]["disks"].as_f64().expect("estimated");
    assert!((disks(0) / 0.08 * f64::from(1 << 30)) > 2_400_000.0 && told["mode"] == "diskless", "{told}");
    node.done(&words("partition producers t-0"));
    node.done(&words("topic empty t"));
    assert_eq!(tier(&node)["partitions"][0]["earliest"], told["partitions"][0]["end"]);
}

#[test]
fn a_stopped_replica_is_named_when_it_keeps_the_objects() {
    let place = Place::new();
    let node = place.first(&[ONLY_POINTERS]);
    let second = place.second(&node, &[]);
    produce(&node, "t", "x");
    // Each setting is a record of the metadata log, and 512 records are a generation.
    let settings: Vec<_> =
        (0..1024).map(|number| format!("listener.name.l{number}.max.connections=1")).collect();
    node.done(&words(&format!(
        "kafka configs --alter --entity-type brokers --entity-default --add-config {}",
        settings.join(",")
    )));
    shows(&node, "why partition t-0", "[partition.diskless-holds-floor]");
    let floor = metric(&node, "milena_diskless_floor");
    assert!(floor.is_some() && floor < metric(&node, "milena_diskless_generation"), "{floor:?}");
    second.stop();
    let found = shows(&node, "doctor", "t-0: replica 2 has not reported");
    assert!(found.contains("each day adds"), "{found}");
    assert_eq!(metric(&node, "milena_diskless_collection_stopped"), Some(1.0));
}
