//! The fields of JSON values that the user has chosen for rows and for the columns of an export.
//!
//! A field is a slice of the value. A `serde_json::Value` would round long numbers, and take many times the value's size in memory.

use record_formats::json_path::find;
use terminal::failure::Failure;

const FIELDS_MAX: usize = 32;

/// The maximum number of names in a field's path. The JSON value is scanned once for each name.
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
        self.0.iter().map(|path| find(json?, path)).collect()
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
        assert_eq!([r#"{"n":12"#, "n", ""].map(|broken| find(broken, "n")), [None; 3]);
        assert!(ChosenFields::parse(&"a,".repeat(33)).is_err());
    }
}
