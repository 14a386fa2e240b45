//! Patterns for topics with `*` and `?`, like those of shells for files.

use client::admin::Admin;
use terminal::failure::Failure;

/// Whether a name is a pattern. Names of topics cannot contain these characters.
pub fn is_pattern(name: &str) -> bool {
    name.contains(['*', '?'])
}

/// Replaces each pattern by the matching topics, without duplicates. Patterns do not match internal topics.
///
/// # Errors
/// If a pattern matches no topic.
pub async fn resolve(
    admin: &Admin,
    names: impl IntoIterator<Item = &String>,
) -> Result<Vec<String>, Failure> {
    let mut known = None;
    let mut resolved: Vec<String> = Vec::new();
    for name in names {
        if !is_pattern(name) {
            add(&mut resolved, name);
            continue;
        }
        if known.is_none() {
            known = Some(admin.list_topics().await?);
        }
        let before = resolved.len();
        let mut is_met = false;
        for topic in known.iter().flatten().filter(|topic| !topic.is_internal && matches(name, &topic.name)) {
            is_met = true;
            add(&mut resolved, &topic.name);
        }
        resolved[before..].sort();
        if !is_met {
            return Err(Failure::not_found("topic", format!("no topic matches {name}")));
        }
    }
    Ok(resolved)
}

fn add(resolved: &mut Vec<String>, name: &str) {
    if !resolved.iter().any(|known| known == name) {
        resolved.push(name.to_owned());
    }
}

/// Whether a list that is limited to `text` has `name`: `text` is a pattern, or a part of the name.
pub fn is_meant(text: &str, name: &str) -> bool {
    if is_pattern(text) { matches(text, name) } else { name.contains(text) }
}

/// Whether `name` matches `pattern`: `*` stands for any characters, `?` for one.
pub fn matches(pattern: &str, name: &str) -> bool {
    let (pattern, name) = (pattern.as_bytes(), name.as_bytes());
    let (mut at, mut in_name) = (0, 0);
    // Where to continue if the text after the last `*` does not match: the `*` then includes one more character.
    let mut star: Option<(usize, usize)> = None;
    while in_name < name.len() {
        match pattern.get(at) {
            Some(b'*') => {
                star = Some((at + 1, in_name));
                at += 1;
            }
            Some(sign) if *sign == b'?' || *sign == name[in_name] => {
                at += 1;
                in_name += 1;
            }
            _ => {
                let Some((after, begun)) = star else { return false };
                star = Some((after, begun + 1));
                (at, in_name) = (after, begun + 1);
            }
        }
    }
    pattern[at..].iter().all(|sign| *sign == b'*')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_mean_what_they_mean_in_a_shell() {
        for (pattern, name, expected) in [
            ("orders", "orders", true),
            ("orders", "order", false),
            ("orders-*", "orders-eu", true),
            ("orders-*", "orders", false),
            ("*-eu", "orders-eu-eu", true),
            ("*a*b*c", "xxaxxbbxxc", true),
            ("*a*b*c", "xxaxxbbxxd", false),
            ("order?", "orders", true),
            ("order?", "order", false),
            ("*", "", true),
            ("?*", "a", true),
        ] {
            assert_eq!(matches(pattern, name), expected, "{pattern} and {name}");
        }
        let listed =
            |text| ["orders", "order", "my-orders"].into_iter().filter(|it| is_meant(text, it)).count();
        assert_eq!([listed("order"), listed("order*"), listed("order?"), listed("")], [3, 2, 1, 3]);
        // Only the last star is tried again, so the cost is at most the product of both lengths.
        let pattern = "*a".repeat(60) + "b";
        assert!(!matches(&pattern, &"a".repeat(200)));
    }
}
