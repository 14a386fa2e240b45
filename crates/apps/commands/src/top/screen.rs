//! The text of the screen, built from a table, the controls and a size.

use std::cmp::Ordering;

use operations::snapshot::Snapshot;
use terminal::output::words;

use super::controls::{Controls, Tab};
use super::table::{Cell, Table};

/// The size of a terminal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Size {
    pub(super) columns: usize,
    pub(super) rows: usize,
}

/// The normal state of a broker.
const IN_SERVICE: &str = "in service";

/// The lines for the header, the titles and the footer.
const FRAME_ROWS: usize = 3;

/// The lines of the screen, cut to its size. Limits the controls to the existing columns and rows.
pub(super) fn render(
    table: &Table,
    controls: &mut Controls,
    snapshot: &Snapshot,
    problem: Option<&str>,
    size: Size,
) -> Vec<String> {
    controls.sorted_by = controls.sorted_by.min(table.columns.len() - 1);
    let shown = arranged(table, controls);
    // A problem may last long, so it has its own line above the keys.
    let room = size.rows.saturating_sub(FRAME_ROWS + usize::from(problem.is_some()));
    controls.scrolled = controls.scrolled.min(shown.rows.len().saturating_sub(room));
    let mut laid_out = shown.lines().into_iter();
    let titles = laid_out.next().unwrap_or_default();
    let mut lines = vec![head(controls.tab, snapshot), titles];
    lines.extend(laid_out.skip(controls.scrolled).take(room));
    lines.resize(2 + room, String::new());
    lines.extend(problem.map(one_line));
    lines.push(foot(controls, table, shown.rows.len()));
    lines.truncate(size.rows);
    lines.iter().map(|line| harmless(line, size.columns)).collect()
}

/// The visible rows, in order.
fn arranged(table: &Table, controls: &Controls) -> Table {
    let name = |row: &[Cell]| row.first().map(Cell::text).unwrap_or_default();
    let rows = table.rows.iter().filter(|row| name(row).contains(&controls.filter));
    let mut rows: Vec<Vec<Cell>> = rows.cloned().collect();
    match controls.sorted_by {
        // A table is in the order of its names, with the topics of services last.
        0 if controls.is_descending => rows.reverse(),
        0 => {}
        // A stable sort keeps equal rows in that order.
        by => rows.sort_by(|left, right| {
            let order = left[by].partial_cmp(&right[by]).unwrap_or(Ordering::Equal);
            if controls.is_descending { order.reverse() } else { order }
        }),
    }
    Table { columns: table.columns, rows }
}

fn head(shown: Tab, snapshot: &Snapshot) -> String {
    let tabs = [
        ("1 topics", Tab::Topics),
        ("2 partitions", Tab::Partitions),
        ("3 groups", Tab::Groups),
        ("4 nodes", Tab::Nodes),
    ];
    let tabs = tabs.map(|(name, tab)| if tab == shown { format!("[{name}]") } else { format!(" {name} ") });
    let brokers = words::counted(snapshot.nodes.len(), "broker");
    // Problems come first, because the end of the line may be cut.
    let missing = match snapshot.nodes.values().filter(|node| node.state != IN_SERVICE).count() {
        0 => String::new(),
        missing => format!("{missing} of "),
    };
    let missing_end = if missing.is_empty() { "" } else { " not in service" };
    let (groups, cluster) = (groups_left_out(snapshot), &snapshot.cluster_id);
    format!("{}  {groups}{missing}{brokers}{missing_end}, cluster {cluster}", tabs.join(" "))
}

/// `200 of 1234 groups, ` if not all groups were requested: every lag includes only the requested ones.
fn groups_left_out(snapshot: &Snapshot) -> String {
    let (shown, all) = (snapshot.groups.len(), snapshot.group_count);
    if shown < all { format!("{shown} of {all} groups, ") } else { String::new() }
}

/// The keys come first, so that only a long filter is cut. The keys of the tabs are in the header.
fn foot(controls: &Controls, table: &Table, count: usize) -> String {
    if controls.is_filtering {
        return format!("/{}_   enter keeps the filter, escape removes it", controls.filter);
    }
    let order = if controls.is_descending { "falling" } else { "rising" };
    let by = table.columns[controls.sorted_by].title;
    let filter =
        if controls.filter.is_empty() { String::new() } else { format!(" with {:?}", controls.filter) };
    let rows = words::counted(count, "row");
    format!("q quit  / filter  <- -> sort  r reverse   {rows} by {by}, {order}{filter}")
}

fn one_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().to_owned()
}

/// Names come from the cluster: removes control characters, and cuts long names.
fn harmless(line: &str, columns: usize) -> String {
    line.chars().map(|letter| if letter.is_control() { '?' } else { letter }).take(columns).collect()
}

#[cfg(test)]
mod tests {
    use super::super::controls::keys;
    use super::super::table::tests::looks;
    use super::*;

    fn drawn(sent: &str, size: Size) -> Vec<String> {
        let (before, after) = looks();
        let mut controls = Controls::default();
        for key in keys(sent.as_bytes()) {
            controls.press(key);
        }
        let table = Table::of(controls.tab, &before, &after);
        render(&table, &mut controls, &after, None, size)
    }

    const SIZE: Size = Size { columns: 80, rows: 6 };

    #[test]
    fn a_screen_has_a_head_rows_and_a_foot() {
        let expected = [
            "[1 topics]  2 partitions   3 groups   4 nodes   1 of 2 brokers not in service, c",
            "TOPIC   PARTITIONS  RECORDS/S     SIZE  LAG  BEHIND  OFFLINE",
            "orders           1        5.0  10.0 kB   16       1        0",
            "stock            1          -        -    -       0        1",
            "",
            "q quit  / filter  <- -> sort  r reverse   2 rows by TOPIC, rising",
        ];
        assert_eq!(drawn("", SIZE), expected);
    }

    #[test]
    fn missing_parts_are_named_above_the_keys() {
        let (before, after) = looks();
        let (table, problem) = (Table::of(Tab::Topics, &before, &after), super::super::problem_of(&after));
        let lines = render(&table, &mut Controls::default(), &after, problem.as_deref(), SIZE);
        assert_eq!(lines[4], "missing: 1 unavailable partition");
        assert!(lines[5].starts_with("q quit"), "{lines:?}");
    }

    #[test]
    fn the_head_says_that_there_are_more_groups() {
        let (_, look) = looks();
        let look = Snapshot { group_count: 1234, ..look };
        let expected = " 1 topics   2 partitions  [3 groups]  4 nodes   1 of 1234 groups, 1 of 2 brokers not in service, cluster c";
        assert_eq!(head(Tab::Groups, &look), expected);
    }

    #[test]
    fn the_foot_fits_into_80_columns() {
        for tab in ["1", "2", "3", "4"] {
            for column in 0..8 {
                let sent = format!("{tab}{}r", "\x1b[C".repeat(column));
                let lines = drawn(&sent, Size { columns: 200, rows: 6 });
                let foot = lines.last().expect("six lines");
                // There may be a million rows, so only the visible ones are formatted.
                assert!(foot.len() + 6 <= 80, "{foot}");
            }
        }
        assert_eq!(
            drawn("/toc\r", SIZE).last().map(String::as_str),
            Some("q quit  / filter  <- -> sort  r reverse   1 row by TOPIC, rising with \"toc\"")
        );
    }

    #[test]
    fn rows_are_sorted_and_filtered_by_key() {
        let first = |sent: &str| drawn(sent, SIZE)[2].split(' ').next().map(str::to_owned);
        assert_eq!(first("r").as_deref(), Some("stock"));
        assert_eq!(first("\x1b[C\x1b[C").as_deref(), Some("stock"), "what is not known is the least");
        assert_eq!(first("\x1b[C\x1b[Cr").as_deref(), Some("orders"));
        assert_eq!(first("/toc\r").as_deref(), Some("stock"));
        let filtering = drawn("/toc", SIZE);
        assert_eq!(
            filtering.last().map(String::as_str),
            Some("/toc_   enter keeps the filter, escape removes it")
        );
    }

    #[test]
    fn a_screen_is_never_larger_than_the_terminal() {
        for (columns, rows) in [(0, 0), (1, 1), (10, 2), (10, 3), (20, 4), (200, 50)] {
            let lines = drawn(
                "\x1b[6~\x1b[C\x1b[C\x1b[C\x1b[C\x1b[C\x1b[C\x1b[C\x1b[C\x1b[C",
                Size { columns, rows },
            );
            assert_eq!(lines.len(), rows, "{columns} x {rows}");
            assert!(
                lines.iter().all(|line| line.chars().count() <= columns),
                "{columns} x {rows}: {lines:?}"
            );
        }
        assert!(drawn("\x1b[B", Size { columns: 80, rows: 4 })[2].starts_with("stock"), "scrolled");
        assert!(drawn("\x1b[B", SIZE)[2].starts_with("orders"), "there is nothing to scroll to");
    }

    #[test]
    fn control_characters_of_a_cluster_do_not_reach_the_terminal() {
        assert_eq!(harmless("a\x1b[2Jb", 80), "a?[2Jb");
        assert_eq!(one_line("error[x]: y\n  help"), "error[x]: y");
    }
}
