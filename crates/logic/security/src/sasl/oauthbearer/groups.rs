//! The groups of a token's owner (`milena.user.groups.claim`). A token whose groups cannot all be read is refused.

use serde_json::Value;

use super::TokenError;
use super::claims::{Claims, wrong};
use crate::Groups;

impl Claims {
    /// The groups in a claim: an array of names, or one name. Without the claim there are none.
    pub(super) fn groups(&self, claim: Option<&str>) -> Result<Groups, TokenError> {
        let Some(claim) = claim else { return Ok(Groups::default()) };
        let mut path = claim.split('.');
        let first = path.next().unwrap_or(claim);
        if self.is_elsewhere(claim) || self.is_elsewhere(first) {
            return Err(TokenError::GroupsElsewhere(claim.to_owned()));
        }
        let value = match self.value(claim) {
            Some(value) => Some(value),
            None => path.try_fold(self.value(first), |outer, name| match outer {
                None | Some(Value::Null) => Ok(None),
                Some(Value::Object(members)) => Ok(members.get(name)),
                Some(_) => Err(wrong(claim)),
            })?,
        };
        let names = match value {
            None | Some(Value::Null) => Some(Vec::new()),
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

#[cfg(test)]
mod tests {
    use super::*;

    fn groups(claim: &str, json: &str) -> Option<Groups> {
        Claims::parse(json.as_bytes()).expect("an object").groups(Some(claim)).ok()
    }

    #[test]
    fn a_claim_is_found_by_its_name_and_then_by_its_path() {
        assert_eq!(groups("a.b", r#"{"a.b":"x y","a":{"b":"z"}}"#), Groups::new(&["x y"]).ok());
        assert_eq!(groups("a.b", r#"{"a":{"b":["x","y"]}}"#), Groups::new(&["x", "y"]).ok());
        assert_eq!(groups("a.b", r#"{"a":{},"_claim_names":{"c":"s"}}"#), Some(Groups::default()));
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
