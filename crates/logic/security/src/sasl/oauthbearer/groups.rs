//! The groups of a token's owner (`milena.user.groups.claim`). A token whose groups cannot all be read is refused.

use serde_json::Value;

use super::TokenError;
use super::claims::{Claims, wrong};
use crate::Groups;

impl Claims {
    /// The groups in a claim: an array of names, or one name. Without the claim there are none.
    pub(super) fn groups(&self, claim: &str) -> Result<Groups, TokenError> {
        if splits(claim).any(|(name, _)| self.is_elsewhere(name)) {
            return Err(TokenError::GroupsElsewhere(claim.to_owned()));
        }
        let names = match find(&|name| self.value(name), claim, claim)? {
            None => Some(Vec::new()),
            Some(Value::Array(names)) => names.iter().map(Value::as_str).collect(),
            Some(name) => name.as_str().map(|name| vec![name]),
        };
        Ok(Groups::new(&names.ok_or_else(|| wrong(claim))?)?)
    }

    /// Whether the token says that a claim has to be fetched: as OpenID Connect has it, or with Entra ID's `hasgroups`.
    fn is_elsewhere(&self, claim: &str) -> bool {
        self.value("_claim_names").is_some_and(|names| names.get(claim).is_some())
            || (claim == "groups" && self.value(claim).is_none() && self.value("hasgroups").is_some())
    }
}

/// Each name with which a path may begin, the longest first, and the rest. Names can have dots, as URLs and ids of clients do.
fn splits(path: &str) -> impl Iterator<Item = (&str, Option<&str>)> {
    let inner = path.rmatch_indices('.').map(move |(at, _)| (&path[..at], Some(&path[at + 1..])));
    std::iter::once((path, None)).chain(inner)
}

/// The value at `path`, which is the end of `claim`, among the members of an object.
fn find<'a>(
    member: &dyn Fn(&str) -> Option<&'a Value>,
    path: &str,
    claim: &str,
) -> Result<Option<&'a Value>, TokenError> {
    for (name, rest) in splits(path) {
        let found = match (member(name), rest) {
            (None | Some(Value::Null), _) => None,
            (value, None) => value,
            (Some(Value::Object(members)), Some(rest)) => find(&|name| members.get(name), rest, claim)?,
            _ => return Err(wrong(claim)),
        };
        if found.is_some() {
            return Ok(found);
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn groups(claim: &str, json: &str) -> Option<Groups> {
        Claims::parse(json.as_bytes()).expect("an object").groups(claim).ok()
    }

    #[test]
    fn a_claim_is_found_by_its_name_and_then_by_its_path() {
        assert_eq!(groups("a.b", r#"{"a.b":"x y","a":{"b":"z"}}"#), Groups::new(&["x y"]).ok());
        assert_eq!(groups("a.b", r#"{"a":{"b":["x","y"]}}"#), Groups::new(&["x", "y"]).ok());
        assert_eq!(groups("a.b", r#"{"a":{},"_claim_names":{"c":"s"}}"#), Some(Groups::default()));
    }

    #[test]
    fn the_names_in_a_path_may_have_dots() {
        for json in [r#"{"a":{"b.c":{"d":"x"}}}"#, r#"{"a.b.c":{},"a.b":{"c.d":"x"}}"#] {
            assert_eq!(groups("a.b.c.d", json), Groups::new(&["x"]).ok(), "{json}");
        }
        assert_eq!(groups("a.b.c", r#"{"_claim_names":{"a.b":"s"}}"#), None);
    }

    #[test]
    fn no_group_is_lost_silently() {
        let many = format!(r#"{{"groups":{:?}}}"#, vec!["x"; 1001]);
        for json in [
            r#"{"groups":["x",1]}"#,
            r#"{"groups":{}}"#,
            r#"{"_claim_names":{"groups":"s"}}"#,
            r#"{"hasgroups":true}"#,
            &many,
        ] {
            assert_eq!(groups("groups", json), None, "{json}");
        }
        assert_eq!(groups("a.b", r#"{"a":["x"]}"#), None);
    }
}
