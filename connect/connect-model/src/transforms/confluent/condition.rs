//! The filters of Jayway's JSONPath. Unlike those of RFC 9535, they test an object itself, and not its members.

use std::cmp::Ordering;

use serde_json::Value as Json;

use crate::Decimal;
use crate::error::Outcome;
use crate::java::Pattern;
use crate::settings::FromSetting;

const DEPTH_MAX: usize = 32;
const ORDERS: [(&str, &[Option<Ordering>]); 6] = [
    ("==", &[Some(Ordering::Equal)]),
    ("!=", &[Some(Ordering::Less), Some(Ordering::Greater), None]),
    ("<=", &[Some(Ordering::Less), Some(Ordering::Equal)]),
    (">=", &[Some(Ordering::Greater), Some(Ordering::Equal)]),
    ("<", &[Some(Ordering::Less)]),
    (">", &[Some(Ordering::Greater)]),
];

/// `$.STEPS[?(TEST)]`.
pub(super) struct Condition(Vec<String>, Test);

enum Test {
    Any(Vec<Test>),
    All(Vec<Test>),
    Not(Box<Test>),
    Exists(Vec<String>),
    Compares(Operand, &'static [Option<Ordering>], Operand),
    Within(Operand, Vec<Json>),
    Matches(Operand, Pattern),
}

enum Operand {
    Field(Vec<String>),
    Constant(Json),
}

impl Condition {
    /// Whether the object, or any item of the array, passes the test; `None` if a field is missing.
    pub(super) fn holds(&self, data: &Json) -> Outcome<Option<bool>> {
        let Some(tested) = follow(data, &self.0).filter(|tested| !tested.is_null()) else { return Ok(None) };
        for item in tested.as_array().map_or(std::slice::from_ref(tested), Vec::as_slice) {
            match self.1.holds(item)? {
                Some(false) => {}
                decided => return Ok(decided),
            }
        }
        Ok(Some(false))
    }
}

fn follow<'a>(data: &'a Json, steps: &[String]) -> Option<&'a Json> {
    steps.iter().try_fold(data, |data, step| data.get(step).or_else(|| data.get(step.parse::<usize>().ok()?)))
}

impl Operand {
    fn of<'a>(&'a self, data: &'a Json) -> Option<&'a Json> {
        match self {
            Self::Field(steps) => follow(data, steps),
            Self::Constant(value) => Some(value),
        }
    }
}

impl Test {
    fn holds(&self, data: &Json) -> Outcome<Option<bool>> {
        Ok(match self {
            Self::Any(tests) | Self::All(tests) => {
                let goes_on = matches!(self, Self::All(_));
                let decided =
                    tests.iter().map(|test| test.holds(data)).find(|held| *held != Ok(Some(goes_on)));
                decided.unwrap_or(Ok(Some(goes_on)))?
            }
            Self::Not(test) => test.holds(data)?.map(|holds| !holds),
            Self::Exists(steps) => Some(follow(data, steps).is_some()),
            Self::Compares(left, orders, right) => {
                left.of(data).zip(right.of(data)).map(|(left, right)| orders.contains(&order(left, right)))
            }
            Self::Within(operand, list) => operand
                .of(data)
                .map(|value| list.iter().any(|item| order(value, item) == Some(Ordering::Equal))),
            Self::Matches(operand, pattern) => match operand.of(data) {
                Some(Json::String(text)) => Some(pattern.matches(text)?),
                Some(other) => Some(pattern.matches(&other.to_string())? && !other.is_null()),
                None => None,
            },
        })
    }
}

/// A number equals a text that has this number.
fn order(left: &Json, right: &Json) -> Option<Ordering> {
    match (left, right) {
        (Json::String(left), Json::String(right)) => Some(left.cmp(right)),
        (Json::Number(left), Json::Number(right)) => match left.as_i128().zip(right.as_i128()) {
            Some((left, right)) => Some(left.cmp(&right)),
            None => left.as_f64()?.partial_cmp(&right.as_f64()?),
        },
        (Json::Number(number), Json::String(text)) | (Json::String(text), Json::Number(number)) => {
            Decimal::parse(text)?
                .has_value_of(&Decimal::parse(&number.to_string())?)
                .then_some(Ordering::Equal)
        }
        _ => (left == right).then_some(Ordering::Equal),
    }
}

impl FromSetting for Condition {
    fn from_setting(text: &str) -> Result<Self, String> {
        let mut rest = Rest(text);
        let read = rest.condition();
        read.ok_or_else(|| {
            format!(
                "must be a filter such as $[?(@.total > 9)]; it is not understood from character {} on",
                text[..text.len() - rest.0.len()].chars().count() + 1
            )
        })
    }
}

/// The text that is still to be read.
struct Rest<'a>(&'a str);

impl<'a> Rest<'a> {
    fn take(&mut self, word: &str) -> Option<()> {
        self.0.trim_start().strip_prefix(word).map(|rest| self.0 = rest)
    }

    fn take_while(&mut self, fits: impl Fn(char) -> bool) -> &'a str {
        let taken;
        (taken, self.0) = self.0.split_at(self.0.find(|letter| !fits(letter)).unwrap_or(self.0.len()));
        taken
    }

    fn condition(&mut self) -> Option<Condition> {
        _ = self.take("$");
        let steps = self.steps()?;
        self.take("[?(")?;
        let test = self.any(0)?;
        self.take(")").and(self.take("]"))?;
        self.0.trim().is_empty().then_some(Condition(steps, test))
    }

    fn steps(&mut self) -> Option<Vec<String>> {
        let mut steps = Vec::new();
        while self.0.starts_with(['.', '[']) && !self.0.starts_with("[?") {
            if self.take(".").is_some() {
                let name = self.take_while(|letter| letter.is_alphanumeric() || "_-$".contains(letter));
                (!name.is_empty() || self.0.starts_with('[')).then_some(())?;
                steps.extend((!name.is_empty()).then(|| name.into()));
            } else {
                self.take("[")?;
                steps.push(match self.constant()? {
                    Json::String(name) => name,
                    index => index.as_u64()?.to_string(),
                });
                self.take("]")?;
            }
        }
        Some(steps)
    }

    fn any(&mut self, depth: usize) -> Option<Test> {
        self.joined("||", |rest| rest.joined("&&", |rest| rest.test(depth)).map(Test::All)).map(Test::Any)
    }

    fn joined<T>(&mut self, separator: &str, mut read: impl FnMut(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut all = vec![read(self)?];
        while self.take(separator).is_some() {
            all.push(read(self)?);
        }
        Some(all)
    }

    fn test(&mut self, depth: usize) -> Option<Test> {
        (depth < DEPTH_MAX).then_some(())?;
        if self.take("!").is_some() {
            return Some(Test::Not(Box::new(self.test(depth + 1)?)));
        }
        if self.take("(").is_some() {
            return self.any(depth + 1).filter(|_| self.take(")").is_some());
        }
        let left = self.operand()?;
        if let Some((_, orders)) = ORDERS.iter().find(|(sign, _)| self.take(sign).is_some()) {
            return Some(Test::Compares(left, orders, self.operand()?));
        }
        if self.take("=~").and_then(|()| self.take("/")).is_some() {
            let (pattern, flags) = (self.enclosed('/', true)?, self.take_while(|flag| "imsx".contains(flag)));
            let pattern = if flags.is_empty() { pattern } else { format!("(?{flags}){pattern}") };
            return Some(Test::Matches(left, Pattern::new(&pattern).ok()?));
        }
        match (["in", "IN", "nin", "NIN"].iter().position(|word| self.take(word).is_some()), left) {
            (Some(at), left) => {
                let list = self.take("[").and_then(|()| self.joined(",", Self::constant))?;
                let test = self.take("]").map(|()| Test::Within(left, list))?;
                Some(if at < 2 { test } else { Test::Not(Box::new(test)) })
            }
            (None, Operand::Field(steps)) => Some(Test::Exists(steps)),
            (None, Operand::Constant(_)) => None,
        }
    }

    fn operand(&mut self) -> Option<Operand> {
        if self.take("@").is_some() {
            self.steps().map(Operand::Field)
        } else {
            self.constant().map(Operand::Constant)
        }
    }

    fn constant(&mut self) -> Option<Json> {
        self.0 = self.0.trim_start();
        match ['\'', '"'].into_iter().find(|quote| self.take(&quote.to_string()).is_some()) {
            Some(quote) => self.enclosed(quote, false).map(Json::String),
            None => self
                .take_while(|letter| letter.is_ascii_alphanumeric() || "+-.".contains(letter))
                .parse()
                .ok(),
        }
    }

    /// The text up to `end`. Outside a pattern, a backslash can only precede a quote or another backslash.
    fn enclosed(&mut self, end: char, is_pattern: bool) -> Option<String> {
        let (mut text, mut letters) = (String::new(), self.0.chars());
        loop {
            match letters.next()? {
                '\\' if is_pattern => text.extend(['\\', letters.next()?]),
                '\\' => text.push(letters.next().filter(|next| "'\"\\".contains(*next))?),
                letter if letter == end => break,
                letter => text.push(letter),
            }
        }
        self.0 = letters.as_str();
        Some(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_filter_holds_where_jayway_finds_something() {
        let data = serde_json::json!({"n": 5, "s": "it's", "t": "5", "b": true, "z": null, "o": {"a b": 1.5}, "l": [{"k": 1}, {"k": 2}]});
        let holds = |text| Condition::from_setting(text).unwrap().holds(&data).unwrap();
        for text in [
            r"$[?(@.s == 'it\'s' && @.n >= 5.0)]",
            "$[?(@.n < 0 || (@.b == true && !(@.z != null)))]",
            "$.o[?(@['a b'] > 1)]",
            "$.l[?(@.k == 2)]",
            "$[?(@.l[0].k in [1, 3] && @.s nin ['a'])]",
            "$[?(@.t == 5 && @.s =~ /IT.*/i)]",
            "$[?(@.z && !@.none)]",
        ] {
            assert_eq!(holds(text), Some(true), "{text}");
        }
        for text in [
            "$[?(@.s =~ /it/)]",
            "$.l[?(@.k > 2)]",
            "$[?(@.none)]",
            "$[?(@.z == 0)]",
            "$[?(@.n == @.o['a b'])]",
        ] {
            assert_eq!(holds(text), Some(false), "{text}");
        }
        assert_eq!(["$[?(@.none == 1)]", "$.none[?(@.a)]"].map(holds), [None; 2]);
    }

    #[test]
    fn other_parts_of_the_language_are_refused() {
        let deep = format!("$[?({}@.a)]", "!".repeat(100_000));
        for text in [
            "$.a",
            "$..a[?(@.b)]",
            "$[?(@.a size 2)]",
            "$[?(@.a.length() > 1)]",
            "$[?(@.a == $.b)]",
            "$[?(@.a)].b",
            "$[?('é)]",
            &deep,
        ] {
            assert!(Condition::from_setting(text).is_err(), "{text:.40}");
        }
    }
}
