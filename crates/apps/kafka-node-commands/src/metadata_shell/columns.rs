//! Names in columns, for `ls` at a terminal.

use kafka_commands::print::length;

/// The lines for at least one name: in as many columns as fit into `width`, each from top to bottom.
pub(super) fn lines(names: &[String], width: usize) -> Vec<String> {
    let layout = |count: usize| {
        let columns: Vec<&[String]> = names.chunks(names.len().div_ceil(count)).collect();
        let widest = |column: &&[String]| column.iter().map(|name| length(name) + 2).max().unwrap_or(0);
        let widths: Vec<usize> = columns.iter().map(widest).collect();
        (columns.len() == count && widths.iter().sum::<usize>() <= width).then_some((columns, widths))
    };
    let Some((columns, widths)) = (2..=width / 4).rev().find_map(layout) else { return names.to_vec() };
    let line = |row: usize| {
        let cells = columns.iter().zip(&widths).enumerate().filter_map(|(at, (column, width))| {
            let name = column.get(row)?;
            Some(format!(
                "{name}{}",
                " ".repeat(if at + 1 < columns.len() { width - length(name) } else { 0 })
            ))
        });
        cells.collect()
    };
    (0..columns[0].len()).map(line).collect()
}

#[test]
fn names_fill_the_width_from_top_to_bottom() {
    let names = ["a", "bbb", "c", "dd", "e"].map(str::to_owned);
    assert_eq!(lines(&names, 12), ["a    c   e", "bbb  dd  "]);
    assert_eq!(lines(&names, 0), names);
}
