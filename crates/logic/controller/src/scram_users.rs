//! AlterUserScramCredentials: users who authenticate with a password (KIP-554).

use std::collections::{BTreeMap, BTreeSet};

use metadata::{MetadataRecord, ScramImage};
use protocol::records::remove_user_scram_credential_record::RemoveUserScramCredentialRecord;
use security::Principal;
use security::jaas::has_initial_password;
use security::sasl::{ADMINISTRATOR, ITERATIONS_CREATED, ScramMechanism};

use crate::batch_records::BatchRecords;
use crate::scram::credential_record;
use crate::{Controller, ControllerError, Decision};

/// A change of a user's credential for one mechanism.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ScramAlteration {
    /// The user.
    pub user: String,
    /// The mechanism by its number; it may be one that does not exist.
    pub mechanism: i8,
    /// `None` removes the credential.
    pub password: Option<SaltedPassword>,
}

/// A password that the client has hashed, so that nobody else knows it.
#[derive(Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names say it")]
pub struct SaltedPassword {
    pub salt: Vec<u8>,
    pub iterations: i32,
    pub hash: Vec<u8>,
}

/// What became of each user.
pub type ScramOutcome = BTreeMap<String, Result<(), ControllerError>>;

impl Controller {
    /// Sets and removes credentials. The changes of a user take effect all or none. A user who keeps none of its passwords also
    /// loses its delegation tokens, because whoever knew a password could have created one.
    ///
    /// # Errors
    /// [`ControllerError::Unsupported`] below metadata version 3.5-IV2, [`ControllerError::TooManyRecords`]: for the request as a whole.
    pub fn decide_alter_scram(
        &self,
        alterations: &[ScramAlteration],
    ) -> Result<Decision<ScramOutcome>, ControllerError> {
        if !self.metadata_version().has_scram() {
            return Err(ControllerError::Unsupported {
                reason: "this metadata version has no SCRAM credentials",
            });
        }
        let mut outcomes = ScramOutcome::new();
        let mut named = BTreeSet::new();
        let mut of_users: BTreeMap<&str, Vec<MetadataRecord>> = BTreeMap::new();
        for alteration in alterations {
            let outcome = outcomes.entry(alteration.user.clone()).or_insert(Ok(()));
            if outcome.is_err() {
                continue;
            }
            let decided = match named.insert((alteration.user.as_str(), alteration.mechanism)) {
                true => self.alter_scram(alteration),
                false => Err(ControllerError::DuplicateCredential),
            };
            match decided {
                Ok(record) => of_users.entry(&alteration.user).or_default().push(record),
                Err(error) => *outcome = Err(error),
            }
        }
        let (mut records, mut revoked) = (BatchRecords::default(), BTreeSet::new());
        for (user, altered) in of_users {
            if outcomes.get(user).is_some_and(Result::is_ok) {
                records.add(altered)?;
                if self.loses_all_passwords(user, &|mechanism| named.contains(&(user, mechanism))) {
                    revoked.insert(Principal::user(user).to_string());
                }
            }
        }
        let mut removals = self.token_removals(&revoked);
        if removals.is_empty() {
            return Ok(Decision::atomic(records.into_vec(), outcomes));
        }
        // There may be more tokens than a batch holds. They come first, so that no failover leaves a token without its user.
        removals.extend(records.into_vec());
        Ok(Decision::sequence(removals, outcomes))
    }

    /// Whether the node settings have a password for this user that is valid until the metadata has one.
    pub(crate) fn has_initial_password(&self, user: &str) -> bool {
        user == ADMINISTRATOR && has_initial_password(self.settings.properties.iter())
    }

    fn uses_initial_password(&self, user: &str) -> bool {
        self.has_initial_password(user) && !self.image().scram.was_ever_stored(user)
    }

    /// Whether the user has a password, and all that it has are for altered mechanisms.
    fn loses_all_passwords(&self, user: &str, is_altered: &dyn Fn(i8) -> bool) -> bool {
        let mechanisms = ScramMechanism::ALL.map(ScramMechanism::id).into_iter();
        let mut held =
            mechanisms.filter(|mechanism| self.image().scram.get(*mechanism, user).is_some()).peekable();
        self.uses_initial_password(user) || held.peek().is_some() && held.all(is_altered)
    }

    fn alter_scram(&self, alteration: &ScramAlteration) -> Result<MetadataRecord, ControllerError> {
        let ScramAlteration { user, mechanism, password } = alteration;
        let unacceptable = |reason: String| Err(ControllerError::UnacceptableCredential { reason });
        if user.is_empty() {
            return unacceptable("the name of the user is empty".to_owned());
        }
        let Some(known) = ScramMechanism::from_id(*mechanism) else {
            return Err(ControllerError::UnknownScramMechanism { mechanism: *mechanism });
        };
        let Some(SaltedPassword { salt, iterations, hash }) = password else {
            if self.image().scram.get(*mechanism, user).is_none() && !self.uses_initial_password(user) {
                return Err(ControllerError::UnknownCredential {
                    user: user.clone(),
                    mechanism: known.name(),
                });
            }
            return Ok(match self.has_initial_password(user) {
                true => ScramImage::tombstone(*mechanism, user).into(),
                false => RemoveUserScramCredentialRecord {
                    name: user.clone(),
                    mechanism: *mechanism,
                    ..Default::default()
                }
                .into(),
            });
        };
        let Some(count) = u32::try_from(*iterations).ok().filter(|count| ITERATIONS_CREATED.contains(count))
        else {
            let (least, most) = (ITERATIONS_CREATED.start(), ITERATIONS_CREATED.end());
            return unacceptable(format!("{iterations} iterations: from {least} to {most} are allowed"));
        };
        Ok(credential_record(known, user.clone(), salt.clone(), count, hash).into())
    }
}

impl std::fmt::Debug for SaltedPassword {
    /// Without what proves the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SaltedPassword").field("iterations", &self.iterations).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use protocol::records::delegation_token_record::DelegationTokenRecord;
    use types::ErrorCode;

    use super::*;
    use crate::fixture::Cluster;

    fn set(user: &str, mechanism: i8, iterations: i32) -> ScramAlteration {
        let password = SaltedPassword { salt: b"salt".to_vec(), iterations, hash: b"hash".to_vec() };
        ScramAlteration { user: user.to_owned(), mechanism, password: Some(password) }
    }

    fn remove(user: &str, mechanism: i8) -> ScramAlteration {
        ScramAlteration { user: user.to_owned(), mechanism, password: None }
    }

    fn alter(cluster: &mut Cluster, alterations: &[ScramAlteration]) -> Vec<(String, ErrorCode)> {
        let decision = cluster.controller.decide_alter_scram(alterations).expect("decided");
        cluster.append(&decision.records);
        let code =
            |outcome: Result<(), ControllerError>| outcome.err().map_or(ErrorCode::None, |it| it.code());
        decision.response.into_iter().map(|(user, outcome)| (user, code(outcome))).collect()
    }

    #[test]
    fn credentials_are_set_and_removed() {
        let mut cluster = Cluster::of(1);
        let ann = |code| vec![("ann".to_owned(), code)];
        assert_eq!(alter(&mut cluster, &[set("ann", 1, 4096), set("ann", 2, 8192)]), ann(ErrorCode::None));
        let credential = cluster.controller.image().scram.get(2, "ann").expect("it was set");
        assert_eq!((credential.iterations, credential.stored_key.len()), (8192, 64));
        assert_eq!(alter(&mut cluster, &[remove("ann", 1)]), ann(ErrorCode::None));
        assert_eq!(alter(&mut cluster, &[remove("ann", 1)]), ann(ErrorCode::ResourceNotFound));
        assert!(cluster.controller.image().scram.get(1, "ann").is_none());
    }

    /// Stores a token for each pair of an owner and a requester.
    fn add_tokens(cluster: &mut Cluster, parties: &[(&str, &str)]) {
        let token = |(number, (owner, requester)): (usize, &(&str, &str))| {
            MetadataRecord::from(DelegationTokenRecord {
                token_id: number.to_string(),
                owner: format!("User:{owner}"),
                requester: format!("User:{requester}"),
                ..Default::default()
            })
        };
        cluster.append(&Vec::from_iter(parties.iter().enumerate().map(token)));
    }

    fn tokens(cluster: &Cluster) -> Vec<&str> {
        cluster.controller.image().delegation_tokens.iter().map(|it| it.token_id.as_str()).collect()
    }

    #[test]
    fn tokens_end_when_their_owner_or_requester_keeps_no_password() {
        for (alterations, left) in [
            (vec![remove("ann", 1), remove("ann", 2)], &["3"][..]),
            (vec![set("ann", 1, 4096), set("ann", 2, 4096)], &["3"]),
            (vec![set("ann", 1, 4096)], &["0", "1", "2", "3"]),
            (vec![remove("ann", 1), set("ann", 2, 1)], &["0", "1", "2", "3"]),
            (vec![set("bob", 1, 4096)], &["0", "1", "2", "3"]),
        ] {
            let mut cluster = Cluster::of(1);
            alter(&mut cluster, &[set("ann", 1, 4096), set("ann", 2, 4096)]);
            add_tokens(&mut cluster, &[("ann", "ann"), ("ann", "bob"), ("bob", "ann"), ("bob", "bob")]);
            alter(&mut cluster, &alterations);
            assert_eq!(tokens(&cluster), left, "{alterations:?}");
        }
    }

    #[test]
    fn many_tokens_do_not_prevent_a_deletion() {
        let mut cluster = Cluster::of(1);
        alter(&mut cluster, &[set("ann", 1, 4096)]);
        add_tokens(&mut cluster, &vec![("ann", "ann"); crate::delegation_tokens::REQUESTED_MAX]);
        assert_eq!(alter(&mut cluster, &[remove("ann", 1)]), [("ann".to_owned(), ErrorCode::None)]);
        assert!(tokens(&cluster).is_empty());
    }

    #[test]
    fn the_deletion_of_an_administrator_with_an_initial_password_is_remembered() {
        let mut cluster = Cluster::of(1);
        let admin = |code| vec![("admin".to_owned(), code)];
        assert_eq!(alter(&mut cluster, &[remove("admin", 2)]), admin(ErrorCode::ResourceNotFound));
        let module = "org.apache.kafka.common.security.plain.PlainLoginModule required \
                      username=node password=a user_node=a user_admin=b;";
        cluster.controller.settings.properties.set("listener.name.a.plain.sasl.jaas.config", module);
        add_tokens(&mut cluster, &[("admin", "admin")]);
        assert_eq!(alter(&mut cluster, &[remove("admin", 2)]), admin(ErrorCode::None));
        assert_eq!(alter(&mut cluster, &[remove("admin", 2)]), admin(ErrorCode::ResourceNotFound));
        let scram = &cluster.controller.image().scram;
        assert!(scram.was_ever_stored("admin") && scram.users().next().is_none());
        assert!(tokens(&cluster).is_empty());
    }

    #[test]
    fn the_changes_of_a_user_take_effect_all_or_none() {
        let mut cluster = Cluster::of(1);
        let alterations = [
            set("ann", 1, 4096),
            set("ann", 2, 1),
            set("bob", 1, 4096),
            remove("bob", 1),
            set("eve", 3, 4096),
            set("", 1, 4096),
            set("tom", 1, 16_385),
            set("zoe", 1, 16_384),
        ];
        let outcomes = alter(&mut cluster, &alterations);
        let codes: Vec<_> = outcomes.iter().map(|(user, code)| (user.as_str(), *code)).collect();
        assert_eq!(
            codes,
            [
                ("", ErrorCode::UnacceptableCredential),
                ("ann", ErrorCode::UnacceptableCredential),
                ("bob", ErrorCode::DuplicateResource),
                ("eve", ErrorCode::UnsupportedSaslMechanism),
                ("tom", ErrorCode::UnacceptableCredential),
                ("zoe", ErrorCode::None),
            ]
        );
        assert_eq!(cluster.controller.image().scram.users().collect::<Vec<_>>(), [(1, "zoe")]);
    }
}
