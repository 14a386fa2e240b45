//! How often a join decodes the rows of its table.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

struct Counting(Arc<AtomicUsize>);

impl Codec<String> for Counting {
    fn encode(&self, value: &String, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        Text.encode(value, out, place)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<String, CodecError> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Text.decode(bytes, place)
    }
}

fn joining(store: Store<i64, String>, cache_bytes: usize) -> TestDriver {
    let topology = build(|app| {
        app.stream::<i64, i64>("in").left_join(&app.table(store, "rows"), |_, row| row).to("out");
    });
    TestDriver::with(&topology, TestOptions::new().cache_bytes_max(cache_bytes))
}

#[test]
fn a_frequent_row_is_decoded_twice_unless_it_is_long_or_has_no_cache() {
    let decodings = |row_bytes: usize, cache_bytes: usize| {
        let count = Arc::new(AtomicUsize::new(0));
        let mut driver = joining(Store::with_codec("rows", Counting(count.clone())), cache_bytes);
        driver.send("rows", 1_i64, "x".repeat(row_bytes)).unwrap();
        count.store(0, Ordering::Relaxed);
        driver.send_all("in", [(1_i64, 0_i64); 9]).unwrap();
        count.load(Ordering::Relaxed)
    };
    assert_eq!([decodings(100, 1 << 20), decodings(5000, 1 << 20), decodings(100, 0)], [2, 9, 9]);
}

#[test]
fn a_join_gets_the_current_row_while_rows_change_and_displace_each_other() {
    let (mut driver, mut dice) = (joining(Store::new("rows"), 64 << 10), Dice(0));
    let mut rows: [Word; 4] = Default::default();
    for step in 0..400 {
        let key = dice.below(4);
        let row = &mut rows[key as usize];
        if dice.below(8) == 0 {
            *row = (dice.below(4) > 0).then(|| format!("{step:100}"));
            driver.send("rows", key, row.clone()).unwrap();
        }
        driver.send("in", key, 0_i64).unwrap();
        assert_eq!(driver.read::<i64, Word>("out").unwrap(), [(key, row.clone())]);
    }
}
