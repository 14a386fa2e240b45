//! A sequence in short vectors, so that an insertion or a removal moves few items, however long the sequence is.

use std::ops::{Index, IndexMut};
use std::slice;

use super::walk::{Walk, count};

/// The most items in a chunk. The tests of this crate reach many chunks with few items.
const CHUNK_MAX: usize = if cfg!(test) { 4 } else { 64 };

/// The position of an item. The end of a sequence is the first index of the chunk that would come next.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Place {
    chunk: usize,
    index: usize,
}

#[derive(Clone)]
pub(super) struct Chunks<T> {
    /// None is empty.
    pub(super) list: Vec<Vec<T>>,
    pub(super) len: usize,
}

impl<T> Chunks<T> {
    pub(super) const fn new() -> Self {
        Self { list: Vec::new(), len: 0 }
    }

    pub(super) fn end(&self) -> Place {
        Place { chunk: self.list.len(), index: 0 }
    }

    pub(super) fn last(&self) -> Option<Place> {
        let index = self.list.last()?.len() - 1;
        Some(Place { chunk: self.list.len() - 1, index })
    }

    pub(super) fn after(&self, place: Place) -> Place {
        self.settled(Place { index: place.index + 1, ..place })
    }

    /// The end of a chunk is the start of the next one.
    fn settled(&self, place: Place) -> Place {
        match self.list.get(place.chunk) {
            Some(chunk) if place.index == chunk.len() => Place { chunk: place.chunk + 1, index: 0 },
            _ => place,
        }
    }

    /// As [`slice::binary_search_by`].
    pub(super) fn search(&self, compare: impl Fn(&T) -> std::cmp::Ordering) -> Result<Place, Place> {
        let [earlier @ .., _] = self.list.as_slice() else { return Err(self.end()) };
        let chunk = earlier.partition_point(|chunk| compare(&chunk[chunk.len() - 1]).is_lt());
        match self.list[chunk].binary_search_by(compare) {
            Ok(index) => Ok(Place { chunk, index }),
            Err(index) => Err(self.settled(Place { chunk, index })),
        }
    }

    /// Inserts before the item at `place`.
    #[inline(never)]
    pub(super) fn insert(&mut self, mut place: Place, item: T) -> &mut T {
        if place == self.end() {
            match self.list.last() {
                Some(last) if last.len() < CHUNK_MAX => {
                    place = Place { chunk: place.chunk - 1, index: last.len() }
                }
                Some(_) => self.list.insert(place.chunk, Vec::new()),
                // Many maps never get a second entry.
                None => self.list = vec![Vec::with_capacity(1)],
            }
        } else if self.list[place.chunk].len() == CHUNK_MAX {
            let upper = self.list[place.chunk].split_off(CHUNK_MAX / 2);
            self.list.insert(place.chunk + 1, upper);
            if place.index > CHUNK_MAX / 2 {
                place = Place { chunk: place.chunk + 1, index: place.index - CHUNK_MAX / 2 };
            }
        }
        self.len += 1;
        self.list[place.chunk].insert(place.index, item);
        &mut self[place]
    }

    /// Returns the item, and the place of the item that followed it.
    #[inline(never)]
    pub(super) fn remove(&mut self, place: Place) -> (T, Place) {
        let chunk = &mut self.list[place.chunk];
        let item = chunk.remove(place.index);
        self.len -= 1;
        if chunk.is_empty() {
            self.list.remove(place.chunk);
        } else {
            shrink_if_sparse(chunk);
        }
        (item, self.settled(place))
    }

    /// Removes the items that `stays` refuses, in one pass.
    pub(super) fn retain(&mut self, stays: &mut dyn FnMut(&mut T) -> bool) {
        self.list.retain_mut(|chunk| {
            chunk.retain_mut(|item| {
                if stays(item) {
                    return true;
                }
                self.len -= 1;
                false
            });
            shrink_if_sparse(chunk);
            !chunk.is_empty()
        });
    }

    /// Takes the items from `place` on.
    pub(super) fn split_off(&mut self, place: Place) -> Self {
        let mut list = self.list.split_off(place.chunk);
        if place.index > 0 {
            let upper = list[0].split_off(place.index);
            self.list.push(std::mem::replace(&mut list[0], upper));
        }
        let len = count(&list);
        self.len -= len;
        Self { list, len }
    }

    /// The items from `start` until before `end`; none if these are in the wrong order.
    pub(super) fn between(
        &self,
        start: Place,
        end: Place,
    ) -> Walk<slice::Iter<'_, Vec<T>>, slice::Iter<'_, T>> {
        let back = self.list.get(end.chunk).map_or(&[][..], |chunk| &chunk[..end.index]);
        let (front, middle, back) = match self.list.get(start.chunk..end.chunk) {
            Some([first, middle @ ..]) => (&first[start.index..], middle, back),
            Some(none) => (back.get(start.index..).unwrap_or_default(), none, &[][..]),
            None => Default::default(),
        };
        Walk { front: front.iter(), middle: middle.iter(), back: back.iter() }
    }

    /// As [`Self::between`].
    pub(super) fn between_mut(
        &mut self,
        start: Place,
        end: Place,
    ) -> Walk<slice::IterMut<'_, Vec<T>>, slice::IterMut<'_, T>> {
        let (earlier, later) = self.list.split_at_mut(end.chunk);
        let back = later.first_mut().map_or(&mut [][..], |chunk| &mut chunk[..end.index]);
        let (front, middle, back) = match earlier.get_mut(start.chunk..) {
            Some([first, middle @ ..]) => (&mut first[start.index..], middle, back),
            Some(none) => (back.get_mut(start.index..).unwrap_or_default(), none, &mut [][..]),
            None => Default::default(),
        };
        Walk { front: front.iter_mut(), middle: middle.iter_mut(), back: back.iter_mut() }
    }
}

fn shrink_if_sparse<T>(chunk: &mut Vec<T>) {
    if chunk.len() * 4 < chunk.capacity() {
        chunk.shrink_to_fit();
    }
}

impl<T> Index<Place> for Chunks<T> {
    type Output = T;

    fn index(&self, place: Place) -> &T {
        &self.list[place.chunk][place.index]
    }
}

impl<T> IndexMut<Place> for Chunks<T> {
    fn index_mut(&mut self, place: Place) -> &mut T {
        &mut self.list[place.chunk][place.index]
    }
}
