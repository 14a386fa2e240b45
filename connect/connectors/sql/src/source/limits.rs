//! A limit in `query` applies before the condition for new rows, so each poll looks at the same first rows.

pub(super) const WARNING: &str =
    "has a limit, so the rows behind it are never read; put the limit into query.suffix";

/// Whether the outermost query has `LIMIT` or `FETCH`.
pub(super) fn has_limit(query: &str) -> bool {
    let mut depth = 0;
    let mut quote = None;
    let outermost = String::from_iter(query.chars().map(|letter| {
        match (quote, letter) {
            (Some(open), _) => quote = (open != letter).then_some(open),
            (None, '\'' | '"' | '`') => quote = Some(letter),
            (None, '(') => depth += 1,
            (None, ')') => depth -= 1,
            (None, _) if depth == 0 => return letter.to_ascii_lowercase(),
            (None, _) => {}
        }
        ' '
    }));
    outermost.split_whitespace().any(|word| matches!(word, "limit" | "fetch"))
}

#[test]
fn only_the_limit_of_the_outermost_query_counts() {
    assert!(
        has_limit("SELECT * FROM (SELECT 1) t ORDER BY id\nLIMIT 10")
            && has_limit("table t fetch first row only")
    );
    assert!(!has_limit("SELECT credit_limit, t.limit, ' limit ', (SELECT 1 LIMIT 1) FROM t"));
}
