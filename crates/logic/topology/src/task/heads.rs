//! Chooses the input whose next record has the smallest time.

/// A binary heap of times and inputs. Equal times leave in the order of Java's `PriorityQueue`, which decides the order of
/// the output there. The standard library's heap orders them differently.
#[derive(Default)]
pub(super) struct Heads(Vec<(i64, usize)>);

impl Heads {
    pub fn len(&self) -> usize {
        self.0.len()
    }

    pub fn push(&mut self, time: i64, input: usize) {
        let mut at = self.0.len();
        self.0.push((time, input));
        while at > 0 && time < self.0[(at - 1) / 2].0 {
            self.0.swap(at, (at - 1) / 2);
            at = (at - 1) / 2;
        }
    }

    pub fn pop(&mut self) -> Option<(i64, usize)> {
        let heap = &mut self.0;
        let first = (!heap.is_empty()).then(|| heap.swap_remove(0))?;
        let mut at = 0;
        while let Some(child) = (2 * at + 1..heap.len()).take(2).min_by_key(|child| heap[*child].0)
            && heap[child].0 < heap[at].0
        {
            heap.swap(at, child);
            at = child;
        }
        Some(first)
    }
}
