//! The archive for people who want to run Milena without building or installing it: everything is in one folder.
//!
//! | path | content |
//! |---|---|
//! | `LICENSE` | Milena's licence; those of the libraries are in `share/doc/milena/licenses*.txt` |
//! | `milena` | the static program |
//! | `milena.service`, `server.properties` | the unit for systemd, and its settings |
//! | `milena-connect`, `milena-connect.service`, `worker.properties` | the worker of Connect, its unit and its settings |
//! | `milena-amqp.service`, `amqp.properties` | the unit and the settings of the AMQP server |
//! | `share/` | man pages, completions and documents, in the layout of `/usr/local/share` |

use super::Release;
use super::archive::gzip;
use super::tar;

/// The name of the folder, and of the archive without its extension.
pub fn name(release: &Release) -> String {
    format!("milena-{}-linux-{}", release.version, release.architecture.machine())
}

/// The archive, compressed.
///
/// # Errors
/// When a file of `packaging/` cannot be read.
pub fn archive(release: &Release) -> anyhow::Result<Vec<u8>> {
    let (licence, unit) = (release.packaging("../LICENSE")?, release.packaging("milena.service")?);
    let settings = release.packaging("server.properties")?;
    let own: [(&str, u32, &[u8]); 4] = [
        ("LICENSE", 0o644, &licence),
        ("milena", 0o755, &release.binary),
        ("milena.service", 0o644, &unit),
        ("server.properties", 0o644, &settings),
    ];
    let of_worker = release.worker.iter().flat_map(|worker| {
        [
            ("milena-connect", 0o755, worker.program.as_slice()),
            ("amqp.properties", 0o644, &worker.amqp_settings),
            ("milena-amqp.service", 0o644, &worker.amqp_unit),
            ("milena-connect.service", 0o644, &worker.unit),
            ("worker.properties", 0o644, &worker.settings),
        ]
    });
    let shared = release.share.iter().map(|(path, content)| {
        (path.strip_prefix("./usr/").expect("all of them are in /usr/share"), 0o644, content.as_slice())
    });
    let folder = name(release);
    let files: Vec<(String, u32, &[u8])> = own
        .into_iter()
        .chain(of_worker)
        .chain(shared)
        .map(|(path, mode, content)| (format!("{folder}/{path}"), mode, content))
        .collect();
    Ok(gzip(&tar::tree(&files, release.epoch)))
}

#[cfg(test)]
mod tests {
    use std::io::Write;
    use std::process::{Command, Stdio};

    use super::*;
    use crate::dist::architecture::Architecture;

    #[test]
    fn everything_is_in_one_folder_and_the_program_can_run() {
        let share = ["doc/milena/licenses.txt", "man/man1/milena.1"];
        let share = share.map(|path| (format!("./usr/share/{path}"), b"page".to_vec())).into();
        let (version, binary) = ("1.2.3".to_owned(), b"program".to_vec());
        let release = Release {
            version,
            architecture: Architecture::Arm64,
            binary,
            worker: None,
            share,
            kafka_commands: Vec::new(),
            epoch: 1,
        };
        let made = archive(&release).expect("made");
        assert_eq!(made, archive(&release).expect("made again"));
        let mut tar = Command::new("tar")
            .args(["--list", "--gzip", "--verbose"])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("there is a tar");
        tar.stdin.take().expect("piped").write_all(&made).expect("taken");
        let listed = tar.wait_with_output().expect("it ends");
        let listed = String::from_utf8(listed.stdout).expect("text");
        let listed: Vec<(&str, &str)> = listed
            .lines()
            .filter_map(|line| {
                Some((line.split_once(' ')?.0, line.rsplit_once("milena-1.2.3-linux-aarch64/")?.1))
            })
            .collect();
        let expected = [
            ("drwxr-xr-x", ""),
            ("-rw-r--r--", "LICENSE"),
            ("-rwxr-xr-x", "milena"),
            ("-rw-r--r--", "milena.service"),
            ("-rw-r--r--", "server.properties"),
            ("drwxr-xr-x", "share/"),
            ("drwxr-xr-x", "share/doc/"),
            ("drwxr-xr-x", "share/doc/milena/"),
            ("-rw-r--r--", "share/doc/milena/licenses.txt"),
            ("drwxr-xr-x", "share/man/"),
            ("drwxr-xr-x", "share/man/man1/"),
            ("-rw-r--r--", "share/man/man1/milena.1"),
        ];
        assert_eq!(listed, expected);
    }
}
