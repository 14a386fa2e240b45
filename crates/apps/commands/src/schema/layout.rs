//! A schema as lines for people. A short field has one line, so that a difference shows the name of the field beside the change.

use schemas::json::{Comments, Indented, Json};

/// In bytes, without the indentation.
const JOINED_WIDTH_MAX: usize = 100;
/// The schema, and its list of fields or properties, have a line for each member.
const OPEN_LEVELS: usize = 2;

/// A schema as lines for people. Text that is not JSON keeps its lines.
pub fn lines(schema: &str) -> Vec<String> {
    let Ok(json) = Json::parse(schema, Comments::Allowed) else {
        let is_unsafe = |sign: char| sign.is_control() && sign != '\t';
        return schema.lines().map(|line| line.replace(is_unsafe, "\u{fffd}")).collect();
    };
    let (mut lines, mut open) = (Vec::<String>::new(), Vec::new());
    for line in Indented(&json).to_string().lines() {
        lines.push(line.to_owned());
        if line.ends_with(['{', '[']) {
            open.push(lines.len() - 1);
        } else if line.trim_start().starts_with(['}', ']'])
            && let Some(first) = open.pop()
            && open.len() >= OPEN_LEVELS
            && lines[first..].iter().map(|line| line.trim_start().len()).sum::<usize>() <= JOINED_WIDTH_MAX
        {
            for part in lines.split_off(first + 1) {
                let space = if lines[first].ends_with(',') { " " } else { "" };
                lines[first].extend([space, part.trim_start()]);
            }
        }
    }
    lines
}

#[test]
fn a_short_field_has_one_line() {
    let lines = lines(r#"{"fields":[{"name":"a{","type":["null","int"]},{}]}"#);
    assert_eq!(
        lines,
        ["{", r#"  "fields": ["#, r#"    {"name": "a{", "type": ["null", "int"]},"#, "    {}", "  ]", "}"]
    );
}
