//! The values of an event that patterns test, and the elements of arrays in which they are.

use std::ops::Range;

use super::paths::{PathId, Paths, ROOT};
use crate::json::{Read, Reader, Scalar};

pub(super) struct Leaves<'a> {
    /// Sorted by path, and then by position.
    pub all: Vec<Leaf<'a>>,
    /// The objects and arrays that are elements of arrays.
    pub elements: Vec<Element>,
    /// The position of the end of each array.
    pub array_ends: Vec<usize>,
    /// Whether an array has both elements and leaves directly in it.
    pub has_mixed_arrays: bool,
    pub event_bytes: usize,
    /// The position of the object in `data` or `detail`, if a pattern looks into it.
    data_start: Option<usize>,
}

pub(super) struct Leaf<'a> {
    pub path: PathId,
    pub value: Scalar<'a>,
    /// Whether the value is a string that stands for a number.
    is_quoted_number: bool,
    /// Its bytes in the event.
    pub span: Range<usize>,
    /// The innermost element around it.
    pub element: Option<usize>,
}

pub(super) struct Element {
    pub array: usize,
    pub start: usize,
    pub parent: Option<usize>,
}

impl Leaf<'_> {
    /// The text of the value, if that counts as a number. `"NaN"` and `"Infinity"` do not.
    pub fn number(&self) -> Option<&str> {
        match &self.value {
            Scalar::Number(text) => Some(text),
            Scalar::Text(text) if self.is_quoted_number && text.parse::<i128>().is_ok() => Some(text),
            _ => None,
        }
    }
}

impl<'a> Leaves<'a> {
    pub fn read(paths: &Paths, event: &'a str, quoted_numbers: &[usize]) -> Read<Self> {
        let (all, elements, array_ends) = (Vec::with_capacity(8), Vec::new(), Vec::new());
        let (mut leaves, mut reader) = (
            Self {
                all,
                elements,
                array_ends,
                has_mixed_arrays: false,
                event_bytes: event.len(),
                data_start: None,
            },
            Reader::new(event),
        );
        leaves.object(paths, &mut reader, ROOT, None)?;
        reader.end()?;
        if let Some(start) = leaves.data_start {
            for leaf in leaves.all.iter_mut().filter(|leaf| leaf.span.start > start) {
                leaf.is_quoted_number = quoted_numbers.binary_search(&(leaf.span.start - start)).is_ok();
            }
        }
        leaves.all.sort_unstable_by_key(|leaf| (leaf.path, leaf.span.start));
        Ok(leaves)
    }

    pub fn at(&self, path: PathId) -> &[Leaf<'a>] {
        let rest = &self.all[self.all.partition_point(|leaf| leaf.path < path)..];
        &rest[..rest.partition_point(|leaf| leaf.path == path)]
    }

    /// The elements around a leaf, the innermost first.
    pub fn around(&self, leaf: &Leaf<'_>) -> impl Iterator<Item = usize> {
        std::iter::successors(leaf.element, |element| self.elements[*element].parent)
    }

    fn object(
        &mut self,
        paths: &Paths,
        reader: &mut Reader<'a>,
        path: PathId,
        element: Option<usize>,
    ) -> Read {
        reader.object(|reader, name, _| {
            let Some(child) = paths.child(path, &name) else { return reader.skip() };
            if path == ROOT && matches!(&*name, "data" | "detail") && reader.peek() == b'{' {
                self.data_start = Some(reader.position());
            }
            self.value(paths, reader, child, element)
        })
    }

    fn value(
        &mut self,
        paths: &Paths,
        reader: &mut Reader<'a>,
        path: PathId,
        element: Option<usize>,
    ) -> Read {
        match reader.peek() {
            b'{' => self.object(paths, reader, path, element),
            b'[' => self.array(paths, reader, path, element),
            _ if paths.is_tested(path) => {
                let (start, value) = (reader.position(), reader.scalar()?);
                self.all.push(Leaf {
                    path,
                    value,
                    is_quoted_number: false,
                    span: start..reader.position(),
                    element,
                });
                Ok(())
            }
            _ => reader.skip(),
        }
    }

    fn array(&mut self, paths: &Paths, reader: &mut Reader<'a>, path: PathId, parent: Option<usize>) -> Read {
        let (array, elements, mut has_leaves) = (self.array_ends.len(), self.elements.len(), false);
        self.array_ends.push(0);
        reader.array(|reader| {
            if !matches!(reader.peek(), b'{' | b'[') {
                has_leaves |= paths.is_tested(path);
                return self.value(paths, reader, path, parent);
            }
            self.elements.push(Element { array, start: reader.position(), parent });
            self.value(paths, reader, path, Some(self.elements.len() - 1))
        })?;
        self.array_ends[array] = reader.position();
        self.has_mixed_arrays |= has_leaves && self.elements.len() > elements;
        Ok(())
    }
}
