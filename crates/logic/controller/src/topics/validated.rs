//! The validation of schema ids can only be switched on if all brokers have it. Any other broker would ignore the setting.

use config::{SchemaValidation, TopicOverrides};
use metadata::brokers_without_schema_validation;

use crate::{Controller, ControllerError};

impl Controller {
    /// Checks a change of a topic's settings. All brokers count, because partitions can move.
    pub(crate) fn check_schema_validation(
        &self,
        after: &TopicOverrides,
        before: &TopicOverrides,
    ) -> Result<(), ControllerError> {
        for key in [SchemaValidation::OF_KEYS, SchemaValidation::OF_VALUES] {
            let is_on = |settings: &TopicOverrides| {
                settings.get(key).is_some_and(|value| value.trim().eq_ignore_ascii_case("true"))
            };
            if is_on(after)
                && !is_on(before)
                && let Some(ids) = brokers_without_schema_validation(self.image())
            {
                let reason = format!(
                    "{key}=true: these brokers run Apache Kafka or an earlier Milena, and would check no record: {ids}"
                );
                return Err(ControllerError::InvalidConfig { reason });
            }
        }
        Ok(())
    }
}
