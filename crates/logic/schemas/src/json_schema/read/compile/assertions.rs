//! Reads the keywords that use no other schema.

use std::cmp::Ordering::{self, Greater, Less};
use std::collections::BTreeSet;

use super::{Compiler, count};
use crate::SchemaError;
use crate::json::{Decimal, Json, excerpt};
use crate::json_schema::constraints::{Assertion, identity};
use crate::json_schema::read::keywords::{Keyword, Keywords, TYPES, digits, one_or_several};
use crate::json_schema::read::uri::Draft;

impl<'a> Compiler<'a> {
    pub(super) fn assertions(&mut self, keywords: &Keywords<'a>) -> Result<Vec<Assertion>, SchemaError> {
        let mut all = Vec::new();
        for keyword @ &Keyword { name, value, for_type, .. } in &keywords.all {
            let size =
                |refused| count(value).map(|limit| Assertion::Size { of_type: for_type, limit, refused });
            let is_set = |flag| keywords.value(flag) == Some(&Json::Bool(true));
            let bound = |refused: Ordering, is_exclusive| {
                Some(Assertion::Bound { limit: number(value)?, refused, is_exclusive })
            };
            match name {
                "type" => {
                    let is_given =
                        |name: &&str| one_or_several(value).iter().any(|it| it.as_str() == Some(name));
                    let names = TYPES.into_iter().filter(is_given).collect();
                    all.insert(0, Assertion::Type { names, is_draft_4: keywords.draft == Draft::V4 });
                }
                "const" => all.push(self.values(keyword, std::slice::from_ref(value), "")?),
                "enum" => all.push(self.values(keyword, one_or_several(value), "one of ")?),
                // In draft 4, the exclusive keywords are flags.
                "maximum" => all.extend(bound(Greater, is_set("exclusiveMaximum"))),
                "minimum" => all.extend(bound(Less, is_set("exclusiveMinimum"))),
                "exclusiveMaximum" => all.extend(bound(Greater, true)),
                "exclusiveMinimum" => all.extend(bound(Less, true)),
                "multipleOf" => all.extend(number(value).map(Assertion::MultipleOf)),
                "maxLength" | "maxItems" | "maxProperties" => all.extend(size(Greater)),
                "minLength" | "minItems" | "minProperties" => all.extend(size(Less)),
                "pattern" => {
                    all.extend(value.as_str().map(|source| Assertion::Pattern(self.matcher(source))))
                }
                "uniqueItems" if is_set(name) => all.push(Assertion::UniqueItems),
                "required" => all.extend(required(value, None)),
                "dependencies" | "dependentRequired" => {
                    for (beside, names) in value.as_object().unwrap_or_default() {
                        all.extend(required(names, Some(beside)));
                    }
                }
                _ => {}
            }
        }
        Ok(all)
    }

    fn values(&self, keyword: &Keyword<'_>, values: &[Json], words: &str) -> Result<Assertion, SchemaError> {
        let text = keyword.value.to_string();
        self.places.count_copy(keyword.at, text.len())?;
        let mut identities = BTreeSet::new();
        identities.extend(values.iter().map(identity));
        Ok(Assertion::Values(identities, format!("{words}{}", excerpt(&text))))
    }
}

fn number(value: &Json) -> Option<Decimal> {
    Decimal::parse(digits(value)?)
}

fn required(names: &Json, beside: Option<&String>) -> Option<Assertion> {
    let names = names.as_array()?.iter().filter_map(Json::as_str).map(str::to_owned).collect();
    Some(Assertion::Required { names, beside: beside.cloned() })
}
