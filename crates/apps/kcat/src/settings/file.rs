//! Files with settings: those of `-F`, that of a variable, or that in the home directory.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use record_formats::kcat::c_text;

use super::Settings;
use crate::error_texts::of_system;
use crate::messages::{Outcome, fatal, tell};

/// A larger file is a mistake, such as a file with records.
const SIZE_MAX: u64 = 1 << 20;

/// What `-F` has said so far.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Named {
    #[default]
    Nothing,
    /// `-F none`: the file of the variable is read nevertheless.
    NoDefault,
    Files,
}

/// `-F`.
pub(crate) fn read_named(settings: &mut Settings, value: &[u8], before: Named) -> Outcome<Named> {
    match value {
        b"none" | b"-" if before == Named::Files => Ok(before),
        b"none" | b"-" => Ok(Named::NoDefault),
        _ => read_required(settings, c_text::path(value)).map(|()| Named::Files),
    }
}

/// Reads the file that the command line does not name. As in kcat, its values replace those of `-X`.
pub(crate) fn read_unnamed(settings: &mut Settings, named: Named) -> Outcome {
    let variable = |name| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    match (named, variable("KCAT_CONFIG"), variable("KAFKACAT_CONFIG"), variable("HOME")) {
        (Named::Files, ..) => Ok(()),
        (_, Some(path), ..) => read_required(settings, &path),
        (_, _, Some(path), _) => {
            tell!(1, "KAFKA_CONFIG is deprecated!");
            tell!(1, "Rename KAFKA_CONFIG to KCAT_CONFIG");
            read_required(settings, &path)
        }
        (Named::Nothing, _, _, Some(home)) => read_default(settings, &home),
        _ => Ok(()),
    }
}

fn read_default(settings: &mut Settings, home: &Path) -> Outcome {
    let [current, earlier] = [".config/kcat.conf", ".config/kafkacat.conf"].map(|name| home.join(name));
    let opened = [&current, &earlier].into_iter().find_map(|path| Some((path, File::open(path).ok()?)));
    let Some((path, file)) = opened else { return Ok(()) };
    tell!(3, "Reading configuration from file {}", path.display());
    read(settings, path, file)?;
    if *path == earlier {
        tell!(1, "Configuration filename kafkacat.conf is deprecated!");
        tell!(1, "Rename {} to {}", earlier.display(), current.display());
    }
    Ok(())
}

fn read_required(settings: &mut Settings, path: &Path) -> Outcome {
    let file = File::open(path)
        .map_err(|error| fatal(format!("Failed to open {}: {}", path.display(), of_system(&error))))?;
    tell!(1, "Reading configuration from file {}", path.display());
    read(settings, path, file)
}

fn read(settings: &mut Settings, path: &Path, file: File) -> Outcome {
    let (path, mut bytes) = (path.display(), Vec::new());
    match file.take(SIZE_MAX + 1).read_to_end(&mut bytes) {
        Ok(size) if size as u64 > SIZE_MAX => {
            return Err(fatal(format!("{path} is larger than {SIZE_MAX} bytes")));
        }
        Ok(_) => {}
        Err(error) => return Err(fatal(format!("Failed to read {path}: {}", of_system(&error)))),
    }
    for (line, number) in c_text::text(&bytes).split('\n').zip(1..) {
        take_line(settings, line.trim_ascii())
            .map_err(|reason| fatal(format!("{path}:{number}: {reason}\n")))?;
    }
    Ok(())
}

/// Besides librdkafka's settings, it understands what files of Java's clients have for hosted clusters.
fn take_line(settings: &mut Settings, line: &str) -> Result<(), String> {
    if line.is_empty() || line.starts_with('#') {
        return Ok(());
    }
    let line = line.replace("\\:", ":").replace("\\=", "=");
    let (name, value) =
        line.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or("expected property=value")?;
    match (name, plain_login(value)) {
        ("ssl.endpoint.identification.algorithm", _) => {
            if !value.eq_ignore_ascii_case("https") {
                settings.remark = Some(
                    "ssl.endpoint.identification.algorithm has no effect in a file, as in kcat 1.7.1; -X sets it",
                );
            }
            Ok(())
        }
        ("sasl.jaas.config", Some((user, password))) => {
            settings.set("sasl.username", user)?;
            settings.set("sasl.password", password)
        }
        _ => settings.set(name, value),
    }
}

/// The user and the password in the one form of a login module that kcat knows.
fn plain_login(module: &str) -> Option<(&str, &str)> {
    let rest = module.strip_prefix("org.apache.kafka.common.security.plain.PlainLoginModule")?;
    let rest = rest.trim_start().strip_prefix("required")?;
    let (user, rest) = rest.trim_start().strip_prefix("username=\"")?.split_once('"')?;
    let password = rest.trim_start().strip_prefix("password=\"")?.split('"').next()?;
    (!user.is_empty() && !password.is_empty()).then_some((user, password))
}
