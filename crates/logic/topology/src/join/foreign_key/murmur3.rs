//! Austin Appleby's MurmurHash3, in the variant x64 with 128 bits.

/// The seed of Kafka Streams.
const SEED: u64 = 104_729;
const C1: u64 = 0x87c3_7b91_1142_53d5;
const C2: u64 = 0x4cf5_ad43_2745_937f;

/// The first half of the hash is in the upper bits.
pub(super) fn murmur3(bytes: &[u8]) -> u128 {
    let (blocks, tail) = bytes.as_chunks();
    let (mut first, mut second) = (SEED, SEED);
    for (low, high) in blocks.iter().map(scramble) {
        first = (first ^ low).rotate_left(27).wrapping_add(second).wrapping_mul(5).wrapping_add(0x52dc_e729);
        second =
            (second ^ high).rotate_left(31).wrapping_add(first).wrapping_mul(5).wrapping_add(0x3849_5ab5);
    }
    let mut last = [0; 16];
    last[..tail.len()].copy_from_slice(tail);
    let ((low, high), length) = (scramble(&last), bytes.len() as u64);
    let [first, second] =
        add_mutually(add_mutually([first ^ low ^ length, second ^ high ^ length]).map(avalanche));
    u128::from(first) << 64 | u128::from(second)
}

fn scramble(block: &[u8; 16]) -> (u64, u64) {
    let block = u128::from_le_bytes(*block);
    let (low, high) = (block as u64, (block >> 64) as u64);
    (
        low.wrapping_mul(C1).rotate_left(31).wrapping_mul(C2),
        high.wrapping_mul(C2).rotate_left(33).wrapping_mul(C1),
    )
}

fn add_mutually([first, second]: [u64; 2]) -> [u64; 2] {
    let sum = first.wrapping_add(second);
    [sum, sum.wrapping_add(second)]
}

fn avalanche(half: u64) -> u64 {
    let fold = |half: u64| half ^ half >> 33;
    fold(fold(fold(half).wrapping_mul(0xff51_afd7_ed55_8ccd)).wrapping_mul(0xc4ce_b9fe_1a85_ec53))
}
