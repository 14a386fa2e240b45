//! A plug-in as a class of the worker: its settings, its plan, and the start of its tasks.

use std::path::PathBuf;
use std::sync::LazyLock;
use std::time::Duration;

use connect_model::settings::{Config, Key, KeyType, Plugin, Problems, Settings, names_class};
use connector::{Class, Connector, Context, Fault, Kind, Plan, Step, Task, TaskContext};
use serde_json::Value as Json;
use types::Mutex;

use crate::json::{Part, Raw, Reader, breach, fields, raw, required};
use crate::messages::{Done, Opening, Request};
use crate::output::Passwords;
use crate::process::Program;
use crate::records::positions;
use crate::sink::PlugInSink;
use crate::source::PlugInSource;
use crate::spec::{MEMORY, Spec, TIMEOUT};

/// The setting of a task that has its share, as JSON.
const SHARE: &str = "plugin.share";
const SHARE_BYTES_MAX: usize = 256 << 10;

/// In the order of the catalog. `create` of a class is a plain function, so it has to look its program up.
static REGISTERED: LazyLock<Mutex<Vec<Registered>>> = LazyLock::new(|| Mutex::new(Vec::new()));

struct Registered {
    path: PathBuf,
    spec: &'static Spec,
    keys: &'static [Key],
}

struct PlugIn {
    program: Program,
    spec: &'static Spec,
    settings: Settings,
}

/// The result of `tasks`.
struct Planned {
    shares: Vec<Raw>,
    again_ms: Option<u32>,
}

impl Part for Planned {
    fn read(reader: &mut Reader<'_>) -> Result<Self, Fault> {
        let mut shares = None;
        let mut again_ms = None;
        fields(
            reader,
            [
                ("shares", &mut |it| it.items(raw).map(|all| shares = Some(all))),
                ("again_ms", &mut |it| Part::read(it).map(|ms| again_ms = ms)),
            ],
        )?;
        Ok(Self { shares: required("shares", shares)?, again_ms })
    }
}

pub(crate) fn register(path: PathBuf, spec: &'static Spec, keys: &'static [Key]) -> &'static Class {
    REGISTERED.lock().push(Registered { path, spec, keys });
    let plugin = Plugin { class: &spec.class, summary: "A plugin.", keys, create };
    Box::leak(Box::new(Class { plugin, kind: spec.kind, task_class: &spec.class, defaults: &[] }))
}

fn create(settings: &Settings) -> Result<Box<dyn Connector>, Problems> {
    let (name, registered) = (settings.get::<String>("connector.class")?, REGISTERED.lock());
    let found = registered.iter().find(|each| names_class(name.trim(), &each.spec.class));
    let Registered { path, spec, keys } = found.expect("the worker has chosen the class by this name");
    let passwords =
        keys.iter().filter(|key| key.kind == KeyType::Password).filter_map(|key| settings.text(key.name));
    let program = Program {
        path: path.clone(),
        answer_time: Duration::from_millis(settings.get(TIMEOUT)?),
        memory_mib: settings.get(MEMORY)?,
        passwords: Passwords::new(passwords),
    };
    Ok(Box::new(PlugIn { program, spec, settings: settings.clone() }))
}

impl Connector for PlugIn {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        self.spec.config(&self.settings, &context.directories).map(drop)
    }

    fn plan<'a>(&'a self, context: &'a Context) -> Step<'a, Plan> {
        Box::pin(async {
            let tasks_max = context.tasks_max;
            if self.spec.kind == Kind::Sink {
                return Ok(Plan::equal(tasks_max));
            }
            let config = &self.config(context).await?;
            let request = Request::Tasks { name: &context.name, config, tasks_max };
            let (_, Planned { shares, again_ms }) = self.program(context).start(&request).await?;
            if shares.len() > tasks_max as usize {
                return Err(breach("it has more shares than tasks.max"));
            }
            let stored = |share: Raw| match share {
                text if text.len() > SHARE_BYTES_MAX => Err(breach("a share has more than 256 KiB")),
                text => Ok(Config::from([(SHARE.into(), text)])),
            };
            Ok(Plan {
                shares: shares.into_iter().map(stored).collect::<Result<_, _>>()?,
                lifetime: again_ms.map(|ms| Duration::from_millis(ms.max(1000).into())),
            })
        })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let opening = Opening {
                name: task.connector.name.to_string(),
                config: self.config(task.connector).await?,
                task: task.number,
                share: task.share.get(SHARE).map(|text| Reader::whole(text, raw)).transpose()?,
                offsets: positions(&task.offsets),
            };
            let program = self.program(task.connector);
            let (process, Done {}) = program.start(&Request::Open(&opening)).await?;
            let notices = task.connector.notices.clone();
            Ok(match self.spec.kind {
                Kind::Source => {
                    Task::Source(Box::new(PlugInSource::new(process, self.spec, &self.settings, notices)))
                }
                Kind::Sink => Task::Sink(Box::new(PlugInSink::new(program, opening, process, notices))),
            })
        })
    }

    fn is_exactly_once(&self) -> bool {
        self.spec.exactly_once
    }
}

impl PlugIn {
    fn program(&self, context: &Context) -> Program {
        Program { passwords: self.program.passwords.with(&context.secrets), ..self.program.clone() }
    }

    async fn config(&self, context: &Context) -> Result<Json, Problems> {
        let (spec, settings, directories) = (self.spec, self.settings.clone(), context.directories.clone());
        io::Blocking::Threads.run(move || spec.config(&settings, &directories)).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_share_keeps_its_digits() {
        let numbers = [hard_values::integers(), hard_values::decimals()].concat();
        let answer = format!(r#"{{"shares":[{}]}}"#, numbers.join(","));
        assert_eq!(Reader::whole(&answer, Planned::read).unwrap().shares, numbers);
    }
}
