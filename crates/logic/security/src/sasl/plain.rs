//! PLAIN (RFC 4616): `[authorization id] NUL name NUL password`.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::error::SaslError;
use super::password::{ADMINISTRATOR, UsedPassword};
use super::scram::ScramCredentials;
use crate::{Principal, Secret};

/// The users whom a server knows by their passwords: `user_NAME="PASSWORD"` of its login module.
#[derive(Clone, Debug, Default)]
pub struct PlainUsers {
    passwords: BTreeMap<String, Secret>,
    /// Set if the administrator's password is only its initial one.
    stored: Option<Arc<dyn ScramCredentials>>,
}

impl FromIterator<(String, Secret)> for PlainUsers {
    fn from_iter<I: IntoIterator<Item = (String, Secret)>>(users: I) -> Self {
        Self { passwords: users.into_iter().collect(), stored: None }
    }
}

impl PlainUsers {
    /// Makes the administrator's password an initial one: once `stored` has or had a password for that user, only `stored` counts.
    #[must_use]
    pub fn with_initial_password(self, stored: Arc<dyn ScramCredentials>) -> Self {
        Self { stored: Some(stored), ..self }
    }

    /// Whether the user has a password here.
    pub fn knows(&self, user: &str) -> bool {
        self.passwords.contains_key(user)
    }

    /// Checks the only message of a client. Also returns the password if it can be revoked.
    pub(super) fn authenticate(
        &self,
        message: &[u8],
    ) -> Result<(Principal, Option<UsedPassword>), SaslError> {
        let message = std::str::from_utf8(message).map_err(|_| SaslError::Malformed("expected UTF-8"))?;
        let parts: Vec<&str> = message.splitn(4, '\0').collect();
        let &[authorization_id, name, password] = &parts[..] else {
            return Err(SaslError::Malformed("expected an authorization id, a user name and a password"));
        };
        if name.is_empty() || password.is_empty() {
            return Err(SaslError::Malformed("the user name or the password is empty"));
        }
        let used = self.check(name, &Secret::from(password))?;
        if !authorization_id.is_empty() && authorization_id != name {
            return Err(SaslError::AuthorizationId);
        }
        Ok((Principal::user(name), used))
    }

    fn check(&self, name: &str, password: &Secret) -> Result<Option<UsedPassword>, SaslError> {
        let stored = self.stored.as_ref().filter(|_| name == ADMINISTRATOR && self.knows(name));
        if let Some(stored) = stored.filter(|stored| stored.was_ever_stored(name)) {
            return UsedPassword::matching(stored, name, password).map(Some).ok_or(SaslError::Credentials);
        }
        // An unknown user costs the same comparison. No password is empty, so that this one is always wrong.
        let expected = self.passwords.get(name).cloned().unwrap_or_else(|| Secret::from(""));
        if expected != *password {
            return Err(SaslError::Credentials);
        }
        Ok(stored.map(|stored| UsedPassword::initial(stored, name)))
    }
}

/// The name in a message. A malformed one has none, since its password may stand in that place.
pub(super) fn claimed_user(message: &[u8]) -> Option<&str> {
    let parts: Vec<&str> = std::str::from_utf8(message).ok()?.splitn(4, '\0').collect();
    match parts[..] {
        [_, name, password] if !name.is_empty() && !password.is_empty() => Some(name),
        _ => None,
    }
}

/// The message of a client.
pub(super) fn message(name: &str, password: &Secret) -> Vec<u8> {
    format!("\0{name}\0{}", password.reveal()).into_bytes()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_let_in_with_the_right_password_only() {
        let users = [("ann", "tiger"), ("eve", "")].map(|(name, word)| (name.to_owned(), Secret::from(word)));
        let users = PlainUsers::from_iter(users);
        let check = |message: &str, expected| {
            assert_eq!(users.authenticate(message.as_bytes()).map(|(user, _)| user), expected, "{message:?}");
        };
        check("\0ann\0tiger", Ok(Principal::user("ann")));
        check("ann\0ann\0tiger", Ok(Principal::user("ann")));
        check("root\0ann\0tiger", Err(SaslError::AuthorizationId));
        check("root\0ann\0lion", Err(SaslError::Credentials));
        check("\0bob\0tiger", Err(SaslError::Credentials));
        let empty = SaslError::Malformed("the user name or the password is empty");
        check("\0eve\0", Err(empty.clone()));
        check("\0\0tiger", Err(empty));
        let form = SaslError::Malformed("expected an authorization id, a user name and a password");
        check("ann\0tiger", Err(form.clone()));
        check("\0ann\0tiger\0", Err(form));
        assert!(matches!(users.authenticate(b"\0\xff\0x"), Err(SaslError::Malformed(_))));
        assert_eq!(message("ann", &Secret::from("tiger")), b"\0ann\0tiger");
    }
}
