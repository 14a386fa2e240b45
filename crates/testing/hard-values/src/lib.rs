//! The values that every pair of writer and reader has to keep unchanged, or refuse.
//!
//! The table is `values.json`, which the suites in `conformance` read, too. A test adds false, null and an absent value in its own types.

fn column(name: &str) -> Vec<String> {
    let table: serde_json::Value = include_str!("../values.json").parse().expect("the table is JSON");
    let values = table[name].as_array().expect("the table has this column");
    values.iter().map(|value| value.as_str().expect("each value is a string").to_owned()).collect()
}

/// Integers as digits: the edges of each width, and some beyond 64 and 128 bits.
pub fn integers() -> Vec<String> {
    column("integers")
}

/// Those of [`integers`] that fit into 64 bits with a sign.
pub fn longs() -> Vec<i64> {
    integers().iter().filter_map(|digits| digits.parse().ok()).collect()
}

/// Decimals as digits with a point, without an exponent.
pub fn decimals() -> Vec<String> {
    column("decimals")
}

/// Doubles, with both zeros, both infinities and NaN. Compare their bits.
pub fn doubles() -> Vec<f64> {
    column("doubles").iter().map(|text| text.parse().expect("a double")).collect()
}

/// Byte strings, some of which are no UTF-8.
pub fn bytes() -> Vec<Vec<u8>> {
    let byte = |digits: &str| u8::from_str_radix(digits, 16).expect("hexadecimal digits");
    let decode = |hex: &String| (0..hex.len()).step_by(2).map(|at| byte(&hex[at..at + 2])).collect();
    column("bytes").iter().map(decode).collect()
}

/// Days as `2000-02-29`, in the proleptic Gregorian calendar.
pub fn dates() -> Vec<String> {
    column("dates")
}

/// Times in UTC as RFC 3339 writes them, with up to nine digits after the seconds.
pub fn instants() -> Vec<String> {
    column("instants")
}

/// Texts that look like other types, need escapes, or are unusual Unicode.
pub fn texts() -> Vec<String> {
    column("texts")
}

/// Endless bits for round trips, which the seed repeats (SplitMix64). `f64::from_bits` makes all doubles of them.
pub fn seeded(mut seed: u64) -> impl Iterator<Item = u64> {
    std::iter::repeat_with(move || {
        seed = seed.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (seed ^ (seed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    })
}
