//! The feature levels of releases, for `kafka-features` and `kafka-storage`.

use metadata::{MetadataVersion, feature_dependencies, release_levels, supported_features};

use crate::exception::{Outcome, failed};
use crate::print::joined;
use crate::say;

/// The features besides `metadata.version`, in the order in which they came.
const FEATURES: [&str; 6] = [
    KRAFT,
    "transaction.version",
    "group.version",
    "eligible.leader.replicas.version",
    "share.version",
    "streams.version",
];
const KRAFT: &str = "kraft.version";
/// The level of `metadata.version` from which releases have `kraft.version` 1: 3.9-IV0.
const KRAFT_SINCE: i16 = 21;

/// The metadata version of a release such as `4.1`, `4.1.2` or `4.1-IV0`, which must not be after `newest`.
///
/// # Errors
/// If there is no such version.
pub fn version(release: &str, newest: MetadataVersion) -> Outcome<MetadataVersion> {
    let name = joined(release.split('.').take(2), ".");
    MetadataVersion::from_name(&name).filter(|version| *version <= newest).ok_or_else(|| {
        let known = (MetadataVersion::MIN.level()..=newest.level()).filter_map(MetadataVersion::from_level);
        let known = joined(known.map(MetadataVersion::name), ", ");
        failed(format!("Unknown metadata.version '{release}'. Supported metadata.version are: {known}"))
    })
}

/// The levels of the other features in the release of a metadata version.
pub fn levels(version: MetadataVersion) -> [(&'static str, i16); FEATURES.len()] {
    let mut levels = release_levels(version);
    levels.insert(KRAFT.to_owned(), i16::from(version.level() >= KRAFT_SINCE));
    FEATURES.map(|feature| (feature, levels.get(feature).copied().unwrap_or(0)))
}

/// `NAME=LEVEL`.
///
/// # Errors
/// If the text has another form.
pub fn name_and_level(text: &str) -> Outcome<(&str, i16)> {
    let unparsed = |reason: String| failed(format!("Can't parse feature=level string {text}: {reason}."));
    let (name, level) = text.split_once('=').ok_or_else(|| unparsed("equals sign not found".to_owned()))?;
    let level = level.trim();
    Ok((name.trim(), level.parse().map_err(|_| unparsed(format!("unable to parse {level} as a short")))?))
}

/// The verb `version-mapping`.
///
/// # Errors
/// If there is no such release.
pub fn print_mapping(release: Option<&str>) -> Outcome {
    let release = release.unwrap_or(MetadataVersion::LATEST_PRODUCTION.name());
    let version = version(release, MetadataVersion::LATEST_KNOWN)?;
    say!("{}={} ({release})", MetadataVersion::FEATURE, version.level());
    levels(version).iter().for_each(|(feature, level)| say!("{feature}={level}"));
    Ok(())
}

/// The verb `feature-dependencies` for one feature. `no_such_level` is the message if the feature lacks the level.
///
/// # Errors
/// If there is no such feature or level.
pub fn print_dependencies(feature: &str, level: i16, no_such_level: String) -> Outcome {
    let shown = |feature: &str, level: i16| match MetadataVersion::from_level(level) {
        Some(version) if feature == MetadataVersion::FEATURE => {
            format!("{feature}={level} ({})", version.name())
        }
        _ => format!("{feature}={level}"),
    };
    match supported_features().get(feature) {
        None => return Err(failed(format!("Unknown feature: {feature}"))),
        Some(_) if feature == MetadataVersion::FEATURE => {
            MetadataVersion::from_level(level).ok_or_else(|| failed(format!("Unknown {feature} {level}")))?;
        }
        Some(range) if !(range.min..=range.max).contains(&level) => return Err(failed(no_such_level)),
        Some(_) => {}
    }
    match joined(
        feature_dependencies(feature, level)
            .map(|(feature, level)| format!("\n    {}", shown(feature, level))),
        "",
    ) {
        lines if lines.is_empty() => say!("{} has no dependencies.", shown(feature, level)),
        lines => say!("{} requires:{lines}", shown(feature, level)),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_supported_feature_is_listed() {
        let mut listed = [&FEATURES[..], &[MetadataVersion::FEATURE]].concat();
        listed.sort_unstable();
        assert_eq!(
            listed,
            supported_features()
                .keys()
                .filter(|name| !metadata::OWN_FEATURES.contains(&name.as_str()))
                .collect::<Vec<_>>()
        );
    }
}
