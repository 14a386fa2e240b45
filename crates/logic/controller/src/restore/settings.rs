//! Restores the settings of a resource so that a refused one drops no other.

use std::collections::BTreeMap;

use config::SET_BY_CONTROLLER;
use metadata::{ConfigResource, MetadataRecord};

use crate::bootstrap::MIN_INSYNC_REPLICAS;
use crate::configs::{ConfigChange, ConfigOperation, ResourceChanges};
use crate::{Controller, ControllerError};

/// So many of the refused settings are also tried in pairs.
const PAIRED_MAX: usize = 32;

/// A name and a value.
type Setting<'a> = (&'a String, &'a String);

impl Controller {
    /// The records for those of the settings that this cluster takes. Each of the others is added to `refusals`.
    pub(super) fn restore_settings(
        &self,
        resource: &ConfigResource,
        settings: &BTreeMap<String, String>,
        refusals: &mut Vec<String>,
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        let (present, is_of_cluster) =
            (self.image().configs.of(resource), *resource == ConfigResource::broker_defaults());
        let wanted = settings
            .iter()
            .filter(|(name, value)| present.get(*name) != Some(value))
            .filter(|(name, _)| !(is_of_cluster && self.follows_from_size(name, settings)));
        let (taken, refused) =
            split_valid(wanted.collect(), &|some| self.set_together(resource, some).is_ok());
        for setting @ (name, _) in refused {
            if let Err(error) = self.set_together(resource, &[&taken[..], &[setting]].concat()) {
                let owner = match is_of_cluster {
                    true => "all brokers".to_owned(),
                    false => format!("{:?} {:?}", resource.resource_type, resource.name),
                };
                refusals.push(format!("the setting {name} of {owner}: {error}"));
            }
        }
        if taken.is_empty() { Ok(Vec::new()) } else { self.set_together(resource, &taken) }
    }

    /// Whether the cluster with the settings `source` has set this one itself, for its own number of brokers ([`crate::protection`]).
    fn follows_from_size(&self, name: &str, source: &BTreeMap<String, String>) -> bool {
        let has_grown = |settings: &BTreeMap<String, String>| settings.contains_key(SET_BY_CONTROLLER);
        match (name, source[name].as_str()) {
            (SET_BY_CONTROLLER, _) => true,
            (MIN_INSYNC_REPLICAS, "1") => {
                !has_grown(source) && has_grown(self.image().configs.of(&ConfigResource::broker_defaults()))
            }
            (MIN_INSYNC_REPLICAS, "2") => has_grown(source) && self.image().cluster.brokers().count() <= 2,
            _ => false,
        }
    }

    fn set_together(
        &self,
        resource: &ConfigResource,
        settings: &[Setting<'_>],
    ) -> Result<Vec<MetadataRecord>, ControllerError> {
        let change = |&(name, value): &Setting<'_>| ConfigChange {
            name: name.clone(),
            operation: ConfigOperation::Set,
            value: Some(value.clone()),
        };
        let changes =
            ResourceChanges { resource: resource.clone(), changes: settings.iter().map(change).collect() };
        let altered = self.decide_incremental_alter_configs(&[changes], false)?;
        altered.response.into_iter().try_for_each(|(_, outcome)| outcome)?;
        Ok(altered.records)
    }
}

/// Those of `left` that are valid together, and the others. One may be valid only after another, or only with another.
fn split_valid<T: Copy + PartialEq>(mut left: Vec<T>, is_valid: &dyn Fn(&[T]) -> bool) -> (Vec<T>, Vec<T>) {
    let mut taken = Vec::new();
    while !left.is_empty() {
        let singles = left.iter().map(|one| vec![*one]);
        let paired = &left[..left.len().min(PAIRED_MAX)];
        let pairs = paired
            .iter()
            .enumerate()
            .flat_map(|(at, one)| paired[..at].iter().map(|other| vec![*other, *one]));
        let fits = |group: &Vec<T>| is_valid(&[&taken[..], group].concat());
        let Some(group) = std::iter::once(left.clone()).chain(singles).chain(pairs).find(fits) else { break };
        left.retain(|it| !group.contains(it));
        taken.extend(group);
    }
    (taken, left)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::Cluster;

    /// The names of the settings that are written, and the refusals.
    fn restore(cluster: &mut Cluster, settings: &[(&str, &str)]) -> (Vec<String>, Vec<String>) {
        let settings = settings.iter().map(|&(name, value)| (name.into(), value.into())).collect();
        let (all, mut refusals) = (ConfigResource::broker_defaults(), Vec::new());
        let records = cluster.controller.restore_settings(&all, &settings, &mut refusals).unwrap();
        cluster.append(&records);
        let name = |record| if let MetadataRecord::Config(it) = record { Some(it.name) } else { None };
        (records.into_iter().filter_map(name).collect(), refusals)
    }

    #[test]
    fn a_refused_setting_drops_no_other_and_an_equal_one_is_not_written() {
        let cluster = &mut Cluster::of(1);
        let settings = [("log.retention.bytes", "many"), ("log.retention.ms", "-1")];
        let (written, refusals) = restore(cluster, &settings);
        assert_eq!(written, ["log.retention.ms"]);
        assert!(
            matches!(&refusals[..], [only] if only.contains("log.retention.bytes of all")),
            "{refusals:?}"
        );
        assert_eq!(restore(cluster, &settings[1..]), (vec![], vec![]));
    }

    #[test]
    fn what_a_cluster_has_set_for_its_size_is_left_out_without_a_refusal() {
        let grown = [(SET_BY_CONTROLLER, "3"), (MIN_INSYNC_REPLICAS, "2")];
        assert_eq!(restore(&mut Cluster::of(1), &grown), (vec![], vec![]));
        assert_eq!(restore(&mut Cluster::of(3), &grown), (vec![MIN_INSYNC_REPLICAS.into()], vec![]));
    }

    #[test]
    fn settings_that_need_each_other_are_taken_beside_a_refused_one() {
        let is_valid = |some: &[char]| {
            let has = |it| some.contains(&it);
            !has('x') && has('b') == has('c') && (!has('a') || has('b'))
        };
        assert_eq!(split_valid(vec!['a', 'b', 'x', 'c'], &is_valid), (vec!['b', 'c', 'a'], vec!['x']));
    }
}
