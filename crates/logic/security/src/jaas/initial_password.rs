//! Recognizes the settings of `milena security create` and the Helm chart, whose administrator has an initial password.

use super::JaasConfig;
use crate::sasl::{ADMINISTRATOR, NODE};

/// Whether these node settings have an initial password for [`ADMINISTRATOR`]: a `user_admin` in a PLAIN login module whose own user is
/// [`NODE`]. A new cluster has no users in its metadata, so that password is valid until the user is changed or deleted there.
pub fn has_initial_password<'a>(settings: impl Iterator<Item = (&'a str, &'a str)>) -> bool {
    let modules = settings.filter(|(key, _)| key.ends_with(".plain.sasl.jaas.config"));
    modules.filter_map(|(_, text)| text.parse::<JaasConfig>().ok()).any(|module| {
        module.credentials().is_some_and(|(own, _)| own == NODE) && module.users().knows(ADMINISTRATOR)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_administrator_of_generated_settings_has_an_initial_password() {
        let has = |options: &str| {
            let module =
                format!("org.apache.kafka.common.security.plain.PlainLoginModule required {options};");
            has_initial_password([("listener.name.a.plain.sasl.jaas.config", module.as_str())].into_iter())
        };
        assert!(has("username=node password=a user_node=a user_admin=b"));
        assert!(!has("username=admin password=b user_admin=b"), "the nodes would lock each other out");
        assert!(!has("username=node password=a user_node=a"));
    }
}
