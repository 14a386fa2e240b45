//! The static programs.
//!
//! Both are built in one directory and with the same flags, so that the worker reuses those crates of `milena` whose features the
//! libraries of Iceberg do not change.

use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, ensure};

use super::architecture::Architecture;
use crate::command::{cargo_program, root, run, target_directory};
use crate::program::Program;

/// Packs relocations, and keeps one of several identical functions or constants. Unlike lld, mold also merges functions that have landing
/// pads, if it may merge their exception tables.
const SMALL_LINKING: [&str; 2] =
    ["-fuse-ld=mold", "-Wl,--icf=all,--ignore-data-address-equality,-z,pack-relative-relocs"];

/// Builds a program and says where it is.
///
/// # Errors
/// When the target or its C compiler is not there, or the build fails.
pub fn binary(program: Program, architecture: Architecture, profile: &str) -> anyhow::Result<PathBuf> {
    let target = architecture.target();
    let is_native = architecture.emulator().is_none();
    if is_native {
        ensure!(has("musl-gcc"), "musl-gcc is not installed: apt install musl-tools");
    } else {
        // It brings a C compiler and a linker for every processor.
        ensure!(has("cargo-zigbuild"), "cargo-zigbuild is not installed: pipx install cargo-zigbuild");
    }
    if has("rustup") {
        run("rustup", ["target", "add", target])?;
    }
    let cargo = if is_native { cargo_program() } else { "cargo-zigbuild".to_owned() };
    // With paths of this machine in panic messages, the program would differ between machines.
    let cargo_home = std::env::var("CARGO_HOME")
        .or_else(|_| std::env::var("HOME").map(|home| format!("{home}/.cargo")))?;
    // In `target` itself, cargo would keep the build scripts of the profile `dist` in `target/dist`, which each release replaces.
    let built = std::path::absolute(target_directory())?.join("dist-build");
    // If several prefixes match a path, the last one is replaced.
    let prefixes = [(root(), "."), (PathBuf::from(cargo_home), "cargo"), (built.clone(), "target")];
    let remapped =
        |option: &str| prefixes.each_ref().map(|(from, to)| format!("{option}={}={to}", from.display()));
    let mut flags = remapped("--remap-path-prefix").to_vec();
    flags.push("-Ctarget-feature=+crt-static".to_owned());
    // The compiler's own thresholds, 225 and 325, make hot crates larger. `-inline-threshold` would also raise those of crates built for size.
    flags.push("-Cllvm-args=-inlinedefault-threshold=125 -inlinehint-threshold=125".to_owned());
    // Copies of a generic function often differ only in the functions that they call.
    flags.push("-Cllvm-args=-enable-global-merge-func".to_owned());
    // The unwind tables become smaller, and profilers get call stacks.
    flags.push("-Cforce-frame-pointers=yes".to_owned());
    // The linker of cargo-zigbuild has other options.
    if is_native {
        ensure!(has("mold"), "mold is not installed: apt install mold");
        flags.extend(SMALL_LINKING.map(|argument| format!("-Clink-arg={argument}")));
    }
    let own_c_flags = std::env::var("TARGET_CFLAGS").unwrap_or_default();
    let c_flags = remapped("-ffile-prefix-map").map(|flag| format!("'{}'", flag.replace('\'', r"'\''")));
    let variables = [
        format!("TARGET_CFLAGS={own_c_flags} {}", c_flags.join(" ")),
        "CC_SHELL_ESCAPED_FLAGS=1".to_owned(),
        format!("CARGO_TARGET_DIR={}", built.display()),
    ];
    // Cargo splits the flags of a variable at spaces, which paths may contain. It does not split those of a list.
    let flags = format!("--config=target.{target}.rustflags={}", serde_json::to_string(&flags)?);
    let mut arguments =
        vec!["--locked", "--package", program.name(), "--target", target, "--profile", profile];
    arguments.extend(program.cargo_options());
    let build = if program == Program::Worker && profile == "dist" {
        // Thin LTO uses all cores. With another `lto` in the profile, cargo would compile every library again.
        arguments.extend(["--bin", program.name(), "--", "-Clto=thin"]);
        "rustc"
    } else if is_native {
        "build"
    } else {
        "zigbuild"
    };
    run("env", variables.iter().map(String::as_str).chain([&cargo, build, &flags]).chain(arguments))?;
    let directory = if profile == "dev" { "debug" } else { profile };
    Ok(built.join(target).join(directory).join(program.name()))
}

/// The modification time of every file.
///
/// # Errors
/// If `SOURCE_DATE_EPOCH` is not a number, or it is not set and git does not know the time of the last commit.
pub fn epoch() -> anyhow::Result<u64> {
    if let Ok(set) = std::env::var("SOURCE_DATE_EPOCH") {
        return set.parse().context("SOURCE_DATE_EPOCH is not a number of seconds");
    }
    let told = Command::new("git").args(["log", "-1", "--format=%ct"]).current_dir(root()).output()?;
    let told = String::from_utf8_lossy(&told.stdout).trim().to_owned();
    told.parse().context("git does not know the time of the last commit: set SOURCE_DATE_EPOCH")
}

fn has(program: &str) -> bool {
    let found = |directory: PathBuf| directory.join(program).is_file();
    std::env::var_os("PATH").is_some_and(|path| std::env::split_paths(&path).any(found))
}
