//! The difference of two texts, line by line. A comma at the end of a line is no difference.

use std::collections::BTreeMap;

/// Unchanged lines before and after a change.
const CONTEXT_LINES: usize = 3;
/// Limits the table of common lines. Beyond the limit, all lines from the first change to the last count as replaced.
const CELLS_MAX: usize = 16_000_000;

/// The changed lines with `-` or `+` in front, and the lines around them; empty if the texts are equal.
pub(super) fn between(old: &[String], new: &[String]) -> Vec<String> {
    let signs = signs(old, new);
    let (mut old, mut new, mut shown, mut has_gap) = (old.iter(), new.iter(), Vec::new(), false);
    for (at, sign) in signs.iter().enumerate() {
        let line = match sign {
            '-' => old.next(),
            '+' => new.next(),
            _ => old.next().and(new.next()),
        };
        let near = &signs[at.saturating_sub(CONTEXT_LINES)..signs.len().min(at + CONTEXT_LINES + 1)];
        let is_shown = near.iter().any(|sign| *sign != ' ');
        if is_shown && has_gap && !shown.is_empty() {
            shown.push("...".to_owned());
        }
        shown.extend(line.filter(|_| is_shown).map(|line| format!("{sign} {line}")));
        has_gap = !is_shown;
    }
    shown
}

/// A sign for each line of the merged texts, by their longest common subsequence.
fn signs(old: &[String], new: &[String]) -> Vec<char> {
    let mut numbers = BTreeMap::new();
    let [old, new] = [old, new].map(|lines| {
        Vec::from_iter(lines.iter().map(|line| {
            let next = numbers.len();
            *numbers.entry(line.trim_end_matches(',')).or_insert(next)
        }))
    });
    let head = old.iter().zip(&new).take_while(|(old, new)| old == new).count();
    let tail =
        old[head..].iter().rev().zip(new[head..].iter().rev()).take_while(|(old, new)| old == new).count();
    let (old, new) = (&old[head..old.len() - tail], &new[head..new.len() - tail]);
    let (mut signs, mut row, mut column) = (vec![' '; head], 0, 0);
    if old.len().saturating_mul(new.len()) <= CELLS_MAX {
        // The number of common lines in `old[row..]` and `new[column..]`.
        let mut common = vec![vec![0_u16; new.len() + 1]; old.len() + 1];
        for row in (0..old.len()).rev() {
            for column in (0..new.len()).rev() {
                common[row][column] = match old[row] == new[column] {
                    true => common[row + 1][column + 1] + 1,
                    false => common[row + 1][column].max(common[row][column + 1]),
                };
            }
        }
        while row < old.len() && column < new.len() {
            let sign = match old[row] == new[column] {
                true => ' ',
                false if common[row + 1][column] >= common[row][column + 1] => '-',
                false => '+',
            };
            signs.push(sign);
            row += usize::from(sign != '+');
            column += usize::from(sign != '-');
        }
    }
    [signs, vec!['-'; old.len() - row], vec!['+'; new.len() - column], vec![' '; tail]].concat()
}

#[test]
fn only_changes_and_their_surroundings_are_shown() {
    let lines = |text: &str| Vec::from_iter(text.split(' ').map(str::to_owned));
    let shown = between(&lines("a 1 2 3 4 5 6 7"), &lines("b 1 2 3 4 5 6 7, c"));
    assert_eq!(shown.join("|"), "- a|+ b|  1|  2|  3|...|  5|  6|  7,|+ c");
    assert!(between(&lines("a b"), &lines("a b")).is_empty());
    assert_eq!(between(&vec!["a".to_owned(); 5000], &vec!["b".to_owned(); 5000]).len(), 10_000);
}
