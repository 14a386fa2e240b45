//! What the files contain in each round of a rotation. Nodes in neighboring rounds accept each other, so a round is a rolling restart.
//!
//! | round | a node accepts and trusts | it authenticates and is certified with |
//! |---|---|---|
//! | prepare | old and new | old |
//! | switch | old and new | new |
//! | retire | new | new |
//!
//! PLAIN has one password per user, so the nodes' new password belongs to a new user.

use std::collections::BTreeMap;

use config::Properties;
use security::jaas::JaasConfig;

use crate::security::authority::Identity;
use crate::security::settings::{self, ADMINISTRATOR, Passwords};

pub(super) const CHAIN: &str = "ssl.keystore.certificate.chain";
pub(super) const TRUST: &str = "ssl.truststore.certificates";
const SUPER_USERS: &str = "super.users";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Round {
    Prepare,
    Switch,
    Retire,
}

/// The secrets that all nodes have in common.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Credentials {
    pub(super) passwords: Passwords,
    pub(super) authority: Identity,
}

/// The credentials before and after a rotation. What is not rotated is equal in both.
pub(super) struct Rotation {
    pub(super) old: Credentials,
    pub(super) new: Credentials,
}

impl Rotation {
    /// New certificates of the same CA need only one round.
    pub(super) fn rounds(&self) -> &'static [Round] {
        if self.old == self.new { &[Round::Retire] } else { &[Round::Prepare, Round::Switch, Round::Retire] }
    }

    /// What nodes present in a round. Every node accepts it before the round starts.
    pub(super) fn presented(&self, round: Round) -> &Credentials {
        if round == Round::Prepare { &self.old } else { &self.new }
    }

    fn accepted(&self, round: Round) -> Vec<&Credentials> {
        if round == Round::Retire { vec![&self.new] } else { vec![&self.old, &self.new] }
    }

    /// The certificates of the trusted CAs, as PEM.
    pub(super) fn trusted(&self, round: Round) -> String {
        let mut all: Vec<&str> =
            self.accepted(round).iter().map(|it| it.authority.certificate.as_str()).collect();
        all.dedup();
        all.concat()
    }

    /// Whether these certificates include the cluster's CA.
    pub(super) fn has_authority(&self, pem: &str) -> bool {
        [&self.old, &self.new].iter().any(|it| pem.contains(it.authority.certificate.trim()))
    }

    /// The settings of a node, a service or a client that change in a round. Certificates of other CAs, and other users, stay. `renew`
    /// returns a new key and certificate for the names in a chain.
    pub(super) fn changes<E>(
        &self,
        round: Round,
        file: &Properties,
        renew: impl Fn(&str) -> Result<Identity, E>,
    ) -> Result<Properties, E> {
        let mut changes = Properties::default();
        for (key, value) in file.iter().filter(|(_, value)| self.has_authority(value)) {
            if key.ends_with(TRUST) {
                let own = [&self.old, &self.new].map(|it| it.authority.certificate.trim());
                let others = value.replace(own[0], "").replace(own[1], "");
                changes.set(key, format!("{}{}", self.trusted(round), others.trim()));
            } else if let Some(prefix) = key.strip_suffix(CHAIN) {
                let Identity { key: private, certificate } = renew(value)?;
                changes.set(key, format!("{certificate}{}", self.presented(round).authority.certificate));
                changes.set(format!("{prefix}ssl.keystore.key"), private);
            }
        }
        if self.old.passwords != self.new.passwords {
            changes.overlay(self.logins(round, file));
        }
        Ok(changes)
    }

    /// The PLAIN modules with which a node authenticates, and its super users.
    fn logins(&self, round: Round, file: &Properties) -> Properties {
        let users = [&self.old, &self.new].map(|it| it.passwords.node_user.as_str());
        let (accepted, presented) = (self.accepted(round), &self.presented(round).passwords);
        let mut changes = Properties::default();
        for (key, value) in file.iter().filter(|(key, _)| key.ends_with(".plain.sasl.jaas.config")) {
            let Ok(module) = value.parse::<JaasConfig>() else { continue };
            if !module.credentials().is_some_and(|(user, _)| users.contains(&user)) {
                continue;
            }
            let known = module.options_after("user_").filter(|(user, _)| !users.contains(user));
            let mut known: BTreeMap<&str, &str> = known.map(|(user, it)| (user, it.reveal())).collect();
            known.extend(accepted.iter().map(|it| (&*it.passwords.node_user, &*it.passwords.node)));
            known.entry(ADMINISTRATOR).and_modify(|it| *it = &self.new.passwords.administrator);
            changes.set(key, settings::plain_module((&presented.node_user, &presented.node), known));
        }
        if changes.iter().next().is_some() {
            changes.overlay(self.new.passwords.initial_password_marker());
            let is_node =
                |entry: &&str| entry.strip_prefix("User:").is_some_and(|user| users.contains(&user));
            let others = file.get(SUPER_USERS).unwrap_or_default().split(';').map(str::trim);
            let others = others.filter(|entry| !entry.is_empty() && !is_node(entry)).map(str::to_owned);
            let nodes = accepted.iter().map(|it| format!("User:{}", it.passwords.node_user));
            changes.set(SUPER_USERS, nodes.chain(others).collect::<Vec<_>>().join(";"));
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use security::jaas::has_initial_password;

    use super::*;

    const MODULE: &str = "listener.name.controller.plain.sasl.jaas.config";

    fn credentials(passwords: Passwords, name: &str) -> Credentials {
        Credentials {
            passwords,
            authority: Identity { key: String::new(), certificate: format!("<{name}>\n") },
        }
    }

    /// Whether a node with the settings `server` lets one with the settings `client` in.
    fn admits(server: &Properties, client: &Properties) -> bool {
        let module = |file: &Properties| file.get(MODULE).unwrap().parse::<JaasConfig>().unwrap();
        let (known, own) = (module(server), module(client));
        let (user, password) = own.credentials().unwrap();
        known.option(&format!("user_{user}")) == Some(password)
            && server.get(SUPER_USERS).unwrap().split(';').any(|it| it == format!("User:{user}"))
    }

    fn trusts(client: &Properties, server: &Properties) -> bool {
        client.get(TRUST).unwrap().contains(server.get(CHAIN).unwrap().lines().last().unwrap())
    }

    #[test]
    fn neighboring_rounds_work_together_and_the_last_one_rejects_what_is_old() {
        let old = credentials(Passwords::new().unwrap(), "first");
        let leaf = Identity { key: "key".to_owned(), certificate: "leaf\n<first>\n".to_owned() };
        let mut file = settings::of_node("a", &leaf, "<company>\n<first>\n", &old.passwords);
        file.set(MODULE, file.get(MODULE).unwrap().replace(';', " user_ann=\"a\\\"b\";"));
        file.set(SUPER_USERS, "User:node;User:admin;User:ann");
        let mut rotation = Rotation { new: old.clone(), old };
        assert_eq!(rotation.rounds(), [Round::Retire]);
        for name in ["second", "third"] {
            rotation = Rotation { old: rotation.new, new: credentials(Passwords::rotated().unwrap(), name) };
            let first = file.clone();
            for round in rotation.rounds() {
                let before = file.clone();
                let renew = |_: &str| {
                    Ok::<_, ()>(Identity { key: name.to_owned(), certificate: "leaf\n".to_owned() })
                };
                file.overlay(rotation.changes(*round, &before, renew).unwrap());
                for (one, other) in [(&before, &file), (&file, &before), (&file, &file)] {
                    assert!(admits(one, other) && trusts(one, other), "{name}, {round:?}");
                }
                assert!(has_initial_password(file.iter()), "a revoked password of admin stays revoked");
            }
            assert!(!admits(&file, &first) && !trusts(&file, &first));
            let Passwords { node, administrator, .. } = &rotation.old.passwords;
            assert!(file.iter().all(|(_, value)| !value.contains(node) && !value.contains(administrator)));
            for (key, kept) in
                [(MODULE, "user_ann=\"a\\\"b\""), (SUPER_USERS, "User:admin;User:ann"), (TRUST, "<company>")]
            {
                assert!(file.get(key).unwrap().contains(kept), "{key}");
            }
        }
    }
}
