//! The links of a page in Markdown, for the tests of `dist` and for `tidy`.

/// The targets within the repository. Code has no links, in a block or in a line.
pub fn links(text: &str) -> impl Iterator<Item = &str> {
    let mut is_code = false;
    let prose = text.lines().filter(move |line| {
        is_code ^= line.trim_start().starts_with("```");
        !is_code
    });
    let prose = prose.flat_map(|line| line.split('`').step_by(2));
    let targets =
        prose.flat_map(|line| line.split("](").skip(1)).filter_map(|rest| Some(rest.split_once(')')?.0));
    targets.filter(|target| !target.contains("://") && !target.contains(char::is_whitespace))
}

#[test]
fn code_and_other_sites_are_left_out() {
    let page = "[`a`](b.md#c), [d](https://e) and `[f](g)`\n  ```python\n  calls[0](h)\n  ```\n[i](j.md)";
    assert_eq!(Vec::from_iter(links(page)), ["b.md#c", "j.md"]);
}
