//! DescribeUserScramCredentials and AlterUserScramCredentials (KIP-554): the SCRAM credentials of users.
//! Passwords are not sent: brokers get a salted hash.

use std::collections::BTreeMap;

use protocol::Request;
use protocol::messages::alter_user_scram_credentials_request::{
    AlterUserScramCredentialsRequest, ScramCredentialDeletion, ScramCredentialUpsertion,
};
use protocol::messages::describe_user_scram_credentials_request::{
    DescribeUserScramCredentialsRequest, UserName,
};

use security::Secret;

use super::ask::Target;
use super::{Admin, Outcomes, outcome, whole};
use crate::error::ClientError;

/// A SCRAM credential of a user, without its password.
///
/// Example: [`Admin::describe_scram_credentials`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ScramCredential {
    /// The SCRAM mechanism.
    pub mechanism: ScramMechanism,
    /// The number of hash iterations.
    pub iterations: i32,
}

/// The SCRAM mechanism of a credential: `SCRAM-SHA-256` or `SCRAM-SHA-512`.
///
/// Example: [`Admin::alter_scram_credentials`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(missing_docs, reason = "the names are Kafka's own")]
pub enum ScramMechanism {
    Sha256,
    Sha512,
    /// A mechanism that this version of the client does not know.
    Other(i8),
}

/// A new password.
///
/// Example: [`Admin::alter_scram_credentials`].
#[derive(Clone, Debug)]
pub struct ScramPassword {
    /// The password itself.
    pub text: Secret,
    /// The number of hash iterations. Brokers accept 4,096 to 16,384.
    pub iterations: u32,
}

/// A change of one credential of a user.
///
/// Example: [`Admin::alter_scram_credentials`].
#[derive(Clone, Debug)]
pub struct ScramAlteration {
    /// The SCRAM mechanism of the credential.
    pub mechanism: ScramMechanism,
    /// The new password; `None` removes the credential.
    pub password: Option<ScramPassword>,
}

impl ScramMechanism {
    fn known(self) -> Option<security::sasl::ScramMechanism> {
        match self {
            Self::Sha256 => Some(security::sasl::ScramMechanism::Sha256),
            Self::Sha512 => Some(security::sasl::ScramMechanism::Sha512),
            Self::Other(_) => None,
        }
    }

    fn code(self) -> i8 {
        match self {
            Self::Sha256 => 1,
            Self::Sha512 => 2,
            Self::Other(code) => code,
        }
    }
}

impl Admin {
    /// Changes the SCRAM credentials of users. On Milena, the changes of a user for different mechanisms take
    /// effect together or not at all. Apache Kafka accepts one change for each user in a request, so there they
    /// are sent one after the other, until one fails; those before it remain in effect.
    ///
    /// ```
    /// use std::collections::BTreeMap;
    /// use milena_client::Secret;
    /// use milena_client::admin::{Admin, ScramAlteration, ScramMechanism, ScramPassword};
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     let password = ScramPassword { text: Secret::from("alice-secret"), iterations: 4096 };
    ///     let change = ScramAlteration { mechanism: ScramMechanism::Sha512, password: Some(password) };
    ///     let changes = BTreeMap::from([("alice".to_owned(), vec![change])]);
    ///     for (user, altered) in admin.alter_scram_credentials(&changes).await? {
    ///         println!("{user}: {altered:?}");
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers, or the system has no random numbers for the salt. For a user:
    /// RESOURCE_NOT_FOUND, UNACCEPTABLE_CREDENTIAL, UNSUPPORTED_SASL_MECHANISM or
    /// CLUSTER_AUTHORIZATION_FAILED.
    #[io::boxed]
    pub async fn alter_scram_credentials(
        &self,
        changes: &BTreeMap<String, Vec<ScramAlteration>>,
    ) -> Result<Outcomes<String, ()>, ClientError> {
        // One request makes the changes of a user atomic, also those of a user who revokes the password of this very connection.
        let all = changes.iter().flat_map(|(user, changes)| changes.iter().map(move |change| (user, change)));
        let mut outcomes = self.send_scram_alterations(&Vec::from_iter(all)).await?;
        // Apache Kafka accepts only one change for each user in a request.
        let is_rejected = |user: &String| matches!(outcomes.get(user), Some(Err(error)) if error.code() == Some(types::ErrorCode::DuplicateResource));
        let rejected = Vec::from_iter(changes.iter().filter(|(user, _)| is_rejected(user)));
        for turn in 0..rejected.iter().map(|(_, changes)| changes.len()).max().unwrap_or(0) {
            let due =
                rejected.iter().filter(|(user, _)| turn == 0 || !matches!(outcomes.get(*user), Some(Err(_))));
            let due = Vec::from_iter(due.filter_map(|(user, changes)| Some((*user, changes.get(turn)?))));
            outcomes.extend(self.send_scram_alterations(&due).await?);
        }
        Ok(outcomes)
    }

    async fn send_scram_alterations(
        &self,
        changes: &[(&String, &ScramAlteration)],
    ) -> Result<Outcomes<String, ()>, ClientError> {
        let mut outcomes = Outcomes::new();
        if changes.is_empty() {
            return Ok(outcomes);
        }
        let mut request = AlterUserScramCredentialsRequest::default();
        for (user, change) in changes {
            add(&mut request, user, change)?;
        }
        let answer = self
            .ask(Target::Any, &request, |answer| answer.results.first().map_or(0, |it| it.error_code))
            .await?;
        outcomes.extend(answer.results.into_iter().map(|result| {
            let subject = format!("user {}", result.user);
            (result.user, outcome(&subject, result.error_code, result.error_message, "DESCRIBE"))
        }));
        Ok(outcomes)
    }

    /// Returns the SCRAM credentials of these users; `None` means all users that have some.
    ///
    /// ```
    /// use milena_client::admin::Admin;
    ///
    /// #[tokio::main]
    /// async fn main() -> Result<(), Box<dyn std::error::Error>> {
    ///     let servers = "localhost:9092";
    ///     # let node = embedded::Milena::builder().start()?;
    ///     # let servers = node.bootstrap();
    ///     let admin = Admin::builder(servers).build()?;
    ///     for (user, credentials) in admin.describe_scram_credentials(None).await? {
    ///         println!("{user}: {:?}", credentials?);
    ///     }
    ///     Ok(())
    /// }
    /// ```
    ///
    /// # Errors
    /// If no broker answers. For a user: RESOURCE_NOT_FOUND if it has no credentials.
    #[io::boxed]
    pub async fn describe_scram_credentials(
        &self,
        users: Option<&[String]>,
    ) -> Result<Outcomes<String, Vec<ScramCredential>>, ClientError> {
        // An empty list means all, too. Apache Kafka does not answer a null list if it has to refuse the request.
        let users = users.unwrap_or_default().iter();
        let users = Some(users.map(|name| UserName { name: name.clone(), ..UserName::default() }).collect());
        let request =
            DescribeUserScramCredentialsRequest { users, ..DescribeUserScramCredentialsRequest::default() };
        let answer = self.ask(Target::Any, &request, |answer| answer.error_code).await?;
        whole(DescribeUserScramCredentialsRequest::API, answer.error_code)?;
        let described = answer.results.into_iter().map(|result| {
            let credentials = result.credential_infos.iter().map(|info| ScramCredential {
                mechanism: match info.mechanism {
                    1 => ScramMechanism::Sha256,
                    2 => ScramMechanism::Sha512,
                    other => ScramMechanism::Other(other),
                },
                iterations: info.iterations,
            });
            let credentials = credentials.collect();
            let outcome =
                outcome(&format!("user {}", result.user), result.error_code, result.error_message, "ALTER");
            (result.user, outcome.map(|()| credentials))
        });
        Ok(described.collect())
    }
}

fn add(
    request: &mut AlterUserScramCredentialsRequest,
    user: &str,
    change: &ScramAlteration,
) -> Result<(), ClientError> {
    let (name, mechanism) = (user.to_owned(), change.mechanism.code());
    let Some(password) = &change.password else {
        request.deletions.push(ScramCredentialDeletion { name, mechanism, ..Default::default() });
        return Ok(());
    };
    let salt = salt()?;
    let hash = |known: security::sasl::ScramMechanism| {
        known.salted_password(password.text.reveal(), &salt, password.iterations)
    };
    request.upsertions.push(ScramCredentialUpsertion {
        name,
        mechanism,
        iterations: i32::try_from(password.iterations).unwrap_or(i32::MAX),
        salt: salt.to_vec().into(),
        salted_password: change.mechanism.known().map(hash).unwrap_or_default().into(),
        ..Default::default()
    });
    Ok(())
}

/// A random salt of 16 bytes.
fn salt() -> Result<[u8; 16], ClientError> {
    let failed = |error: std::io::Error| {
        ClientError::malformed(
            AlterUserScramCredentialsRequest::API,
            format!("the system has no random numbers for a salt: {error}"),
        )
    };
    io::Entropy::from_system().map(|entropy| entropy.bytes16()).map_err(failed)
}
