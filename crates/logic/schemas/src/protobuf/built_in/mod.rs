//! The files that a schema can import without a reference. The head of `files.txt` names their sources and licences.

use std::sync::LazyLock;

use super::pool::Pool;
use super::{linker, parser};
use crate::Referenced;

pub(super) static FILES: LazyLock<Vec<Referenced<'static>>> = LazyLock::new(|| {
    let files = include_str!("files.txt").split("\n== ").skip(1).filter_map(|file| file.split_once('\n'));
    files.map(|(name, text)| Referenced { name: name.trim_end(), text }).collect()
});

/// The types of all built-in files.
pub(super) static POOL: LazyLock<Pool> = LazyLock::new(|| {
    let files = FILES
        .iter()
        .map(|file| (Some(file.name), parser::parse(file.text).expect("a built-in file is valid")));
    linker::link(&Vec::from_iter(files)).expect("the built-in files import only each other")
});

pub(super) fn find(name: &str) -> Option<Referenced<'static>> {
    // Some of Confluent's clients were generated from a file with this name.
    let name = if name == "confluent/types/decimal.proto" { "confluent/type/decimal.proto" } else { name };
    FILES.iter().find(|file| file.name == name).copied()
}
