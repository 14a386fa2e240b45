//! Who gets which description of a consumer group, a share group or a streams group. Their three APIs differ only in their fields.

use std::sync::Arc;

use broker::coordinators::Ask;
use broker::coordinators::groups::GroupCoordinator;
use group_coordinator::{GroupError, GroupShard};
use net::Request;
use protocol::Message;
use types::{ErrorCode, TopicName};

use crate::authorizer::{Authorizer, Operation, Resource};
use crate::broker::common::group_replies::{self, group_reply};
use crate::broker::common::mentions;
use crate::exchange::Handled;

/// What a coordinator tells about one type of group.
pub(crate) trait Description: Send + Sized + 'static {
    /// As in "a share group".
    const TYPE: &str;

    /// The request to the group's shard.
    fn question(group_id: String) -> impl Ask<GroupShard, Answer = Result<Self, GroupError>> + 'static;

    /// The topics that it reveals.
    fn topics(&self) -> impl Iterator<Item = &TopicName>;
}

/// What a client asks.
pub(crate) struct Wanted {
    pub(crate) group_ids: Vec<String>,
    pub(crate) with_operations: bool,
    /// Whether this type of group is switched on.
    pub(crate) is_served: bool,
}

/// The answer for one group. It has a description, or an error.
pub(crate) struct Entry<D> {
    pub(crate) group_id: String,
    pub(crate) error_code: i16,
    pub(crate) error_message: Option<String>,
    pub(crate) authorized_operations: i32,
    pub(crate) description: Option<D>,
}

impl<D: Description> Entry<D> {
    fn new(group_id: String, found: Result<D, ErrorCode>) -> Self {
        let error_message = match found {
            Err(ErrorCode::GroupIdNotFound) => Some(format!("there is no {} group {group_id:.300}", D::TYPE)),
            Err(ErrorCode::TopicAuthorizationFailed) => {
                Some("not allowed to describe a topic of the group".to_owned())
            }
            _ => None,
        };
        let error_code = group_replies::code(&found);
        Self { group_id, error_code, error_message, authorized_operations: i32::MIN, description: found.ok() }
    }
}

/// Asks each group. As with Kafka, groups that are forbidden come first, then those without a name.
pub(crate) fn answer<D: Description, M: Message + 'static>(
    groups: &Arc<GroupCoordinator>,
    authorizer: &Authorizer,
    request: &Request,
    Wanted { group_ids, with_operations, is_served }: Wanted,
    respond: impl FnOnce(Vec<Entry<D>>) -> M + Send + 'static,
) -> Handled {
    mentions::check(&group_ids)?;
    let (authorizer, connection) = (authorizer.clone(), request.connection.clone());
    let (mut entries, mut nameless, mut named) = (Vec::new(), Vec::new(), Vec::new());
    for group_id in group_ids {
        if !is_served {
            entries.push(Entry::new(group_id, Err(ErrorCode::UnsupportedVersion)));
        } else if !authorizer.allows(&connection, Operation::Describe, Resource::Group(&group_id)) {
            entries.push(Entry::new(group_id, Err(ErrorCode::GroupAuthorizationFailed)));
        } else if group_id.is_empty() {
            nameless.push(Entry::new(group_id, Err(ErrorCode::InvalidGroupId)));
        } else {
            named.push(group_id);
        }
    }
    entries.extend(nameless);
    let asked = named.iter().map(|group_id| groups.ask(group_id, D::question(group_id.clone()))).collect();
    group_replies::answer_all(&request.header, asked, move |replies| {
        let may_see =
            |topic: &TopicName| authorizer.allows(&connection, Operation::Describe, Resource::Topic(topic));
        let visible = |group: D| {
            let is_visible = group.topics().all(may_see);
            is_visible.then_some(group).ok_or(ErrorCode::TopicAuthorizationFailed)
        };
        for (group_id, reply) in named.into_iter().zip(replies) {
            let mut entry = Entry::new(group_id, group_reply(reply).and_then(visible));
            if with_operations && entry.description.is_some() {
                entry.authorized_operations =
                    authorizer.allowed_operations(&connection, Resource::Group(&entry.group_id));
            }
            entries.push(entry);
        }
        respond(entries)
    })
}
