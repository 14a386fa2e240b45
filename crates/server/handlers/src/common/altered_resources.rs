//! The common part of AlterConfigs and IncrementalAlterConfigs: the resources of a request, the authorization, and one answer for
//! each resource in the order of the request.

use std::collections::BTreeMap;

use controller_node::AlterOutcome;
use metadata::{ConfigResource, ConfigResourceType};
use net::Request;
use types::{ErrorCode, NodeId};

use crate::authorizer::{self, Authorizer, Operation, Resource};
use crate::common::controlled;

/// The code and the words of an answer.
pub(crate) type ResourceError = (ErrorCode, Option<String>);

/// The resources of a request and the outcome for each.
pub(crate) struct AlteredResources {
    named: Vec<(i8, String)>,
    counts: BTreeMap<(i8, String), usize>,
    outcomes: Vec<ResourceError>,
}

impl AlteredResources {
    /// The resources as they were named, by type and name.
    pub(crate) fn new(named: Vec<(i8, String)>) -> Self {
        let mut counts = BTreeMap::new();
        named.iter().for_each(|name| *counts.entry(name.clone()).or_default() += 1);
        let outcomes = named.iter().map(|_| (ErrorCode::None, None)).collect();
        Self { named, counts, outcomes }
    }

    /// The checks of a broker, before the controller is asked: a broker's settings are checked by that broker, and so are its
    /// loggers.
    pub(crate) fn check_on_broker(
        &self,
        place: usize,
        broker: NodeId,
    ) -> Result<ConfigResourceType, ResourceError> {
        self.check_once(place)?;
        let (type_id, name) = &self.named[place];
        match ConfigResourceType::from_id(*type_id) {
            ConfigResourceType::Broker if name.is_empty() => Ok(ConfigResourceType::Broker),
            ConfigResourceType::Broker | ConfigResourceType::BrokerLogger if name.parse() != Ok(broker.0) => {
                Err(invalid(format!("this is broker {broker}, not {name:?}")))
            }
            ConfigResourceType::Other(id) => Err(invalid(format!("unknown resource type {id}"))),
            resource_type => Ok(resource_type),
        }
    }

    /// Refuses settings without a value. As in Kafka, brokers check this before they know whether the client may alter the resource.
    pub(crate) fn check_values<'a>(
        without_value: impl Iterator<Item = &'a str>,
    ) -> Result<(), ResourceError> {
        match without_value.collect::<Vec<_>>().as_slice() {
            [] => Ok(()),
            names => Err(invalid(format!("no value is given for {}", names.join(", ")))),
        }
    }

    /// The resource at this place of the request, if the client may alter it.
    pub(crate) fn check(
        &self,
        place: usize,
        authorizer: &Authorizer,
        request: &Request,
        changes: &dyn Fn() -> String,
    ) -> Result<ConfigResource, ResourceError> {
        let (type_id, name) = &self.named[place];
        let resource_type = ConfigResourceType::from_id(*type_id);
        let (on, denied) = match resource_type {
            ConfigResourceType::Topic => (Resource::Topic(name), ErrorCode::TopicAuthorizationFailed),
            ConfigResourceType::Group => (Resource::Group(name), ErrorCode::GroupAuthorizationFailed),
            _ => (Resource::Cluster, ErrorCode::ClusterAuthorizationFailed),
        };
        if !authorizer.allows_change(request, Operation::AlterConfigs, on, &|| self.detail(place, changes()))
        {
            return Err((denied, Some(authorizer::DENIED.to_owned())));
        }
        self.check_once(place)?;
        match resource_type {
            ConfigResourceType::Broker if name.is_empty() => Ok(ConfigResource::broker_defaults()),
            ConfigResourceType::Broker => match name.parse() {
                Ok(id) => Ok(ConfigResource::broker(NodeId(id))),
                Err(_) => Err(invalid(format!("{name:?} is not a broker id"))),
            },
            ConfigResourceType::BrokerLogger => {
                Err(invalid("loggers are altered one by one, by IncrementalAlterConfigs".to_owned()))
            }
            ConfigResourceType::Other(id) => {
                Err((ErrorCode::UnsupportedVersion, Some(format!("unknown resource type {id}"))))
            }
            _ => Ok(ConfigResource { resource_type, name: name.clone() }),
        }
    }

    /// Whether the resource at this place is the log of a node.
    pub(crate) fn is_log(&self, place: usize) -> bool {
        ConfigResourceType::from_id(self.named[place].0) == ConfigResourceType::BrokerLogger
    }

    /// Whether the resource at this place is the logger of the controller `own`, and the client may change its levels.
    pub(crate) fn check_log(
        &self,
        place: usize,
        own: NodeId,
        authorizer: &Authorizer,
        request: &Request,
        changes: &dyn Fn() -> String,
    ) -> Result<(), ResourceError> {
        if !authorizer.allows_change(request, Operation::AlterConfigs, Resource::Cluster, &|| {
            self.detail(place, changes())
        }) {
            return Err((ErrorCode::ClusterAuthorizationFailed, Some(authorizer::CLUSTER_DENIED.to_owned())));
        }
        self.check_once(place)?;
        match self.named[place].1.as_str() {
            name if name.parse() == Ok(own.0) => Ok(()),
            name => Err(invalid(format!("this is node {own}, not {name:?}"))),
        }
    }

    /// The changes for the audit trail, with the name of a resource that is authorized as the cluster.
    pub(crate) fn detail(&self, place: usize, changes: String) -> String {
        let (type_id, name) = &self.named[place];
        match ConfigResourceType::from_id(*type_id) {
            ConfigResourceType::Broker if name.is_empty() => format!("all brokers: {changes}"),
            ConfigResourceType::Broker => format!("broker {name}: {changes}"),
            ConfigResourceType::BrokerLogger => format!("loggers of node {name}: {changes}"),
            ConfigResourceType::Topic | ConfigResourceType::Group => changes,
            _ => format!("{name}: {changes}"),
        }
    }

    fn check_once(&self, place: usize) -> Result<(), ResourceError> {
        match self.counts[&self.named[place]] {
            1 => Ok(()),
            _ => Err(invalid("the request has this resource more than once".to_owned())),
        }
    }

    /// Sets the outcome for the resource at this place.
    pub(crate) fn set_outcome(&mut self, place: usize, outcome: Result<(), ResourceError>) {
        self.outcomes[place] = outcome.err().unwrap_or((ErrorCode::None, None));
    }

    /// Sets the controller's outcomes for the resources at these places, in their order. A refusal of the whole request is the outcome of
    /// every resource, as in Apache Kafka.
    pub(crate) fn set_outcomes(
        &mut self,
        places: &[usize],
        outcomes: Result<AlterOutcome, controlled::Refusal>,
    ) {
        match outcomes {
            Ok(outcomes) => {
                for (place, (_, outcome)) in places.iter().zip(outcomes) {
                    self.outcomes[*place] = controlled::verdict(&outcome);
                }
            }
            Err((error, message)) => self.outcomes.fill((error, Some(message))),
        }
    }

    /// Sets the outcomes in a response of the controller, by type and name, for the resources at these places.
    pub(crate) fn pass_back(
        &mut self,
        places: &[usize],
        answer: Result<impl Iterator<Item = (i8, String, i16, Option<String>)>, controlled::Refusal>,
    ) {
        let answer = match answer {
            Ok(answer) => answer.map(|(resource_type, name, error, message)| {
                let error = ErrorCode::from_code(error).unwrap_or(ErrorCode::UnknownServerError);
                ((resource_type, name), (error, message))
            }),
            Err(refusal) => return self.refuse(places, &refusal),
        };
        let mut by_name: BTreeMap<_, _> = answer.collect();
        for place in places {
            let silence = || (ErrorCode::UnknownServerError, Some("the controller does not say".to_owned()));
            self.outcomes[*place] = by_name.remove(&self.named[*place]).unwrap_or_else(silence);
        }
    }

    fn refuse(&mut self, places: &[usize], (error, message): &controlled::Refusal) {
        places.iter().for_each(|place| self.outcomes[*place] = (*error, Some(message.clone())));
    }

    /// Type, name, code and words for each resource.
    pub(crate) fn into_answers(self) -> impl Iterator<Item = (i8, String, ErrorCode, Option<String>)> {
        let answers = self.named.into_iter().zip(self.outcomes);
        answers.map(|((type_id, name), (error, message))| (type_id, name, error, message))
    }
}

fn invalid(message: String) -> ResourceError {
    (ErrorCode::InvalidRequest, Some(message))
}
