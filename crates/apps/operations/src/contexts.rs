//! The user's contexts: `milena/contexts.json` in the configuration directory (`XDG_CONFIG_HOME`, else `~/.config`).
//! Their registries and workers are in two files beside it, because released programs refuse a context with an unknown field.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};

/// The variable that sets the context of a shell.
pub const VARIABLE: &str = "MILENA_CONTEXT";

const REGISTRIES: &str = "registries.json";
const WORKERS: &str = "workers.json";

/// Clusters by name.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Contexts {
    /// The default.
    pub current: Option<String>,
    /// By name.
    pub contexts: BTreeMap<String, Context>,
}

/// How to reach a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Context {
    /// The addresses of brokers, host:port.
    pub bootstrap_server: Vec<String>,
    /// A properties file with settings of Kafka's clients. Passwords stay in it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub command_config: Option<PathBuf>,
    /// The URLs of the schema registry, separated by commas.
    #[serde(skip)]
    pub registry: Option<String>,
    /// The URL of one worker of each Connect cluster.
    #[serde(skip)]
    pub connect: Vec<String>,
}

/// The registry of a context.
#[derive(Serialize, Deserialize)]
struct SavedRegistry {
    context: String,
    /// An earlier release may give the name of the context to another cluster, which must not get this registry.
    bootstrap_server: Vec<String>,
    registry: String,
}

/// The workers of a context, in the manner of [`SavedRegistry`].
#[derive(Serialize, Deserialize)]
struct SavedWorkers {
    context: String,
    bootstrap_server: Vec<String>,
    connect: Vec<String>,
}

impl Contexts {
    /// Reads the file; no contexts if it does not exist.
    pub fn load() -> Result<Self, Failure> {
        path(|name| std::env::var_os(name)).map_or_else(|| Ok(Self::default()), |path| Self::load_from(&path))
    }

    fn load_from(path: &Path) -> Result<Self, Failure> {
        let mut all: Self = read(path)?;
        for saved in read::<Vec<SavedRegistry>>(&path.with_file_name(REGISTRIES))? {
            if let Some(context) = all.contexts.get_mut(&saved.context)
                && context.bootstrap_server == saved.bootstrap_server
            {
                context.registry = Some(saved.registry);
            }
        }
        for saved in read::<Vec<SavedWorkers>>(&path.with_file_name(WORKERS))? {
            if let Some(context) = all.contexts.get_mut(&saved.context)
                && context.bootstrap_server == saved.bootstrap_server
            {
                context.connect = saved.connect;
            }
        }
        Ok(all)
    }

    /// Changes the file. Other processes that change it wait, and continue with the result.
    pub fn change(change: impl FnOnce(&mut Self) -> Result<(), Failure>) -> Result<(), Failure> {
        let Some(path) = path(|name| std::env::var_os(name)) else {
            let message = "there is no directory for contexts: neither XDG_CONFIG_HOME nor HOME is set";
            return Err(Failure::runtime("contexts", message));
        };
        Self::change_at(&path, change)
    }

    fn change_at(path: &Path, change: impl FnOnce(&mut Self) -> Result<(), Failure>) -> Result<(), Failure> {
        let unwritable = |error: io::Error| {
            Failure::runtime("contexts", format!("cannot write the contexts to {}: {error}", path.display()))
        };
        let _until_written = lock(path).map_err(unwritable)?;
        let mut contexts = Self::load_from(path)?;
        change(&mut contexts)?;
        contexts.save_to(path).map_err(unwritable)
    }

    fn save_to(&self, path: &Path) -> io::Result<()> {
        let registries = Vec::from_iter(self.contexts.iter().filter_map(|(name, it)| {
            Some(SavedRegistry {
                context: name.clone(),
                bootstrap_server: it.bootstrap_server.clone(),
                registry: it.registry.clone()?,
            })
        }));
        let beside = path.with_file_name(REGISTRIES);
        if !registries.is_empty() || beside.exists() {
            write(&beside, &registries)?;
        }
        let with_workers = self.contexts.iter().filter(|(_, it)| !it.connect.is_empty());
        let workers = Vec::from_iter(with_workers.map(|(name, it)| SavedWorkers {
            context: name.clone(),
            bootstrap_server: it.bootstrap_server.clone(),
            connect: it.connect.clone(),
        }));
        let beside = path.with_file_name(WORKERS);
        if !workers.is_empty() || beside.exists() {
            write(&beside, &workers)?;
        }
        write(path, self)
    }

    /// The context with this name.
    pub fn named(&self, name: &str) -> Result<&Context, Failure> {
        self.contexts.get(name).ok_or_else(|| {
            let known = self.contexts.keys().map(String::as_str);
            Failure::not_found(
                "context",
                format!(
                    "there is no context {name}{}; milena ctx set creates it",
                    or_nearest(nearest(name, known))
                ),
            )
        })
    }

    /// The context that the command line or the environment names, otherwise the current one; `None` if there is neither.
    pub(crate) fn chosen(&self, named: Option<&str>) -> Result<Option<&Context>, Failure> {
        named.or(self.current.as_deref()).map(|name| self.named(name)).transpose()
    }
}

fn read<T: DeserializeOwned + Default>(path: &Path) -> Result<T, Failure> {
    let unreadable = |reason: &dyn std::fmt::Display| {
        Failure::usage("contexts", format!("cannot read the contexts in {}: {reason}", path.display()))
    };
    match fs::read(path) {
        Ok(text) => serde_json::from_slice(&text).map_err(|error| unreadable(&error)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(unreadable(&error)),
    }
}

/// A process that reads the file at the same time sees either the old or the new content.
fn write(path: &Path, content: &impl Serialize) -> io::Result<()> {
    let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?;
    serde_json::to_writer_pretty(&mut file, content)?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

/// Locks a separate file next to `path` until the result is dropped. `path` itself is replaced, so a lock on it would be lost.
fn lock(path: &Path) -> io::Result<File> {
    fs::create_dir_all(path.parent().unwrap_or(path))?;
    let file = File::options().create(true).append(true).open(path.with_extension("lock"))?;
    file.lock()?;
    Ok(file)
}

fn path(variable: impl Fn(&str) -> Option<OsString>) -> Option<PathBuf> {
    let set = |name| variable(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let base = set("XDG_CONFIG_HOME").or_else(|| Some(set("HOME")?.join(".config")))?;
    Some(base.join("milena").join("contexts.json"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn contexts() -> Contexts {
        let context = |server: &str| Context {
            bootstrap_server: vec![server.to_owned()],
            command_config: (server == "b:2").then(|| "/etc/kafka/client.properties".into()),
            registry: None,
            connect: Vec::new(),
        };
        let contexts =
            [("here", "a:1"), ("there", "b:2")].map(|(name, server)| (name.to_owned(), context(server)));
        Contexts { current: Some("here".to_owned()), contexts: contexts.into() }
    }

    #[test]
    fn saved_contexts_are_loaded_again() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = directory.path().join("not/yet/contexts.json");
        assert_eq!(Contexts::load_from(&path).expect("none is fine"), Contexts::default());
        let all = |found: &mut Contexts| {
            *found = contexts();
            Ok(())
        };
        Contexts::change_at(&path, all).expect("written");
        assert_eq!(Contexts::load_from(&path).expect("readable"), contexts());
        let refused = Contexts::change_at(&path, |found| {
            found.contexts.clear();
            found.named("gone").map(drop)
        });
        assert!(refused.is_err() && Contexts::load_from(&path).expect("readable") == contexts());
        fs::write(&path, "{\"curent\": 1}").expect("written");
        let message = Contexts::load_from(&path).expect_err("a slip").to_string();
        assert!(message.contains("contexts.json: unknown field `curent`"), "{message}");
    }

    #[test]
    fn a_release_without_registries_can_read_and_change_the_contexts() {
        let directory = tempfile::tempdir().unwrap();
        let (path, mut all) = (directory.path().join("contexts.json"), contexts());
        all.contexts.get_mut("here").unwrap().registry = Some("a:8081".to_owned());
        all.contexts.get_mut("here").unwrap().connect = vec!["a:8083".to_owned()];
        all.save_to(&path).unwrap();
        assert_eq!(Contexts::load_from(&path).unwrap(), all);
        let text = fs::read_to_string(&path).unwrap();
        assert!(!text.contains("registry") && !text.contains("connect"), "{text}");
        fs::write(&path, text.replace("a:1", "c:3")).unwrap();
        assert_eq!(Contexts::load_from(&path).unwrap().contexts["here"].registry, None);
        contexts().save_to(&path).unwrap();
        assert_eq!(Contexts::load_from(&path).unwrap(), contexts());
    }

    #[test]
    fn many_changes_at_once_are_all_kept() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = &directory.path().join("contexts.json");
        let add = |name: String| {
            let context = Context {
                bootstrap_server: vec![name.clone()],
                command_config: None,
                registry: None,
                connect: Vec::new(),
            };
            Contexts::change_at(path, |found| {
                found.contexts.insert(name, context);
                Ok(())
            })
        };
        std::thread::scope(|threads| {
            for thread in 0..8 {
                threads.spawn(move || {
                    (0..10).try_for_each(|turn| add(format!("{thread}-{turn}"))).expect("written")
                });
            }
        });
        assert_eq!(Contexts::load_from(path).expect("readable").contexts.len(), 80);
    }

    #[test]
    fn a_named_context_overrides_the_current_one() {
        let server =
            |named| Ok::<_, Failure>(contexts().chosen(named)?.map(|it| it.bootstrap_server[0].clone()));
        assert_eq!(server(None).expect("known").as_deref(), Some("a:1"));
        assert_eq!(server(Some("there")).expect("known").as_deref(), Some("b:2"));
        let message = server(Some("thre")).expect_err("unknown").to_string();
        assert!(message.contains("there is no context thre; did you mean there?"), "{message}");
        assert!(Contexts::default().chosen(None).expect("none is fine").is_none());
    }

    #[test]
    fn the_file_is_in_the_configuration_directory() {
        let at = |set: &'static [(&str, &str)]| {
            path(|name| set.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into()))
        };
        assert_eq!(at(&[("HOME", "/h"), ("XDG_CONFIG_HOME", "/c")]), Some("/c/milena/contexts.json".into()));
        assert_eq!(
            at(&[("HOME", "/h"), ("XDG_CONFIG_HOME", "")]),
            Some("/h/.config/milena/contexts.json".into())
        );
        assert_eq!(at(&[]), None);
    }
}
