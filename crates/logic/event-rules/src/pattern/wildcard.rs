//! Texts in which `*` stands for any characters. They are matched in linear time.

#[derive(Debug)]
pub(crate) struct Wildcard {
    /// The texts before, between and after the stars; at least one.
    pub parts: Vec<String>,
}

impl Wildcard {
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let (mut parts, mut part, mut signs) = (Vec::new(), String::new(), text.chars());
        while let Some(sign) = signs.next() {
            match sign {
                '*' if signs.as_str().starts_with('*') => return Err("a wildcard has two stars in a row"),
                '*' => parts.push(std::mem::take(&mut part)),
                '\\' => part.push(
                    signs
                        .next()
                        .filter(|sign| matches!(sign, '*' | '\\'))
                        .ok_or("in a wildcard, a backslash escapes only a star or a backslash")?,
                ),
                _ => part.push(sign),
            }
        }
        parts.push(part);
        Ok(Self { parts })
    }

    pub fn matches(&self, text: &str) -> bool {
        let [first, inner @ .., last] = &self.parts[..] else { return self.parts[0] == text };
        let between = text.strip_prefix(first).and_then(|rest| rest.strip_suffix(last));
        // The earliest place of each part leaves the most room for the others.
        between
            .and_then(|rest| inner.iter().try_fold(rest, |rest, part| Some(rest.split_once(part)?.1)))
            .is_some()
    }
}
