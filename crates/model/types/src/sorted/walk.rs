//! The iterators over chunks. Unlike `Flatten` and `Map`, they generate no loops of their own for each `fold` and `find`.

use std::{slice, vec};

/// The rest of a first chunk, whole chunks, and the beginning of a last chunk.
#[derive(Clone)]
pub(super) struct Walk<Chunks, Items> {
    pub(super) front: Items,
    pub(super) middle: Chunks,
    pub(super) back: Items,
}

impl<Chunks: DoubleEndedIterator<Item: IntoIterator<IntoIter = Items>>, Items: DoubleEndedIterator>
    Walk<Chunks, Items>
{
    fn next(&mut self) -> Option<Items::Item> {
        loop {
            if let Some(item) = self.front.next() {
                return Some(item);
            }
            let Some(chunk) = self.middle.next() else { return self.back.next() };
            self.front = chunk.into_iter();
        }
    }

    fn next_back(&mut self) -> Option<Items::Item> {
        loop {
            if let Some(item) = self.back.next_back() {
                return Some(item);
            }
            let Some(chunk) = self.middle.next_back() else { return self.front.next_back() };
            self.back = chunk.into_iter();
        }
    }
}

/// The number of items in these chunks.
#[inline(never)]
pub(super) fn count<T>(chunks: &[Vec<T>]) -> usize {
    let mut count = 0;
    for chunk in chunks {
        count += chunk.len();
    }
    count
}

type Shared<'a, T> = Walk<slice::Iter<'a, Vec<T>>, slice::Iter<'a, T>>;
type Exclusive<'a, T> = Walk<slice::IterMut<'a, Vec<T>>, slice::IterMut<'a, T>>;
type Owned<T> = Walk<vec::IntoIter<Vec<T>>, vec::IntoIter<T>>;

/// Defines an iterator that returns a part of each entry.
macro_rules! iterator {
    ($name:ident<$($life:lifetime)?>, $walk:ident, $entry:pat => $part:expr, $item:ty) => {
        /// Goes through entries in the order of their keys.
        pub struct $name<$($life,)? K, V>(pub(super) $walk<$($life,)? (K, V)>);

        impl<$($life,)? K, V> Iterator for $name<$($life,)? K, V> {
            type Item = $item;

            fn next(&mut self) -> Option<$item> {
                let $entry = self.0.next()?;
                Some($part)
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                let len = self.0.front.len() + count(self.0.middle.as_slice()) + self.0.back.len();
                (len, Some(len))
            }

            fn last(mut self) -> Option<$item> {
                self.next_back()
            }
        }

        impl<$($life,)? K, V> ExactSizeIterator for $name<$($life,)? K, V> {}

        impl<$($life,)? K, V> DoubleEndedIterator for $name<$($life,)? K, V> {
            fn next_back(&mut self) -> Option<$item> {
                let $entry = self.0.next_back()?;
                Some($part)
            }
        }
    };
    ($name:ident, $($rest:tt)*) => {
        iterator!($name<'a>, Shared, $($rest)*);

        impl<K, V> Clone for $name<'_, K, V> {
            fn clone(&self) -> Self {
                Self(self.0.clone())
            }
        }
    };
}

iterator!(Iter, (key, value) => (key, value), (&'a K, &'a V));
iterator!(Keys, (key, _) => key, &'a K);
iterator!(Values, (_, value) => value, &'a V);
iterator!(IterMut<'a>, Exclusive, (key, value) => (key, value), (&'a K, &'a mut V));
iterator!(ValuesMut<'a>, Exclusive, (_, value) => value, &'a mut V);
iterator!(IntoIter<>, Owned, entry => entry, (K, V));
iterator!(IntoKeys<>, Owned, (key, _) => key, K);
iterator!(IntoValues<>, Owned, (_, value) => value, V);

impl<Chunks: Iterator<Item: IntoIterator<IntoIter = Items>>, Items: Default> Walk<Chunks, Items> {
    /// All items of these chunks.
    pub(super) fn whole(mut chunks: Chunks) -> Self {
        let front = match chunks.next() {
            Some(first) => first.into_iter(),
            None => Items::default(),
        };
        Self { front, middle: chunks, back: Items::default() }
    }
}
