//! What the user of a request may do. The ACLs of a topic guard its subjects, and the brokers evaluate them.
//!
//! Only the table knows which subjects a request touches, and a route cannot wait while it reads the table. So an unknown right
//! counts as denied and is noted. The service then asks the brokers, discards the result, and runs the route again.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use client::admin::acls::AclOperation;
use connection::logins::Login;
use registry::{Content, Registry, RegistryError, Subject};
use tokio::time::Instant;
use types::Mutex;

use crate::error::Error;

/// How long the answers of the brokers are used for further requests.
const CACHE_TIME: Duration = Duration::from_secs(5);
/// The memory for those answers, for each login.
const CACHE_BYTES_MAX: usize = 256 << 10;
/// No subject can be registered with a longer name.
const NAME_BYTES_MAX: usize = 4096;
const NAMES_PER_REQUEST: usize = 1000;
/// Stands for the cluster among the names of topics.
const CLUSTER: &str = "";

/// For each topic, a bit for each allowed operation.
type Operations = BTreeMap<String, u32>;

/// The rights of one request.
pub(crate) struct Rights {
    /// `None`: everything is allowed.
    login: Option<Arc<Login>>,
    /// Locked before the cache of the login.
    asked: Mutex<Asked>,
}

#[derive(Default)]
struct Asked {
    known: Operations,
    unknown: BTreeSet<String>,
}

#[derive(Default)]
struct Cache {
    operations: Operations,
    bytes: usize,
    valid_until: Option<Instant>,
}

impl Rights {
    pub(crate) fn of(login: Option<Arc<Login>>) -> Self {
        Self { login, asked: Mutex::default() }
    }

    pub(crate) fn are_limited(&self) -> bool {
        self.login.is_some()
    }

    /// Whether the user may know that the subject exists, and read it.
    pub(crate) fn sees(&self, subject: &Subject) -> bool {
        self.allows(AclOperation::Describe, subject)
    }

    /// For a context or the whole registry, the operation must be allowed on the cluster.
    pub(crate) fn allows(&self, operation: AclOperation, subject: &Subject) -> bool {
        let Some(login) = &self.login else { return true };
        let (topic, mut asked) = (types::topic_of_subject(subject.name()), self.asked.lock());
        // Another request can fill the cache at any time. An unknown right stays unknown, so that a write never succeeds in a run
        // whose result is discarded.
        if !asked.known.contains_key(topic) && !asked.unknown.contains(topic) && topic.len() <= NAME_BYTES_MAX
        {
            match cache(login).lock().current().operations.get(topic) {
                Some(bits) => _ = asked.known.insert(topic.to_owned(), *bits),
                None => _ = asked.unknown.insert(topic.to_owned()),
            }
        }
        asked.known.get(topic).is_some_and(|bits| operation.is_in(*bits))
    }

    pub(crate) fn require(&self, operation: AclOperation, subject: &Subject) -> Result<(), Error> {
        if self.allows(operation, subject) {
            return Ok(());
        }
        // Brokers tell no rights to a user without Describe, which the other operations imply.
        let also = if operation == AclOperation::AlterConfigs { " or Describe" } else { "" };
        Err(Error::Denied(match types::topic_of_subject(subject.name()) {
            CLUSTER => format!("the permission {operation:?}{also} on the cluster"),
            topic => format!("the permission {operation:?}{also} on the topic '{topic}'"),
        }))
    }

    /// Parsing a schema reveals the schemas to which it refers, directly or not.
    pub(crate) fn require_references(
        &self,
        registry: &Registry,
        subject: &Subject,
        content: &Content,
    ) -> Result<(), Error> {
        if !self.are_limited() {
            return Ok(());
        }
        // Each reference repeats the name of the context.
        if subject.as_str().len() > NAME_BYTES_MAX {
            return Err(RegistryError::InvalidSubject("the name has more than 4,096 bytes").into());
        }
        // Looks at all subjects, so that one round of questions to the brokers is enough.
        let mut hidden = registry.referenced_subjects(subject, content)?;
        hidden.retain(|each| !self.sees(each));
        hidden.first().map_or(Ok(()), |first| self.require(AclOperation::Describe, first))
    }

    /// Whether a result may be wrong, because a right was not known.
    pub(crate) fn has_questions(&self) -> bool {
        !self.asked.lock().unknown.is_empty()
    }

    /// Asks the brokers, as the user, for the rights that were not known.
    pub(crate) async fn ask(&self) -> Result<(), Error> {
        let Some(login) = &self.login else { return Ok(()) };
        let mut unknown = std::mem::take(&mut self.asked.lock().unknown);
        if unknown.remove(CLUSTER) {
            self.learn(login, CLUSTER, login.admin().authorized_cluster_operations().await?);
        }
        for names in Vec::from_iter(unknown).chunks(NAMES_PER_REQUEST) {
            let told = login.admin().authorized_operations_on_names(names).await?;
            names.iter().for_each(|name| self.learn(login, name, told.get(name).copied()));
        }
        Ok(())
    }

    fn learn(&self, login: &Login, name: &str, bits: Option<u32>) {
        const ENTRY_BYTES: usize = 64;
        self.asked.lock().known.insert(name.to_owned(), bits.unwrap_or(0));
        let mut cache = cache(login).lock();
        if cache.current().bytes < CACHE_BYTES_MAX {
            cache.bytes += name.len() + ENTRY_BYTES;
            cache.operations.insert(name.to_owned(), bits.unwrap_or(0));
        }
    }
}

impl Cache {
    /// Forgets everything when the time is up.
    fn current(&mut self) -> &mut Self {
        let now = Instant::now();
        if self.valid_until.is_none_or(|end| end <= now) {
            *self = Self { valid_until: Some(now + CACHE_TIME), ..Self::default() };
        }
        self
    }
}

fn cache(login: &Login) -> &Mutex<Cache> {
    login.attachment(Mutex::default)
}
