//! The Secret of each user, which applications mount.
//!
//! A password or an authority may come from a Secret that a parent chart creates or changes after the first Job. That Job writes what it
//! knows, and the second one writes the rest. So only the first Job, whose role is deleted afterwards, needs the right to create Secrets.

use terminal::failure::Failure;
use terminal::properties_file;

use super::plan::{Plan, User};
use super::secrets::{ADMINISTRATOR_PASSWORD, AUTHORITY, Secrets, of_client};
use crate::security::settings::ADMINISTRATOR;

const PASSWORD: &str = "password";

/// Gives the administrator and the users of the values their Secrets.
pub(super) fn provide(secrets: &mut Secrets<'_>, plan: &Plan) -> Result<(), Failure> {
    let authority = secrets.of_nodes(plan)?.get(AUTHORITY);
    let administrator = secrets.read(&plan.passwords.name)?.get(ADMINISTRATOR_PASSWORD);
    let mut logins = vec![(ADMINISTRATOR, "PLAIN", administrator)];
    for user in &plan.users {
        let password = match password(secrets, plan, user)? {
            None if user.existing_secret.is_none() => Some(connection::secret()?),
            password => password,
        };
        logins.push((&user.name, "SCRAM-SHA-512", password));
    }
    for (user, mechanism, password) in logins {
        let file = password.as_ref().zip(authority.as_ref()).map(|(password, authority)| {
            let mut settings = of_client(mechanism, user, password, authority);
            settings.set("bootstrap.servers", &plan.bootstrap);
            properties_file::text(&format!("Settings of the clients of {user}."), &settings)
        });
        let entries = [
            ("username", Some(user)),
            (PASSWORD, password.as_deref()),
            (AUTHORITY, authority.as_deref()),
            ("client.properties", file.as_deref()),
        ];
        let known = Vec::from_iter(entries.into_iter().filter_map(|(key, value)| Some((key, value?))));
        let mut secret = secrets.read(&plan.secret_of(user))?;
        secrets.set(&mut secret, &known);
    }
    Ok(())
}

/// `None` while the Secret that the values name is missing, or has no password.
pub(super) fn password(secrets: &Secrets<'_>, plan: &Plan, user: &User) -> Result<Option<String>, Failure> {
    let password = secrets.read(&source(plan, user))?.get(PASSWORD);
    let line_ends: &[char] = if user.existing_secret.is_some() { &['\r', '\n'] } else { &[] };
    Ok(password.map(|it| it.trim_end_matches(line_ends).to_owned()))
}

/// Why a user has no password; `None` if it has one.
pub(super) fn missing(secrets: &Secrets<'_>, plan: &Plan, user: &User) -> Result<Option<String>, Failure> {
    Ok(secrets.read(&source(plan, user))?.missing(PASSWORD).map(|it| format!("user {}: {it}", user.name)))
}

fn source(plan: &Plan, user: &User) -> String {
    user.existing_secret.clone().unwrap_or_else(|| plan.secret_of(&user.name))
}
