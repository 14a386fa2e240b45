//! Links `src/memmove.rs`.

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    let is = |variable: &str, value| std::env::var(variable).is_ok_and(|it| it == value);
    if is("CARGO_CFG_TARGET_ENV", "musl") && is("CARGO_CFG_TARGET_ARCH", "x86_64") {
        println!("cargo:rustc-link-arg-bins=-Wl,--wrap=memmove");
    }
}
