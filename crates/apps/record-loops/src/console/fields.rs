//! The fields of JSON values that the user has chosen for rows and for the columns of an export.
//!
//! A field is a slice of the value. A `serde_json::Value` would round long numbers, and take many times the value's size in memory.

use record_formats::json_path::find_all;
use terminal::failure::Failure;

const FIELDS_MAX: usize = 32;

/// The maximum number of names in a field's path. A nested value is scanned once more for each name.
const DEPTH_MAX: usize = 16;

/// Paths such as `id`, `customer.name` and `lines.0.price`.
#[derive(Debug)]
pub struct ChosenFields(Vec<String>);

impl ChosenFields {
    /// Reads paths that are separated by commas. Fails if they are too many or too deep.
    pub fn parse(text: &str) -> Result<Self, Failure> {
        let paths: Vec<_> =
            text.split(',').map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned).collect();
        if paths.len() > FIELDS_MAX || paths.iter().any(|path| path.split('.').count() > DEPTH_MAX) {
            return Err(Failure::unparsed(format!(
                "choose at most {FIELDS_MAX} JSON fields, at most {DEPTH_MAX} levels deep"
            )));
        }
        Ok(Self(paths))
    }

    /// The paths, in the order in which they were given.
    pub fn paths(&self) -> &[String] {
        &self.0
    }

    /// The JSON text of each chosen field; `None` for a field that the value lacks, and if the value is not JSON.
    pub fn of<'a>(&self, value: Option<&'a [u8]>) -> Vec<Option<&'a str>> {
        let json = value.filter(|_| !self.0.is_empty()).and_then(|value| str::from_utf8(value).ok());
        find_all(json.unwrap_or_default(), &Vec::from_iter(self.0.iter().map(String::as_str)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fields_are_found_as_they_were_written() {
        let json = r#" { "n" : 12345678901234567890.10 , "a":{"b":[{},{"c":"x,}"}]}, "a.d":true, "\u00f6":1, "ö":null}"#;
        let fields = ChosenFields::parse("n, a.b.1.c,a.b.0,a.d,ö,a.b.2,n.x,").unwrap();
        let found = fields.of(Some(json.as_bytes()));
        assert_eq!(found[..5], ["12345678901234567890.10", "\"x,}\"", "{}", "true", "null"].map(Some));
        assert_eq!(found[5..], [None, None]);
        for broken in [r#"{"n":12"#, r#"{"n":12,"a":[}"#, "n", ""] {
            assert_eq!(fields.of(Some(broken.as_bytes())), [None; 7], "{broken}");
        }
        let twice = r#"[{"a":{"b":1,"c":2},"a":{"c":3},"a.d":4,"a":{"d":5}}] and more"#;
        let fields = ChosenFields::parse("0.a.b,0.a.c,0.a.d,0.a,0.a.c").unwrap();
        assert_eq!(fields.of(Some(twice.as_bytes())), ["1", "3", "5", r#"{"d":5}"#, "3"].map(Some));
        assert!(ChosenFields::parse(&"a,".repeat(33)).is_err());
    }
}
