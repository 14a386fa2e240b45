//! AlterUserScramCredentials: users who authenticate with a password (KIP-554).

use metadata::MetadataRecord;
use protocol::records::remove_user_scram_credential_record::RemoveUserScramCredentialRecord;
use security::sasl::{ITERATIONS_CREATED, ScramMechanism};
use types::{SortedMap, SortedSet};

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
pub type ScramOutcome = SortedMap<String, Result<(), ControllerError>>;

impl Controller {
    /// Sets and removes credentials. The changes of a user take effect all or none.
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
        let mut named = SortedSet::new();
        let mut of_users: SortedMap<&str, Vec<MetadataRecord>> = SortedMap::new();
        for alteration in alterations {
            let outcome = outcomes.entry(alteration.user.clone()).or_insert(Ok(()));
            if outcome.is_err() {
                continue;
            }
            let decided = match named.insert((&alteration.user, alteration.mechanism)) {
                true => self.alter_scram(alteration),
                false => Err(ControllerError::DuplicateCredential),
            };
            match decided {
                Ok(record) => of_users.entry(&alteration.user).or_default().push(record),
                Err(error) => *outcome = Err(error),
            }
        }
        let mut records = BatchRecords::default();
        for (user, altered) in of_users {
            if outcomes.get(user).is_some_and(Result::is_ok) {
                records.add(altered)?;
            }
        }
        Ok(Decision::atomic(records.into_vec(), outcomes))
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
            return match self.image().scram.get(*mechanism, user) {
                Some(_) => Ok(RemoveUserScramCredentialRecord {
                    name: user.clone(),
                    mechanism: *mechanism,
                    ..Default::default()
                }
                .into()),
                None => {
                    Err(ControllerError::UnknownCredential { user: user.clone(), mechanism: known.name() })
                }
            };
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
