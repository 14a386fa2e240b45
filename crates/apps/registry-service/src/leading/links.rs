//! The links of the cluster that name another registry. While one of them copies, this registry takes no other writes: their ids would
//! collide with those of the source.

use std::sync::Arc;

use client::ClientError;
use client::admin::Admin;
use client::admin::links::{DescribedLink, LINKING_FEATURE, LinkAction, LinkRequest};
use registry::{Decision, RegistryError};
use schemas::json::Json;
use tokio::sync::watch;

use super::Decide;

/// What the brokers have last said.
pub(crate) struct Links {
    admin: Admin,
    pub(super) known: watch::Sender<Vec<DescribedLink>>,
}

impl Links {
    pub(super) fn new(admin: Admin) -> Self {
        Self { admin, known: watch::Sender::default() }
    }

    /// Sends a report, which may be empty, and learns the links.
    #[io::boxed]
    pub(super) async fn exchange(&self, report: LinkRequest) -> Result<(), ClientError> {
        // Brokers of Apache Kafka would log an error for the request.
        let links = match self.admin.describe_features().await?.contains_key(LINKING_FEATURE) {
            true => self.admin.link(LinkAction::Schemas, report).await?.links,
            false => Vec::new(),
        };
        self.known.send_if_modified(|known| std::mem::replace(known, links) != *known);
        Ok(())
    }

    /// The decision of a request, which fails if it would write while a link copies.
    pub(super) async fn guarded(&self, decide: &Decide) -> Decide {
        if !self.known.borrow().is_empty() {
            // A promotion counts as soon as its command has ended.
            _ = self.exchange(LinkRequest::default()).await;
        }
        let (Some(name), decide) = (self.known.borrow().first().map(|it| it.name.clone()), decide.clone())
        else {
            return decide.clone();
        };
        let reason = format!(
            "the link {name} copies another registry into this one; make the change there, or promote the link"
        );
        Arc::new(move |registry| -> Result<Decision<Json>, _> {
            let decision = decide(registry)?;
            if decision.records.is_empty() {
                Ok(decision)
            } else {
                Err(RegistryError::NotPermitted(reason.clone()).into())
            }
        })
    }
}
