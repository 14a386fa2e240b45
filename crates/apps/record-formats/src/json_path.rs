//! Finds the fields of a JSON text by paths such as `customer.name` or `lines.0.price`.

use json_reader::{Dialect, Expected, HalfSurrogates};

/// The JSON text of the field at `path`. A name may contain dots itself. Of two fields with one name, the last counts.
pub fn find<'a>(json: &'a str, path: &str) -> Option<&'a str> {
    find_all(json, &[path])[0]
}

/// [`find`] for each path. The text is read once, and a nested value once more for each level that a path enters.
pub fn find_all<'a>(json: &'a str, paths: &[&str]) -> Vec<Option<&'a str>> {
    let mut found = vec![None; paths.len()];
    let mut visit = |reader: &mut Reader<'a>, name: &str| {
        let value = reader.value()?;
        let (mut positions, mut inner) = (Vec::new(), Vec::new());
        for (at, path) in paths.iter().copied().enumerate() {
            // The byte after the name rules out most paths without a comparison.
            match path.as_bytes().get(name.len()) {
                None if path == name => found[at] = Some(value),
                Some(b'.') if path.starts_with(name) => {
                    positions.push(at);
                    inner.push(&path[name.len() + 1..]);
                }
                _ => {}
            }
        }
        if !inner.is_empty() {
            for (at, part) in positions.into_iter().zip(find_all(value, &inner)) {
                found[at] = part.or(found[at]);
            }
        }
        Ok(())
    };
    let (mut reader, mut indexes) = (Reader::new(json.trim_start()), 0_usize..);
    let read = match reader.peek() {
        b'[' => reader.array(|reader| visit(reader, &indexes.next().unwrap_or_default().to_string())),
        _ => reader.object(|reader, name, _| visit(reader, &name)),
    };
    if read.is_err() {
        found.fill(None);
    }
    found
}

type Reader<'a> = json_reader::Reader<'a, Values>;

/// Only the length of a path bounds the stack: other values are skipped.
struct Values;

impl Dialect for Values {
    const DEPTH_MAX: usize = usize::MAX;
    const HALF_SURROGATES: HalfSurrogates = HalfSurrogates::Refused;

    type Error = ();

    fn error(_: &str, _: usize, _: Expected) {}
}
