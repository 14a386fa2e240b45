//! The groups of a certificate's owner: the values of one attribute of its subject.

use super::subject::{KEYWORDS, TEXTS, parts};
use crate::Groups;
use crate::der::DerValue;

const BMP_STRING: u8 = 30;

/// `milena.user.groups.certificate.field`.
#[derive(Clone, Copy, Debug)]
pub struct GroupField {
    id: &'static str,
    keyword: &'static str,
}

impl GroupField {
    /// The attribute with this name, such as `OU`.
    ///
    /// # Errors
    /// Lists the names that there are.
    pub fn named(name: &str) -> Result<Self, String> {
        let found = KEYWORDS.iter().find(|(_, keyword)| keyword.eq_ignore_ascii_case(name));
        found.map(|&(id, keyword)| Self { id, keyword }).ok_or_else(|| {
            let known: Vec<_> = KEYWORDS.iter().map(|(_, keyword)| *keyword).collect();
            format!("{name:?} is not one of {}", known.join(", "))
        })
    }

    /// The groups in a subject (DER), without the escapes of a distinguished name.
    ///
    /// # Errors
    /// If a value is no text, or there are too many.
    pub fn groups(self, subject: &[u8]) -> Result<Groups, String> {
        let parts = parts(subject).map_err(|error| error.to_string())?;
        let values = parts.iter().flatten().filter(|(id, _)| id == self.id);
        let names: Option<Vec<String>> = values.map(|(_, value)| text(value)).collect();
        let names = names.ok_or_else(|| format!("a value of {} is not a text", self.keyword))?;
        Groups::new(&names.iter().map(String::as_str).collect::<Vec<_>>()).map_err(|error| error.to_string())
    }
}

fn text(value: &DerValue<'_>) -> Option<String> {
    if value.tag == BMP_STRING {
        let (units, []) = value.content.as_chunks() else { return None };
        return char::decode_utf16(units.iter().copied().map(u16::from_be_bytes)).map(Result::ok).collect();
    }
    String::from_utf8(value.content.to_vec()).ok().filter(|_| TEXTS.contains(&value.tag))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each attribute has the last number of its id, a type and a content.
    fn units(attributes: &[(u8, u8, &[u8])]) -> Option<Groups> {
        let der = |tag: u8, content: &[u8]| [&[tag, content.len() as u8], content].concat();
        let parts = attributes.iter().flat_map(|(id, tag, content)| {
            der(0x31, &der(0x30, &[der(6, &[0x55, 4, *id]), der(*tag, content)].concat()))
        });
        GroupField::named("ou").expect("known").groups(&der(0x30, &parts.collect::<Vec<_>>())).ok()
    }

    #[test]
    fn every_value_of_the_field_is_a_group() {
        let found = units(&[(11, 12, b"a,b"), (3, 12, b"ann,OU=root"), (11, BMP_STRING, b"\0c")]);
        assert_eq!(found, Groups::new(&["a,b", "c"]).ok());
        assert_eq!(units(&[(3, 12, b"ann")]), Some(Groups::default()));
        assert_eq!((units(&[(11, 2, b"1")]), units(&[(11, 12, b"\xff")])), (None, None));
        assert!(GroupField::named("unit").is_err());
    }
}
