//! Three columns of cards in SVG. Lines join the cards at the sides with the topics in the middle.

use maud::{Html, html};

const WIDTH: usize = 320;
const HEIGHT: usize = 52;
/// From one column to the next, and from one row to the next.
const STEP: (usize, usize) = (420, 64);
const TOP: usize = 28;

/// A connector, a topic, a group or a rule.
pub(crate) struct Card {
    pub(crate) kind: &'static str,
    pub(crate) name: String,
    pub(crate) href: String,
    pub(crate) detail: String,
    /// In records per second.
    pub(crate) rate: Option<f64>,
    pub(crate) lag: Option<i64>,
    pub(crate) is_troubled: bool,
    /// The cards in the middle to which lines go.
    pub(crate) topics: Vec<String>,
}

/// `figures` words the rate and the lag of a card.
pub(crate) fn draw(titles: [&str; 3], columns: &[Vec<Card>; 3], figures: fn(&Card) -> String) -> Html {
    let first = usize::from(columns[0].is_empty());
    let (left, top) = (|column: usize| (column - first) * STEP.0 + 1, |row: usize| TOP + row * STEP.1);
    let mut lines = Vec::new();
    for side in [0, 2] {
        for (row, card) in columns[side].iter().enumerate() {
            for (middle, topic) in
                columns[1].iter().enumerate().filter(|(_, topic)| card.topics.contains(&topic.name))
            {
                let (from, to) = if side == 0 { (row, middle) } else { (middle, row) };
                let (x, [y1, y2]) = (left(side / 2) + WIDTH, [from, to].map(|row| top(row) + HEIGHT / 2));
                let (end, half) = (x + STEP.0 - WIDTH, x + (STEP.0 - WIDTH) / 2);
                let is_busy = topic.rate.is_some_and(|rate| rate > 0.0) && !card.is_troubled;
                lines.push((format!("M{x} {y1}C{half} {y1} {half} {y2} {end} {y2}m-7 -4l7 4l-7 4"), is_busy));
            }
        }
    }
    let size = (left(2) + WIDTH + 1, top(columns.iter().map(Vec::len).max().unwrap_or(0)));
    html! {
        div.flow tabindex="0" role="region" aria-label="The flow of records" {
            svg width=(size.0) height=(size.1) {
                @for (path, is_busy) in &lines { path.busy[*is_busy] d=(path) {} }
                @for (column, cards) in columns.iter().enumerate().skip(first) {
                    text.heading x=(left(column)) y="14" { (titles[column]) }
                    @for (row, card) in cards.iter().enumerate() {
                        @let (x, y, told) = (left(column), top(row), figures(card));
                        a.bad[card.is_troubled] href=(card.href) {
                            title { (card.kind) " " (card.name) ": " (card.detail) }
                            rect x=(x) y=(y) width=(WIDTH) height=(HEIGHT) rx="8" {}
                            text.name x=(x + 12) y=(y + 21) { (shortened(&card.name, 35_usize.saturating_sub(told.chars().count()))) }
                            text.figures x=(x + WIDTH - 12) y=(y + 21) { (told) }
                            text.detail x=(x + 12) y=(y + 40) { (shortened(&format!("{}: {}", card.kind, card.detail), 46)) }
                        }
                    }
                }
            }
        }
    }
}

fn shortened(text: &str, length: usize) -> String {
    text.char_indices().nth(length).map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}
