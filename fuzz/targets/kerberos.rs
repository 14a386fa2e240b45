//! Kerberos' messages, their decrypted parts, and its files: read or refused, and never as another user.
//!
//! The first byte picks a valid message. The rest replaces it, or is combined with it by XOR, so that no seeds are needed.
#![no_main]

use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [choice, start, rest @ ..] = input else { return };
    let _ = kerberos::testing::read_changed(*choice, &|mut valid| {
        if choice & 0x10 != 0 {
            return rest.to_vec();
        }
        valid.iter_mut().skip(usize::from(*start)).zip(rest).for_each(|(byte, mask)| *byte ^= mask);
        valid
    });
});
