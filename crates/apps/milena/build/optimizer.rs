//! Stops a build whose compiler has the bug rust-lang/rust#158206. `.cargo/config.toml` turns the faulty pass off, but `RUSTFLAGS`
//! replaces that file's flags, and `cargo install --git` does not read it.

use std::env::var;
use std::path::Path;
use std::process::Command;

/// Fails if the optimiser drops a comparison that decides a branch and has a second use.
const PROBE: &str = "
#[inline(always)]
fn is_sign(count: &mut usize, byte: u8) -> bool {
    let is_sign = byte == b'-';
    *count += is_sign as usize;
    is_sign
}

#[inline(never)]
fn digit(count: &mut usize, text: &[u8]) -> u8 {
    if is_sign(count, text[0]) { text[1] } else { 7 }
}

fn main() {
    let mut count = 0;
    digit(&mut count, std::hint::black_box(b\"-1\"));
    assert_eq!(count, 1);
}
";

/// Compiles and runs the probe with the `-Z` flags of this build. The other flags may be for another target.
pub(crate) fn check() {
    let of_cargo = |name| var(name).expect("Cargo sets it");
    let source = Path::new(&of_cargo("OUT_DIR")).join("probe.rs");
    let probe = source.with_extension("");
    std::fs::write(&source, PROBE).expect("OUT_DIR is writable");
    let flags = of_cargo("CARGO_ENCODED_RUSTFLAGS");
    let mut rustc = Command::new(of_cargo("RUSTC"));
    rustc.args(flags.split('\x1f').filter(|flag| flag.starts_with("-Zmir-")));
    rustc.arg("-Copt-level=3").arg(&source).arg("-o").arg(&probe);
    assert!(rustc.status().is_ok_and(|it| it.success()), "{rustc:?} failed");
    if !Command::new(probe).output().expect("the probe starts").status.success() {
        println!(
            "cargo::error=this compiler miscompiles comparisons (rust-lang/rust#158206). Build in a clone without RUSTFLAGS, or set \
             RUSTC_BOOTSTRAP=1 and add -Zmir-enable-passes=-SimplifyComparisonIntegral to RUSTFLAGS"
        );
    }
}
