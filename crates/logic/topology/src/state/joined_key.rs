//! Local keys that consist of several parts.

const STACK_BYTES: usize = 96;

/// Calls `work` with the concatenation of `parts`. Only a long key needs an allocation.
#[inline]
pub(crate) fn with_joined<T>(parts: &[&[u8]], work: impl FnOnce(&[u8]) -> T) -> T {
    let (mut stack, mut length) = ([0; STACK_BYTES], 0);
    for part in parts {
        let Some(room) = stack.get_mut(length..length + part.len()) else { return work(&parts.concat()) };
        room.copy_from_slice(part);
        length += part.len();
    }
    work(&stack[..length])
}
