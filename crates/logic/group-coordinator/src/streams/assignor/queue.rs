//! A binary min-heap of loads that breaks ties in the same way as Java's `PriorityQueue`. Most loads are equal, so the tie-breaking decides
//! where most tasks go.

/// A min-heap of `(load, index)` pairs. Each index identifies a member or a process.
#[derive(Debug, Default)]
pub(super) struct Queue(Vec<(f64, usize)>);

impl Queue {
    pub(super) fn of(entries: impl Iterator<Item = (f64, usize)>) -> Self {
        let mut queue = Self::default();
        entries.for_each(|(load, index)| queue.push(load, index));
        queue
    }

    pub(super) fn lowest_load(&self) -> f64 {
        self.0.first().map_or(f64::MAX, |(load, _)| *load)
    }

    pub(super) fn push(&mut self, load: f64, index: usize) {
        let mut at = self.0.len();
        self.0.push((load, index));
        while at > 0 && load < self.0[(at - 1) / 2].0 {
            self.0.swap(at, (at - 1) / 2);
            at = (at - 1) / 2;
        }
    }

    /// Removes the entry with the lowest load, and returns the entry's member or process index.
    pub(super) fn pop(&mut self) -> Option<usize> {
        let heap = &mut self.0;
        let (_, lowest) = (!heap.is_empty()).then(|| heap.swap_remove(0))?;
        let mut at = 0;
        loop {
            let children = 2 * at + 1..heap.len().min(2 * at + 3);
            let lighter =
                children.fold(at, |best, child| if heap[child].0 < heap[best].0 { child } else { best });
            if lighter == at {
                return Some(lowest);
            }
            heap.swap(at, lighter);
            at = lighter;
        }
    }
}
