//! The verbs of `milena link`. Each can be repeated, and none depends on its caller staying: what has begun is in the metadata.

mod create;
pub(crate) mod describe;
mod reverse;
mod stop;

use std::sync::Arc;

use linking::settings::{self, Values};
use protocol::link_codes::{LinkAction, LinkStep};
use protocol::private_messages::link_change::{ChangedSetting, ChangedTopic, LinkChange};
use protocol::private_messages::link_record::LinkRecord;
use protocol::private_messages::link_request::LinkRequest;
use protocol::private_messages::link_response::{DescribedLink, LinkResponse};
use types::ErrorCode;
use types::spelling::{nearest, or_nearest};

use crate::Links;
use crate::link::values_of;
use crate::refusal::Refusal;
use crate::source::Source;

impl Links {
    /// Answers an operator whose rights are checked.
    #[io::boxed]
    pub async fn perform(&self, action: LinkAction, request: LinkRequest) -> LinkResponse {
        // A check comes before the feature, when other brokers may be Apache Kafka.
        let needs_coordinator = action != LinkAction::List
            && !(request.is_dry_run && matches!(action, LinkAction::Create | LinkAction::Reverse));
        let has_links = action != LinkAction::Describe || self.image().links.iter().next().is_some();
        let outcome = match needs_coordinator && has_links && !self.is_coordinator() {
            true => Err(Refusal::new(ErrorCode::NotCoordinator, "another broker coordinates links")),
            false => self.act(action, &request).await,
        };
        let response = outcome.unwrap_or_else(|Refusal { code, reason }| LinkResponse {
            error_code: code.code(),
            error_message: Some(reason),
            ..Default::default()
        });
        LinkResponse { coordinator_id: self.coordinator().map_or(-1, |id| id.0), ..response }
    }

    async fn act(&self, action: LinkAction, request: &LinkRequest) -> Result<LinkResponse, Refusal> {
        let image = self.image();
        let step = match action {
            LinkAction::List => {
                let links = image.links.iter().map(|it| describe::of_metadata(&image, it));
                let deleted = request.includes_deleted.then(|| describe::of_deleted_links(&image));
                return Ok(done(links.chain(deleted).collect()));
            }
            LinkAction::Describe if request.name.is_empty() => {
                let mut links = Vec::new();
                for record in image.links.iter() {
                    links.push(self.describe(record).await);
                }
                return Ok(done(links));
            }
            LinkAction::Describe => {
                return Ok(done(vec![self.describe(&*self.record(&request.name)?).await]));
            }
            LinkAction::Schemas => return Ok(done(self.exchange_schemas(request))),
            LinkAction::Create => return self.create(request).await,
            LinkAction::Reverse => return self.reverse(request).await,
            LinkAction::Promote => return self.promote(request).await,
            LinkAction::Failover => return self.fail_over(request).await,
            LinkAction::Alter => LinkStep::Put,
            LinkAction::Pause => LinkStep::Pause,
            LinkAction::Resume => LinkStep::Resume,
            LinkAction::Delete => LinkStep::Delete,
        };
        let (record, mut change) = (self.record(&request.name)?, LinkChange::default());
        if step == LinkStep::Put {
            let changes: Vec<_> =
                request.settings.iter().map(|it| (it.name.clone(), it.value.clone())).collect();
            let values = settings::altered(&values_of(&record), &changes)?;
            let source = Source::new(self, values.clone(), Some(record.source_cluster_id.clone())).await?;
            // Patterns can change while the source is away.
            if changes.iter().any(|(key, _)| key == settings::SERVERS || settings::is_of_security(key)) {
                source.any_broker().await?;
            }
            change.settings = changed_settings(values);
        }
        change
            .topics
            .extend(request.topics.iter().map(|it| ChangedTopic { name: it.clone(), ..Default::default() }));
        self.change(record.id, step, change).await?;
        Ok(done(Vec::new()))
    }

    fn record(&self, name: &str) -> Result<Arc<LinkRecord>, Refusal> {
        let image = self.image();
        image.links.by_name(name).cloned().ok_or_else(|| {
            let nearest = nearest(name, image.links.iter().map(|it| it.name.as_str()));
            Refusal::new(
                ErrorCode::ResourceNotFound,
                format!("there is no link {name}{}", or_nearest(nearest)),
            )
        })
    }
}

fn changed_settings(values: Values) -> Vec<ChangedSetting> {
    values.into_iter().map(|(name, value)| ChangedSetting { name, value, ..Default::default() }).collect()
}

fn done(links: Vec<DescribedLink>) -> LinkResponse {
    LinkResponse { is_done: true, links, ..Default::default() }
}

/// The refusal of an action because of problems among the findings, if there are any.
fn refused(link: &DescribedLink) -> Option<LinkResponse> {
    let error_code = ErrorCode::PolicyViolation.code();
    link.findings.iter().any(|it| it.is_problem).then(|| LinkResponse {
        error_code,
        links: vec![link.clone()],
        ..Default::default()
    })
}
