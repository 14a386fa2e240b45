//! The operations that are served, each with its members. All other operations and members are refused by name.

use bus::Session;
use io::BoxFuture;
use web_api::{HeaderMap, Method, Request, Response, StatusCode};

use crate::call::Call;
use crate::failure::{Answer, Failure, response};
use crate::shape::Shape::{Choice, List, Name, Object, Text};
use crate::shape::{ANY_TEXT, ARN, BUS, DESCRIPTION, FORCE, LIMIT, Member, NAME, PATTERN, PREFIX, TOKEN};
use crate::{archives, buses, connections, destinations, events, replays, rules, tagging, tags, targets};

/// Events of 1 MiB fit also if their client escapes all that is not ASCII.
const BODY_BYTES_MAX: usize = 4 << 20;
const TARGET_HEADER: &str = "x-amz-target";
const RULE: Member = ("Rule!", Name(64));
const RESOURCE: Member = ("ResourceARN!", ARN);
const SOURCE: Member = ("EventSourceArn", ARN);
const ARCHIVE_STATE: Member =
    ("State", Choice("ENABLED DISABLED CREATING UPDATING CREATE_FAILED UPDATE_FAILED"));
const REPLAY_STATE: Member = ("State", Choice("STARTING RUNNING CANCELLING COMPLETED CANCELLED FAILED"));

/// An operation that is served.
pub struct Operation {
    pub(crate) name: &'static str,
    pub(crate) members: &'static [Member],
    pub(crate) handler: for<'a> fn(&'a Call) -> BoxFuture<'a, Answer>,
}

macro_rules! operations {
    ($($name:ident $members:expr => $handler:path $(, $argument:expr)?;)*) => {
        &[$(Operation { name: stringify!($name), members: $members, handler: |call| Box::pin($handler(call $(, $argument)?)) }),*]
    };
}

static OPERATIONS: &[Operation] = operations! {
    PutEvents &[("Entries!", List(&events::ENTRY, 1, 10))] => events::put;
    TestEventPattern &[("EventPattern!", PATTERN), ("Event!", ANY_TEXT)] => events::test_pattern;

    CreateEventBus &[("Name!", Name(256)), DESCRIPTION, ("Tags", tags::TAGS)] => buses::create;
    DescribeEventBus &[("Name", ARN)] => buses::describe;
    ListEventBuses &[PREFIX, TOKEN, LIMIT] => buses::list;
    UpdateEventBus &[("Name", Name(256)), DESCRIPTION] => buses::update;
    DeleteEventBus &[("Name!", Name(256))] => buses::delete;

    PutRule rules::PUT => rules::put;
    DescribeRule &[NAME, BUS] => rules::describe;
    ListRules &[BUS, PREFIX, TOKEN, LIMIT] => rules::list;
    EnableRule &[NAME, BUS] => rules::switch, true;
    DisableRule &[NAME, BUS] => rules::switch, false;
    DeleteRule &[NAME, BUS, FORCE] => rules::delete;

    PutTargets &[RULE, BUS, ("Targets!", List(&targets::TARGET, 1, 100))] => targets::put;
    ListTargetsByRule &[RULE, BUS, TOKEN, LIMIT] => targets::list;
    ListRuleNamesByTarget &[("TargetArn!", ARN), BUS, TOKEN, LIMIT] => targets::list_rules;
    RemoveTargets &[RULE, BUS, ("Ids!", List(&Name(64), 1, 100)), FORCE] => targets::remove;

    TagResource &[RESOURCE, ("Tags!", tags::TAGS)] => tagging::change;
    UntagResource &[RESOURCE, ("TagKeys!", List(&Text(1, 128), 0, 200))] => tagging::change;
    ListTagsForResource &[RESOURCE] => tagging::list;

    CreateConnection connections::MEMBERS => connections::create;
    DescribeConnection &[NAME] => connections::describe;
    ListConnections &[("ConnectionState", Name(64)), PREFIX, TOKEN, LIMIT] => connections::list;
    UpdateConnection connections::MEMBERS => connections::update;
    DeleteConnection &[NAME] => connections::delete;

    CreateApiDestination destinations::CREATE => destinations::create;
    DescribeApiDestination &[NAME] => destinations::describe;
    ListApiDestinations &[("ConnectionArn", ARN), PREFIX, TOKEN, LIMIT] => destinations::list;
    UpdateApiDestination destinations::UPDATE => destinations::update;
    DeleteApiDestination &[NAME] => destinations::delete;

    CreateArchive archives::CREATE => archives::create;
    DescribeArchive &[archives::NAME] => archives::describe;
    ListArchives &[SOURCE, ARCHIVE_STATE, PREFIX, TOKEN, LIMIT] => archives::list;
    UpdateArchive archives::UPDATE => archives::update;
    DeleteArchive &[archives::NAME] => archives::delete;

    StartReplay replays::START => replays::start;
    DescribeReplay &[replays::NAME] => replays::describe;
    ListReplays &[SOURCE, REPLAY_STATE, PREFIX, TOKEN, LIMIT] => replays::list;
    CancelReplay &[replays::NAME] => replays::cancel;
};

/// Whether a request is one of AWS's JSON protocol.
pub fn is_addressed(request: &Request) -> bool {
    request.method == Method::POST && request.path() == "/" && request.headers.contains_key(TARGET_HEADER)
}

impl Operation {
    /// The operation that a request names.
    ///
    /// # Errors
    /// If it is not served.
    pub fn of(request: &Request) -> Result<&'static Self, Failure> {
        let target = request.header(TARGET_HEADER).unwrap_or_default();
        OPERATIONS.iter().find(|it| Some(it.name) == target.strip_prefix("AWSEvents.")).ok_or_else(|| {
            Failure::new(
                "UnknownOperationException",
                format!("Milena does not serve the operation {target:.100}"),
            )
        })
    }

    /// Carries a request out.
    ///
    /// # Errors
    /// The body is no JSON; a member is missing, invalid or not supported; or the bus refuses the operation.
    #[io::boxed]
    pub async fn answer(
        &self,
        session: Session,
        headers: HeaderMap,
        body: &[u8],
    ) -> Result<Response, Failure> {
        if body.len() > BODY_BYTES_MAX {
            return Err(Failure::invalid(format!("a request has at most {BODY_BYTES_MAX} bytes")));
        }
        let mut input =
            serde_json::from_slice(if body.is_empty() { b"{}" } else { body }).map_err(|error| {
                Failure::new("SerializationException", format!("the body is no JSON: {error}"))
            })?;
        Object(self.members).check(&mut input, self.name).map_err(Failure::invalid)?;
        Ok(response(StatusCode::OK, &(self.handler)(&Call { session, headers, input }).await?))
    }

    /// Whether it only appends events.
    pub fn publishes(&self) -> bool {
        self.name == "PutEvents"
    }
}
