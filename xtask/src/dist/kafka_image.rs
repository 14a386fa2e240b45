//! What the image `milena:VERSION-shell` contains in addition: a shell, and the commands of Kafka's images that compose files and
//! Testcontainers call. The commands are scripts in `packaging/container`.
//!
//! | path | called by |
//! |---|---|
//! | `/etc/kafka/docker/run` | Testcontainers for Java; compose files for `apache/kafka` |
//! | `/etc/confluent/docker/` | Testcontainers for Go, Python and Node.js, which change its files before they call them |
//! | `/opt/kafka/kafka_connect_run.sh` | the pods of Strimzi's `KafkaConnect`, whose `plugin.path` is `/opt/kafka/plugins` |

use super::Release;
use super::busybox::Busybox;
use super::tar::Entry;

/// Where commands are found.
pub const PATH: &str = "PATH=/usr/sbin:/usr/bin:/sbin:/bin:/opt/kafka/bin";

/// The commands of BusyBox that scripts in compose files use. More of them: `busybox COMMAND`.
const APPLETS: [&str; 30] = [
    "awk", "cat", "chmod", "cp", "cut", "date", "echo", "env", "false", "grep", "head", "hostname", "id",
    "kill", "ls", "mkdir", "mv", "nc", "ps", "rm", "sed", "seq", "sh", "sleep", "sort", "tail", "tee",
    "timeout", "tr", "true",
];

/// A script by its paths in the image.
struct Script {
    source: &'static str,
    paths: &'static [&'static str],
}

const SCRIPTS: [Script; 4] = [
    Script { source: "bash", paths: &["bin/bash"] },
    Script { source: "kafka_connect_run.sh", paths: &["opt/kafka/kafka_connect_run.sh"] },
    Script {
        source: "run",
        paths: &["etc/kafka/docker/run", "etc/confluent/docker/run", "etc/confluent/docker/launch"],
    },
    Script {
        source: "configure",
        paths: &[
            "etc/confluent/docker/bash-config",
            "etc/confluent/docker/configure",
            "etc/confluent/docker/ensure",
        ],
    },
];

/// Files by path, with their modes.
pub struct KafkaImage {
    files: Vec<(String, u32, Vec<u8>)>,
    links: Vec<String>,
}

impl KafkaImage {
    /// Reads the scripts.
    ///
    /// # Errors
    /// If a file of `packaging/container` cannot be read.
    pub fn new(release: &Release, busybox: &Busybox) -> anyhow::Result<Self> {
        let mut files = vec![
            ("bin/busybox".to_owned(), 0o755, busybox.program.clone()),
            ("usr/share/doc/busybox/GPL-2".to_owned(), 0o644, busybox.licence.clone()),
            (
                "usr/share/doc/busybox/copyright".to_owned(),
                0o644,
                release.packaging("container/busybox-copyright")?,
            ),
        ];
        for script in SCRIPTS {
            let content = release.packaging(&format!("container/{}", script.source))?;
            files.extend(script.paths.iter().map(|path| ((*path).to_owned(), 0o755, content.clone())));
        }
        Ok(Self { files, links: APPLETS.iter().map(|applet| format!("bin/{applet}")).collect() })
    }

    /// The entries of the image's layer. `user` runs the node: the scripts of Testcontainers replace files as this user.
    pub fn entries(&self, user: u32) -> impl Iterator<Item = Entry<'_>> {
        const DIRECTORIES: [&str; 6] = [
            "bin/",
            "etc/confluent/",
            "etc/kafka/",
            "etc/kafka/docker/",
            "opt/kafka/plugins/",
            "usr/share/doc/busybox/",
        ];
        let directories = DIRECTORIES.map(Entry::directory).into_iter();
        // Testcontainers for Go copies its script to /usr/sbin.
        let changed = Entry { owner: user, ..Entry::directory("etc/confluent/docker/") };
        let files = self.files.iter().map(move |(path, mode, content)| {
            let owner = if path.starts_with("etc/confluent/") { user } else { 0 };
            Entry { owner, ..Entry::file(path, *mode, content) }
        });
        let links = self.links.iter().map(|path| Entry::link(path, "/bin/busybox"));
        directories
            .chain([Entry::directory("usr/sbin/"), changed])
            .chain(files)
            .chain(links)
            .chain([Entry::link("usr/bin/env", "/bin/busybox")])
    }
}
