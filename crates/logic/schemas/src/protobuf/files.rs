//! Reads a schema and the files that it imports, and links them.

use std::collections::{BTreeMap, BTreeSet};

use types::base64;

use super::linker::Linked;
use super::pool::ROOT;
use super::tree::{File, Import};
use super::{Checked, built_in, descriptor, linker, parser};
use crate::{Referenced, SchemaError, Strictness};

/// Reads the text of a `.proto` file, or a `FileDescriptorProto` in base64. No file with a statement is valid base64.
pub(super) fn read(text: &str) -> Checked<File> {
    match base64::decode_optional_padding(text.trim()) {
        Some(bytes) if !text.trim_start().starts_with('/') => descriptor::read(&bytes),
        _ => parser::parse(text),
    }
}

pub(super) fn load(text: &str, references: &[Referenced<'_>], strictness: Strictness) -> Checked<Linked> {
    load_with(text, references, &[]).or_else(|error| match strictness {
        Strictness::New => Err(error),
        // Confluent also finds types in files that a schema does not import.
        Strictness::Stored => {
            load_with(text, references, &[references, &built_in::FILES[..]].concat()).map_err(|_| error)
        }
    })
}

fn load_with(text: &str, references: &[Referenced<'_>], unimported: &[Referenced<'_>]) -> Checked<Linked> {
    let mut by_name = BTreeMap::new();
    by_name.extend(references.iter().map(|reference| (reference.name, *reference)));
    let mut files = vec![(None, read(text)?)];
    let mut wanted: Vec<_> =
        unimported.iter().rev().map(|file| file.name.to_owned()).chain(imported(&files[0].1)).collect();
    let (mut seen, mut missing) = (BTreeSet::new(), BTreeSet::new());
    while let Some(name) = wanted.pop() {
        match by_name.get(name.as_str()).copied().or_else(|| built_in::find(&name)) {
            Some(Referenced { name, text }) if seen.insert(name) => {
                let file = read(text).map_err(|error| error.within(Some(name)))?;
                wanted.extend(imported(&file));
                files.push((Some(name), file));
            }
            Some(_) => {}
            None => _ = missing.insert(name),
        }
    }
    let pool = linker::link(&files).map_err(|error| match (error, missing.first()) {
        (SchemaError::Invalid { path, reason }, Some(name)) => SchemaError::invalid(
            &path,
            &format!("{reason}, and the import \"{name}\" has no reference of that name"),
        ),
        (error, _) => error,
    })?;
    let main = &files[usize::from(missing.is_empty() && only_passes_on(&files[0].1))].1;
    let scope = pool.inside(ROOT, &main.package);
    let top_level = main.body.messages.iter().map(|message| pool.inside(scope, &message.name)).collect();
    let (_, file) = files.swap_remove(0);
    Ok(Linked { package: pool.inside(ROOT, &file.package), file, pool, top_level, missing })
}

/// The last import comes first, for a stack.
fn imported(file: &File) -> impl Iterator<Item = String> {
    file.imports.iter().rev().map(|(_, name)| name.clone())
}

/// Whether a file has no messages and one public import. Payloads then have the messages of that import.
fn only_passes_on(file: &File) -> bool {
    file.body.messages.is_empty() && matches!(file.imports[..], [(Import::Public, _)])
}
