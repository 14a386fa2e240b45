//! Values that are kept elsewhere, such as `${file:/etc/kafka/secrets.properties:password}`: the providers of `config.providers` (KIP-297,
//! KIP-421, KIP-887). No class is loaded: Kafka's own three are served.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use config::{ConfigError, Properties};
use java_pattern::LinearPattern;

use crate::settings_error::SettingsError;

const PROVIDERS: &str = "config.providers";

/// A provider, and what it may read.
struct Provider {
    source: Source,
    /// `allowed.paths`; `None`: every path.
    allowed_paths: Option<Vec<PathBuf>>,
    /// `allowlist.pattern`; `None`: every variable.
    allowed_variables: Option<LinearPattern>,
}

#[derive(Clone, Copy)]
enum Source {
    /// A key of a properties file.
    File,
    /// A file of a directory.
    Directory,
    /// An environment variable.
    Environment,
}

/// Replaces the references in all values, and removes the settings of the providers. As in Kafka, references to unknown providers and
/// missing keys stay as they are.
///
/// # Errors
/// For a provider with another class, and for a file that cannot be read or is not allowed.
pub fn resolve(
    properties: &mut Properties,
    environment: &BTreeMap<OsString, OsString>,
) -> Result<(), SettingsError> {
    let Some(names) = properties.get(PROVIDERS).filter(|names| !names.trim().is_empty()) else {
        return Ok(());
    };
    let mut providers = BTreeMap::new();
    for name in names.split(',').map(str::trim) {
        providers.insert(name.to_owned(), Provider::new(properties, name)?);
    }
    let all: Vec<_> = properties.iter().map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    for (key, value) in all {
        if key.starts_with(PROVIDERS) {
            properties.remove(&key);
        } else if value.contains("${") {
            properties.set(&key, replaced(&key, &value, &providers, environment)?);
        }
    }
    Ok(())
}

fn replaced(
    key: &str,
    value: &str,
    providers: &BTreeMap<String, Provider>,
    environment: &BTreeMap<OsString, OsString>,
) -> Result<String, SettingsError> {
    let (mut done, mut rest) = (String::new(), value);
    while let Some((before, after)) = rest.split_once("${") {
        let Some((reference, behind)) = after.split_once('}') else { break };
        let found = match reference.split_once(':') {
            Some((name, place)) => match providers.get(name) {
                Some(provider) => provider.value(key, place, environment)?,
                None => None,
            },
            None => None,
        };
        done += before;
        done += &found.unwrap_or_else(|| format!("${{{reference}}}"));
        rest = behind;
    }
    Ok(done + rest)
}

impl Provider {
    fn new(properties: &Properties, name: &str) -> Result<Self, SettingsError> {
        const CLASSES: [(&str, Source); 3] = [
            ("org.apache.kafka.common.config.provider.FileConfigProvider", Source::File),
            ("org.apache.kafka.common.config.provider.DirectoryConfigProvider", Source::Directory),
            ("org.apache.kafka.common.config.provider.EnvVarConfigProvider", Source::Environment),
        ];
        let get = |key: &str| properties.get(key).map(str::trim).filter(|value| !value.is_empty());
        let class_key = format!("{PROVIDERS}.{name}.class");
        let class = get(&class_key).unwrap_or_default();
        let source = CLASSES.iter().find(|(known, _)| *known == class).map(|(_, source)| *source);
        let source = source.ok_or_else(|| {
            let expected = CLASSES.map(|(known, _)| known).join(", ");
            invalid(&class_key, class, format!("one of {expected}"))
        })?;
        let pattern_key = format!("{PROVIDERS}.{name}.param.allowlist.pattern");
        let pattern = get(&pattern_key).map(|pattern| {
            LinearPattern::new(pattern)
                .map_err(|reason| invalid(&pattern_key, pattern, format!("a regular expression ({reason})")))
        });
        let paths = get(&format!("{PROVIDERS}.{name}.param.allowed.paths"));
        Ok(Self {
            source,
            allowed_paths: paths
                .map(|paths| paths.split(',').map(|path| PathBuf::from(path.trim())).collect()),
            allowed_variables: pattern.transpose()?,
        })
    }

    /// What stands at this place; `None` if there is nothing.
    fn value(
        &self,
        key: &str,
        place: &str,
        environment: &BTreeMap<OsString, OsString>,
    ) -> Result<Option<String>, SettingsError> {
        let (path, name) = place.split_once(':').unwrap_or(("", place));
        if let Source::Environment = self.source {
            let is_allowed = self.allowed_variables.as_ref().is_none_or(|allowed| allowed.matches(name));
            let value = environment.get(&OsString::from(name)).filter(|_| is_allowed && path.is_empty());
            return Ok(value.map(|value| value.to_string_lossy().into_owned()));
        }
        let path = Path::new(path);
        let check = |path: &Path| match self.may_read(path) {
            true => Ok(()),
            false => Err(invalid(key, place, format!("a path within {PROVIDERS}.….param.allowed.paths"))),
        };
        check(path)?;
        let read = |path: PathBuf| {
            std::fs::read_to_string(&path)
                .map_err(|source| SettingsError::Read { path: path.clone(), source })
        };
        Ok(match self.source {
            Source::File => {
                let file = Properties::parse(read(path.to_owned())?.as_bytes())
                    .map_err(|source| SettingsError::Config { origin: None, source })?;
                file.get(name).map(str::to_owned)
            }
            // The name of a file, not a path that leads somewhere else.
            _ if Path::new(name).components().count() == 1 && path.join(name).is_file() => {
                check(&path.join(name))?;
                Some(read(path.join(name))?)
            }
            _ => None,
        })
    }

    /// Links are followed first: one in an allowed directory may lead out of it (KAFKA-20700).
    fn may_read(&self, path: &Path) -> bool {
        let Some(allowed) = &self.allowed_paths else { return true };
        let mut allowed = allowed.iter().filter_map(|allowed| allowed.canonicalize().ok());
        path.canonicalize().is_ok_and(|path| allowed.any(|allowed| path.starts_with(allowed)))
    }
}

fn invalid(key: &str, value: &str, expected: String) -> SettingsError {
    let source = ConfigError::Invalid { key: key.to_owned(), value: value.to_owned(), expected };
    SettingsError::Config { origin: None, source }
}

#[cfg(test)]
#[path = "../../../model/java-pattern/tests/java_verdicts.rs"]
mod java_verdicts;

#[cfg(test)]
mod tests {
    use super::*;

    const PACKAGE: &str = "org.apache.kafka.common.config.provider";

    fn properties(more: &[(&str, &str)]) -> Properties {
        let mut properties = Properties::default();
        properties.set(PROVIDERS, "file, dir,env");
        for (name, class) in [
            ("file", "FileConfigProvider"),
            ("dir", "DirectoryConfigProvider"),
            ("env", "EnvVarConfigProvider"),
        ] {
            properties.set(format!("{PROVIDERS}.{name}.class"), format!("{PACKAGE}.{class}"));
        }
        more.iter().for_each(|(key, value)| properties.set(*key, *value));
        properties
    }

    fn resolved(more: &[(&str, &str)]) -> Result<String, SettingsError> {
        let mut properties = properties(more);
        let environment =
            [("LION", "tiger"), ("SECRET", "x")].map(|(name, value)| (name.into(), value.into()));
        resolve(&mut properties, &environment.into())?;
        assert_eq!(properties.get(PROVIDERS), None);
        Ok(properties.get("k").unwrap_or_default().to_owned())
    }

    #[test]
    fn references_are_replaced() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        std::fs::write(directory.path().join("secrets"), "password=a:b\n").expect("written");
        std::fs::write(directory.path().join("accents"), "password=grün").expect("written");
        let path = directory.path().display();
        let value = |text: &str| resolved(&[("k", &text.replace('@', &path.to_string()))]).expect("resolved");
        assert_eq!(value("p=\"${file:@/secrets:password}\";"), "p=\"a:b\";");
        assert_eq!(value("${file:@/accents:password}"), "grün");
        assert_eq!(value("${dir:@:secrets}"), "password=a:b\n");
        assert_eq!(value("${env:LION}-${env:LION}"), "tiger-tiger");
        for kept in ["${env:NONE}", "${other:a:b}", "${env:LION", "${LION}", "$LION", "${dir:@:../x}"] {
            assert_eq!(value(kept), kept.replace('@', &path.to_string()), "{kept}");
        }
        assert!(resolved(&[("k", "${file:/nowhere:a}")]).is_err());
        let allowed = ("config.providers.file.param.allowed.paths", "/nowhere,/etc/kafka");
        assert!(resolved(&[allowed, ("k", &format!("${{file:{path}/secrets:password}}"))]).is_err());
        assert!(resolved(&[allowed, ("k", "${file:/etc/kafka/../secrets:password}")]).is_err());
        let (inner, link) = (directory.path().join("inner"), directory.path().join("inner/link"));
        std::fs::create_dir(&inner).expect("made");
        std::os::unix::fs::symlink("../secrets", &link).expect("made");
        let by_link = |allowed: &Path| {
            let allowed = ("config.providers.file.param.allowed.paths", &*allowed.to_string_lossy());
            resolved(&[allowed, ("k", &format!("${{file:{}:password}}", link.display()))]).ok()
        };
        assert_eq!([by_link(&inner), by_link(directory.path())], [None, Some("a:b".to_owned())]);
        let in_directory = |allowed: &Path| {
            let allowed = ("config.providers.dir.param.allowed.paths", &*allowed.to_string_lossy());
            resolved(&[allowed, ("k", &format!("${{dir:{}:link}}", inner.display()))]).is_ok()
        };
        assert_eq!([in_directory(&inner), in_directory(directory.path())], [false, true]);
        let allowed = ("config.providers.env.param.allowlist.pattern", "L.*");
        assert_eq!(
            resolved(&[allowed, ("k", "${env:LION}${env:SECRET}")]).expect("resolved"),
            "tiger${env:SECRET}"
        );
        assert!(resolved(&[("config.providers.env.class", "org.example.Provider")]).is_err());
    }

    #[test]
    fn patterns_match_as_in_java() {
        java_verdicts::check_whole(java_pattern::Options::LINEAR, |pattern, text| {
            let properties = properties(&[("config.providers.env.param.allowlist.pattern", pattern)]);
            let provider = Provider::new(&properties, "env").ok()?;
            let environment = [(text.into(), "x".into())].into();
            Some(provider.value("k", &format!(":{text}"), &environment).unwrap().is_some())
        });
    }
}
