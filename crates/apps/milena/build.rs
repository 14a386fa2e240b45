//! Links `src/musl.rs`. The Connect worker uses both files, too.

fn main() {
    println!("cargo:rerun-if-env-changed=TARGET");
    println!("cargo:rustc-check-cfg=cfg(wraps_musl)");
    let is = |variable: &str, value| std::env::var(variable).is_ok_and(|it| it == value);
    // Code without optimisation calls `memcpy` for the smallest copy, so the wrapper would call itself.
    if is("TARGET", "x86_64-unknown-linux-musl") && !is("OPT_LEVEL", "0") {
        println!("cargo:rustc-cfg=wraps_musl");
        println!("cargo:rustc-link-arg-bins=-Wl,--wrap=memcpy,--wrap=memmove,--wrap=memcmp,--wrap=bcmp");
    }
}
