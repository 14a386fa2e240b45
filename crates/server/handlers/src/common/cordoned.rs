//! The checks of `cordoned.log.dirs` (KIP-1066). It has paths, which only their broker knows.

use std::path::Path;

use broker::Partitions;
use config::CORDONED_LOG_DIRS;
use controller_node::{ConfigChange, ConfigOperation, ControllerHandle};
use metadata::{ConfigResource, ConfigResourceType};
use net::Request;
use types::ErrorCode;

use super::altered_resources::ResourceError;

/// A setting that a request sets, or adds to: its name and its value.
pub(crate) type Added<'a> = (&'a str, Option<&'a str>);

/// Those among the changes that may cordon a directory.
pub(crate) fn added(changes: &[ConfigChange]) -> impl Iterator<Item = Added<'_>> {
    let adds = |it: &&ConfigChange| matches!(it.operation, ConfigOperation::Set | ConfigOperation::Append);
    changes.iter().filter(adds).map(|change| (change.name.as_str(), change.value.as_deref()))
}

/// A broker checks that the directories are its own.
pub(crate) fn check_on_broker<'a>(
    partitions: &Partitions,
    added: impl Iterator<Item = Added<'a>>,
) -> Result<(), ResourceError> {
    let paths = paths(added);
    match paths.iter().find(|path| paths != ["*"] && !partitions.log_dirs().has_directory(Path::new(path))) {
        None => Ok(()),
        Some(path) => {
            let message = format!(
                "{CORDONED_LOG_DIRS}: {path} is not in log.dirs; it must name directories of this broker, or be only *"
            );
            Err((ErrorCode::InvalidRequest, Some(message)))
        }
    }
}

/// A controller that is asked directly only lets directories be uncordoned: their broker may be down.
pub(crate) fn check_on_controller<'a>(
    controller: &ControllerHandle,
    (request, resource): (&Request, &ConfigResource),
    added: impl Iterator<Item = Added<'a>>,
) -> Result<(), ResourceError> {
    if request.connection.is_forwarded() || resource.resource_type != ConfigResourceType::Broker {
        return Ok(());
    }
    let image = controller.image();
    let settings = image.configs.of(resource).iter();
    let known = paths(settings.map(|(name, value)| (name.as_str(), Some(value.as_str()))));
    if paths(added).iter().all(|path| known.contains(path)) {
        return Ok(());
    }
    let message = format!(
        "a controller can only remove directories from {CORDONED_LOG_DIRS}: ask the broker to add some"
    );
    Err((ErrorCode::InvalidConfig, Some(message)))
}

fn paths<'a>(settings: impl Iterator<Item = Added<'a>>) -> Vec<&'a str> {
    let lists = settings.filter(|(name, _)| *name == CORDONED_LOG_DIRS).filter_map(|(_, value)| value);
    lists.flat_map(|list| list.split(',')).map(str::trim).filter(|path| !path.is_empty()).collect()
}
