//! Finds the programs in `plugin.path`, and asks each for its `spec`.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use connect_model::settings::{Key, names_class};
use connector::{Catalog, Fault};
use serde_json::Value as Json;

use crate::class;
use crate::messages::{PROTOCOL, Request};
use crate::process::Program;
use crate::spec::Spec;

/// The directories of Java's connectors have scripts, too. None of them has such a name.
const PREFIX: &[u8] = b"milena-plugin-";
const SPEC_TIME: Duration = Duration::from_secs(30);
const SPEC_MEMORY_MIB: u64 = 2048;

/// Adds the classes of the plug-ins in `directories`, and warns of those that cannot be used. `worker_keys` are the keys of all
/// connectors. The call blocks while it reads the directories, and waits up to 30 seconds for the programs.
pub async fn discover(directories: &[PathBuf], worker_keys: &[Key], catalog: &mut Catalog) {
    let of_wrappers = catalog.wrappers.iter().flat_map(|wrapper| wrapper.keys);
    let taken = Vec::from_iter(worker_keys.iter().chain(of_wrappers).copied());
    let questions =
        Vec::from_iter(programs(directories).into_iter().map(|path| (io::spawn(ask(path.clone())), path)));
    for (question, path) in questions {
        let answer = question.await.unwrap_or_else(|panic| Err(Fault::temporary(panic)));
        match answer.and_then(|result| Spec::read(&result, &taken)) {
            Err(fault) => leave_out(&path, fault.cause),
            Ok((spec, _))
                if catalog.classes.iter().any(|other| names_class(&spec.class, other.plugin.class)) =>
            {
                leave_out(&path, format!("the class {} exists already", spec.class));
            }
            Ok((spec, keys)) => {
                tracing::info!(class = spec.class, path = %path.display(), "found a plugin");
                catalog.classes.push(class::register(path, spec, keys.leak()));
            }
        }
    }
}

async fn ask(path: PathBuf) -> Result<Json, Fault> {
    let program =
        Program { path, answer_time: SPEC_TIME, memory_mib: SPEC_MEMORY_MIB, passwords: Default::default() };
    Ok(program.start(&Request::Spec { protocol: PROTOCOL }).await?.1)
}

/// The programs in the directories, and one level below. A link keeps its path, because Kubernetes replaces its target.
fn programs(directories: &[PathBuf]) -> BTreeSet<PathBuf> {
    let readable = |path: &PathBuf| {
        path.read_dir().and_then(|_| path.canonicalize()).map_err(|error| leave_out(path, error)).ok()
    };
    let roots = Vec::from_iter(directories.iter().filter_map(readable));
    let paths = roots.iter().flat_map(|root| entries(root)).flat_map(|path| entries(&path).chain([path]));
    paths
        .filter(|path| begins_with(path, PREFIX) && !path.is_dir())
        .filter(|path| check(path, &roots).map_err(|reason| leave_out(path, reason)).is_ok())
        .collect()
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let all = directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    all.filter(|path| !begins_with(path, b"."))
}

fn begins_with(path: &Path, prefix: &[u8]) -> bool {
    path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(prefix))
}

fn check(path: &Path, roots: &[PathBuf]) -> Result<(), &'static str> {
    // Connectors may be able to write the files outside.
    let is_inside =
        |path: &Path| path.canonicalize().is_ok_and(|real| roots.iter().any(|root| real.starts_with(root)));
    if !path.ancestors().take(2).all(is_inside) {
        return Err("a link leads out of plugin.path");
    }
    let is_program =
        path.metadata().is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0);
    is_program.then_some(()).ok_or("the file is not executable")
}

fn leave_out(path: &Path, cause: impl Display) {
    tracing::warn!(path = %path.display(), %cause, "a part of plugin.path is left out");
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;

    use super::*;

    #[test]
    fn only_executable_files_with_the_prefix_are_programs() {
        let scratch = tempfile::tempdir().unwrap();
        let root = scratch.path().canonicalize().unwrap().join("plugins");
        fs::create_dir_all(root.join("own/deep")).unwrap();
        let wanted = ["milena-plugin-a", "own/milena-plugin-b.py"];
        let others = ["own/start.sh", "driver.jar", "own/deep/milena-plugin-c", "../milena-plugin-d"];
        for name in wanted.into_iter().chain(others) {
            fs::File::create(root.join(name))
                .unwrap()
                .set_permissions(PermissionsExt::from_mode(0o755))
                .unwrap();
        }
        fs::write(root.join("milena-plugin-notes"), "").unwrap();
        symlink("../milena-plugin-d", root.join("milena-plugin-link")).unwrap();
        symlink("..", root.join("up")).unwrap();
        let found = programs(&[root.clone(), root.join("own/.."), root.join("missing")]);
        assert_eq!(found, wanted.map(|name| root.join(name)).into());
    }
}
