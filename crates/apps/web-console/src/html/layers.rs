//! Places the nodes of a directed graph in columns and rows, so that its edges point to the right wherever a cycle does not prevent that.

/// The column and the row of each node. `columns` has the first column that each node may take. Of the edges in a cycle, the one that comes
/// last in `edges` points to the left.
pub(super) fn places(mut columns: Vec<usize>, edges: &[(usize, usize)]) -> Vec<(usize, usize)> {
    let mut successors = vec![Vec::new(); columns.len()];
    for &(from, to) in edges {
        if reaches(&successors, to, from) {
            continue;
        }
        successors[from].push(to);
        let mut moved = vec![from];
        while let Some(node) = moved.pop() {
            for &next in &successors[node] {
                if columns[next] <= columns[node] {
                    columns[next] = columns[node] + 1;
                    moved.push(next);
                }
            }
        }
    }
    // To avoid crossings, a column follows the order of its neighbours. Column 0 has no predecessors, so it follows column 1.
    let mut rows = vec![None; columns.len()];
    for column in (1..=columns.iter().copied().max().unwrap_or(0)).chain([0]) {
        let mut nodes =
            Vec::from_iter((0..columns.len()).filter(|node| columns[*node] == column).map(|node| {
                let neighbours = edges.iter().filter_map(|&(from, to)| match node {
                    _ if node == from => Some(to),
                    _ if node == to => Some(from),
                    _ => None,
                });
                (neighbours.filter_map(|other| rows[other]).min().unwrap_or(usize::MAX), node)
            }));
        nodes.sort();
        for (row, (_, node)) in nodes.into_iter().enumerate() {
            rows[node] = Some(row);
        }
    }
    columns.into_iter().zip(rows.into_iter().flatten()).collect()
}

fn reaches(successors: &[Vec<usize>], start: usize, goal: usize) -> bool {
    let (mut seen, mut open) = (vec![false; successors.len()], vec![start]);
    while let Some(node) = open.pop() {
        if !std::mem::replace(&mut seen[node], true) {
            open.extend(&successors[node]);
        }
    }
    seen[goal]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chain_runs_to_the_right_and_a_cycle_ends() {
        // A source, a bus, its rule, the rule's target, and a rule that writes back to the bus.
        let edges = [(1, 2), (3, 4), (0, 1), (2, 3), (4, 1)];
        assert_eq!(places(vec![0, 1, 2, 1, 2], &edges), [(0, 0), (1, 0), (2, 0), (3, 0), (4, 0)]);
    }

    #[test]
    fn readers_follow_the_order_of_their_topics() {
        assert_eq!(places(vec![1, 1, 2, 2], &[(1, 2), (0, 3)]), [(1, 0), (1, 1), (2, 1), (2, 0)]);
    }
}
