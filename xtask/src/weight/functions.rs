//! The functions in a library or program, as `nm` of GNU binutils lists them.

use std::path::Path;
use std::process::Command;

use anyhow::{Context, ensure};

/// The machine code of one function, or of one copy of a generic function.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Function {
    /// Its path, which all copies share.
    pub(super) name: String,
    pub(super) bytes: u64,
}

pub(super) fn read(file: &Path) -> anyhow::Result<Vec<Function>> {
    let listed = Command::new("nm")
        .args(["--defined-only", "--print-size", "--demangle"])
        .arg(file)
        .output()
        .context("cannot start nm: apt install binutils")?;
    ensure!(listed.status.success(), "nm {}: {}", file.display(), String::from_utf8_lossy(&listed.stderr));
    Ok(String::from_utf8_lossy(&listed.stdout).lines().filter_map(parse).collect())
}

/// A line is `ADDRESS SIZE KIND NAME`; code has the kinds `t` and `w`.
fn parse(line: &str) -> Option<Function> {
    let [_address, size, kind, name] = line.splitn(4, ' ').collect::<Vec<_>>().try_into().ok()?;
    let bytes = u64::from_str_radix(size, 16).ok()?;
    ["t", "T", "w", "W"].contains(&kind).then(|| Function { name: without_arguments(name).to_owned(), bytes })
}

/// Symbols in the v0 format end with the function's generic arguments.
fn without_arguments(name: &str) -> &str {
    let mut depth = 0;
    for (at, letter) in name.char_indices() {
        match letter {
            '<' if depth == 0 && name.ends_with('>') && name[..at].ends_with("::") => return &name[..at - 2],
            '<' => depth += 1,
            '>' if !name[..at].ends_with('-') => depth -= 1,
            _ => {}
        }
    }
    name
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_of_a_function_have_one_name() {
        let names = ["a::sort::<u8>", "<Tree<fn() -> b::<u8>>>::insert::<u8>", "<Tree<u8>>::get"];
        assert_eq!(
            names.map(without_arguments),
            ["a::sort", "<Tree<fn() -> b::<u8>>>::insert", "<Tree<u8>>::get"]
        );
    }

    #[test]
    fn only_code_counts() {
        let function = Function { name: "<T as Trait>::f".to_owned(), bytes: 26 };
        assert_eq!(parse("0000000000000000 000000000000001a t <T as Trait>::f"), Some(function));
        for other in ["0000000000000000 000000000000001a r TABLE", "0000000000000000 t label", "lib.o:", ""] {
            assert_eq!(parse(other), None, "{other}");
        }
    }
}
