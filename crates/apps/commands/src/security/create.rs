//! `milena security create`.

use std::fmt::Display;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use clap::{Args, ValueHint};
use config::Properties;
use io::Clock;
use operations::arguments::OutputArguments;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};
use terminal::properties_file;

use super::authority::{Authority, Identity};
use super::cluster::Cluster;
use super::services;
use super::settings::{self, Passwords};

pub(super) const AUTHORITY_KEY: &str = "authority.key";
pub(super) const AUTHORITY_CERTIFICATE: &str = "authority.pem";
pub(super) const PASSWORDS: &str = "passwords.properties";
pub(super) const ADMINISTRATOR: &str = "admin.properties";
/// It exists while a rotation is not finished.
pub(super) const ROTATION: &str = "rotation.conf";
/// It has nothing but the password, so that Prometheus can read it.
const METRICS_PASSWORD: &str = "metrics.password";
/// Not `.properties`, because a node may have this name.
const CLUSTER: &str = "cluster.conf";
/// By these names, programs on the machine of a node reach it, too.
const OF_EVERY_NODE: [&str; 3] = ["localhost", "127.0.0.1", "::1"];

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The nodes, by the names or addresses at which clients and other nodes reach them.
    ///
    /// A node with several names has them separated by commas; clients get the first one.
    #[arg(required = true, value_name = "HOST")]
    pub hosts: Vec<String>,

    /// The directory for the files. If it has a certificate authority, that CA signs the new certificates.
    #[arg(short, long, value_name = "DIR", default_value = "security", value_hint = ValueHint::DirPath)]
    pub directory: PathBuf,

    /// Create a cluster whose first 3, 5 or 7 nodes are controllers, and the others brokers only.
    ///
    /// The file of each node is then complete: `milena start --config FILE`. Nodes that are added to the directory later are brokers of
    /// the same cluster. Without this option, the other nodes join the first one: `milena start --config FILE
    /// --join HOST:9092`.
    #[arg(long, value_name = "NUMBER", value_parser = controllers)]
    pub controllers: Option<usize>,

    /// How long the certificates of the nodes are valid.
    #[arg(long, value_name = "NUMBER", default_value_t = 1825, value_parser = clap::value_parser!(u32).range(1..=3650))]
    pub days: u32,

    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

/// The number of controllers of a new cluster.
fn controllers(text: &str) -> Result<usize, String> {
    match text.parse() {
        Ok(number @ (3 | 5 | 7)) => Ok(number),
        Ok(2 | 4 | 6) => {
            Err("an even number tolerates no more failures than the odd number below it".to_owned())
        }
        _ => Err("expected 3, 5 or 7".to_owned()),
    }
}

pub(crate) fn create(arguments: &CreateArguments) -> Result<(), Failure> {
    let directory = &arguments.directory;
    if directory.join(ROTATION).exists() {
        return Err(failed(directory, &"a rotation is not finished: run milena security rotate again first"));
    }
    let now_ms = Clock::System.now_ms();
    let hosts = arguments.hosts.iter().map(|host| names(host)).collect::<Result<Vec<_>, _>>()?;
    for (at, names) in hosts.iter().enumerate() {
        if hosts[..at].iter().any(|other| other[0] == names[0]) {
            return Err(Failure::usage("security", format!("{} is named twice", names[0])));
        }
    }
    let file = |names: &[String]| directory.join(format!("{}.properties", names[0]));
    // Nothing is written if one of them cannot be.
    if let Some(taken) = hosts.iter().map(|names| file(names)).find(|path| path.exists()) {
        return Err(failed(&taken, &"it exists; milena security rotate certificates renews its certificate"));
    }
    let cluster = cluster(arguments, &hosts)?;
    std::fs::create_dir_all(directory).map_err(|error| failed(directory, &error))?;
    let mut written = Vec::new();
    // Before the key: with it, the directory is complete.
    if let Some(cluster) = &cluster {
        let path = directory.join(CLUSTER);
        let is_new = !path.exists();
        let text = properties_file::text("The nodes of this cluster, for further ones.", &cluster.file());
        properties_file::replace(&path, &text).map_err(|error| failed(&path, &error))?;
        written.extend(is_new.then(|| (path, "ids of the nodes, for further ones".to_owned())));
    }
    let (authority, certificate, passwords) = match known(directory)? {
        Some(known) => known,
        None => begin(directory, now_ms, &mut written)?,
    };
    let of_services = service_passwords(directory, &mut written)?;
    let of_metrics = metrics_password(directory, &mut written)?;
    for names in &hosts {
        let path = file(names);
        let all = names.iter().cloned().chain(OF_EVERY_NODE.map(str::to_owned));
        let mut all: Vec<String> = all.collect();
        let mut seen = std::collections::BTreeSet::new();
        all.retain(|name| seen.insert(name.clone()));
        let identity = || {
            let identity =
                authority.node(&all, now_ms, arguments.days).map_err(|error| failed(&path, &error))?;
            Ok::<_, Failure>(Identity {
                certificate: format!("{}{certificate}", identity.certificate),
                ..identity
            })
        };
        let beside = path.with_extension("services");
        write_services(&beside, services::files(&names[0], &identity()?, &certificate, &of_services))?;
        let mut properties = settings::of_node(&names[0], &identity()?, &certificate, &passwords);
        properties.set("milena.http.password", &of_metrics);
        let mut content = "settings of this node".to_owned();
        if let Some(cluster) = &cluster {
            properties.overlay(cluster.settings_of(&names[0]));
            content = cluster.describe(&names[0]);
        }
        let comment = format!("Settings of the node {}, with its private key and passwords.", names[0]);
        write(&path, &properties_file::text(&comment, &properties))?;
        written.extend([
            (path, content),
            (beside, "settings of its services, for milena start --all".to_owned()),
        ]);
    }
    let item = |(path, content): &(PathBuf, String)| {
        Value::object([("name", path.display().to_string().into()), ("content", content.clone().into())])
    };
    Report::many(written.iter().map(item).collect(), View::Sentences("{name}: {content}"))
        .print(&arguments.output.output)
}

/// The names of a node, which are also in the name of its file.
fn names(host: &str) -> Result<Vec<String>, Failure> {
    let names: Vec<String> = host.split(',').map(|name| name.trim().to_ascii_lowercase()).collect();
    let is_valid = |name: &String| {
        let is_known = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:".contains(&byte);
        // The directory has other files of these names.
        let is_taken = [PASSWORDS, ADMINISTRATOR].contains(&format!("{name}.properties").as_str());
        !name.is_empty() && name.bytes().all(is_known) && !name.starts_with('.') && !is_taken
    };
    let is_address = |name: &String| name.parse::<std::net::IpAddr>().is_ok();
    match names.iter().find(|name| !is_valid(name) || name.contains(':') && !is_address(name)) {
        None => Ok(names),
        Some(name) => {
            let message = format!("{name:?} cannot be the name or the address of a node (without a port)");
            Err(Failure::usage("security", message))
        }
    }
}

/// The cluster of the directory, with these hosts: a new one with `--controllers`. `None` if its nodes join each other.
fn cluster(arguments: &CreateArguments, hosts: &[Vec<String>]) -> Result<Option<Cluster>, Failure> {
    let directory = &arguments.directory;
    let path = directory.join(CLUSTER);
    let known = read(&path)?
        .map(|file| Cluster::from_file(&file).ok_or_else(|| failed(&path, &"it is damaged")))
        .transpose()?;
    let names: Vec<String> = hosts.iter().map(|names| names[0].clone()).collect();
    let cluster = match arguments.controllers {
        None => known,
        Some(_) if directory.join(AUTHORITY_KEY).exists() => {
            let message =
                "it has a cluster already: leave out --controllers to add nodes, or name another --directory";
            return Err(failed(directory, &message));
        }
        Some(number) if number > names.len() => {
            let message = format!("{number} controllers need {number} nodes, and there are {}", names.len());
            return Err(Failure::usage("security", message));
        }
        Some(number) => Some(Cluster::new(connection::entropy()?.new_id().to_string(), &names[..number])),
    };
    let Some(mut cluster) = cluster else { return Ok(None) };
    names.iter().for_each(|name| cluster.add(name));
    match cluster.unreachable() {
        None => Ok(Some(cluster)),
        Some(name) => {
            let message = format!(
                "{name} cannot be reached from other machines: use the name that they have for this node"
            );
            Err(Failure::usage("security", message))
        }
    }
}

/// The authority that an earlier call has made.
pub(super) fn known(directory: &Path) -> Result<Option<(Authority, String, Passwords)>, Failure> {
    let key = directory.join(AUTHORITY_KEY);
    let key_text = match std::fs::read_to_string(&key) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        text => text.map_err(|error| failed(&key, &error))?,
    };
    let authority = Authority::from_key(&key_text).map_err(|error| failed(&key, &error))?;
    let path = directory.join(AUTHORITY_CERTIFICATE);
    let certificate = std::fs::read_to_string(&path).map_err(|error| failed(&path, &error))?;
    let path = directory.join(PASSWORDS);
    let text = std::fs::read(&path).map_err(|error| failed(&path, &error))?;
    let properties = Properties::parse(&text).map_err(|error| failed(&path, &error))?;
    let passwords = Passwords::from_file(&properties).ok_or_else(|| failed(&path, &"a user is missing"))?;
    Ok(Some((authority, certificate, passwords)))
}

/// Makes an authority, the first passwords and the file of the administrator.
fn begin(
    directory: &Path,
    now_ms: i64,
    written: &mut Vec<(PathBuf, String)>,
) -> Result<(Authority, String, Passwords), Failure> {
    let (authority, identity) = Authority::new(now_ms).map_err(|error| failed(directory, &error))?;
    let passwords = Passwords::new()?;
    let administrator = settings::of_administrator(&identity.certificate, &passwords);
    let client = "Settings of an administrator's commands: --command-config.";
    // The key comes last: with it, the others are complete.
    for (name, text, content) in [
        (AUTHORITY_CERTIFICATE, identity.certificate.clone(), "certificate that clients trust"),
        (PASSWORDS, passwords.text(), "passwords for further nodes"),
        (ADMINISTRATOR, properties_file::text(client, &administrator), "settings of an administrator"),
        (AUTHORITY_KEY, identity.key, "key that signs certificates; no node needs it"),
    ] {
        let path = directory.join(name);
        write(&path, &text)?;
        written.push((path, content.to_owned()));
    }
    Ok((authority, identity.certificate, passwords))
}

/// The passwords of an earlier call, or new ones.
fn service_passwords(directory: &Path, written: &mut Vec<(PathBuf, String)>) -> Result<Properties, Failure> {
    let path = directory.join(services::PASSWORDS);
    let mut passwords = read(&path)?.unwrap_or_default();
    if !services::complete(&mut passwords)? {
        return Ok(passwords);
    }
    write(
        &path,
        &properties_file::text("Passwords of the users that milena security grant creates.", &passwords),
    )?;
    written.push((path, "passwords of the services, for milena security grant".to_owned()));
    Ok(passwords)
}

/// The password of an earlier call, or a new one.
fn metrics_password(directory: &Path, written: &mut Vec<(PathBuf, String)>) -> Result<String, Failure> {
    let path = directory.join(METRICS_PASSWORD);
    match std::fs::read_to_string(&path) {
        Ok(text) if text.trim().is_empty() => Err(failed(&path, &"it is empty")),
        Ok(text) => Ok(text.trim().to_owned()),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let password = connection::secret()?;
            write(&path, &format!("{password}\n"))?;
            written.push((path, "password with which Prometheus reads the metrics".to_owned()));
            Ok(password)
        }
        Err(error) => Err(failed(&path, &error)),
    }
}

/// A file that exists gets the new certificate, and keeps the settings that somebody has added.
fn write_services(directory: &Path, files: [(&str, Properties); 5]) -> Result<(), Failure> {
    std::fs::create_dir_all(directory).map_err(|error| failed(directory, &error))?;
    for (name, mut properties) in files {
        let path = directory.join(format!("{name}.properties"));
        for (key, value) in
            read(&path)?.unwrap_or_default().iter().filter(|(key, _)| !key.contains("ssl.keystore."))
        {
            properties.set(key, value);
        }
        let text = properties_file::text(
            &format!("Settings of the service {name}, with its private key."),
            &properties,
        );
        properties_file::replace(&path, &text).map_err(|error| failed(&path, &error))?;
    }
    Ok(())
}

/// `None` if there is no such file.
pub(super) fn read(path: &Path) -> Result<Option<Properties>, Failure> {
    match std::fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        text => Properties::parse(&text.map_err(|error| failed(path, &error))?)
            .map(Some)
            .map_err(|error| failed(path, &error)),
    }
}

fn write(path: &Path, text: &str) -> Result<(), Failure> {
    properties_file::create(path, text).map_err(|error| failed(path, &error))
}

pub(super) fn failed(path: &Path, error: &dyn Display) -> Failure {
    Failure::usage("security", format!("{}: {error}", path.display()))
}
