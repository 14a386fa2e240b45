//! Links `src/copies.rs`.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-check-cfg=cfg(wraps_copies)");
    let is = |variable: &str, value| std::env::var(variable).is_ok_and(|it| it == value);
    // Code without optimisation calls `memcpy` for the smallest copy, so the wrapper would call itself.
    if is("TARGET", "x86_64-unknown-linux-musl") && !is("OPT_LEVEL", "0") {
        println!("cargo:rustc-cfg=wraps_copies");
        println!("cargo:rustc-link-arg=-Wl,--wrap=memcpy,--wrap=memmove");
    }
}
