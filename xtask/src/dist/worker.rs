//! The worker of Connect, and the files that are packaged with it.

use std::path::{Path, PathBuf};

use super::{Options, build, read};
use crate::command::root;
use crate::program::Program;

/// The contents of the files.
pub struct Worker {
    pub program: Vec<u8>,
    /// The unit for systemd.
    pub unit: Vec<u8>,
    /// The environment of the unit.
    pub variables: Vec<u8>,
    pub settings: Vec<u8>,
    /// The unit and the settings with which the same program is the AMQP server.
    pub amqp_unit: Vec<u8>,
    pub amqp_settings: Vec<u8>,
    /// The licences of its libraries.
    pub licences: Vec<u8>,
}

impl Worker {
    /// Reads the program at `path`, and the other files from `packaging/`.
    ///
    /// # Errors
    /// When a file cannot be read.
    pub fn read(path: &Path) -> anyhow::Result<Self> {
        let packaging = |name| read(&root().join("packaging").join(name));
        Ok(Self {
            program: read(path)?,
            unit: packaging("connect/milena-connect.service")?,
            variables: packaging("connect/default")?,
            settings: packaging("connect/worker.properties")?,
            amqp_unit: packaging("connect/milena-amqp.service")?,
            amqp_settings: packaging("connect/amqp.properties")?,
            licences: packaging(Program::Worker.licences())?,
        })
    }
}

/// The program to package. `--binary` builds nothing: it takes the worker that `milena connect` finds beside that file, or none.
///
/// # Errors
/// When the build fails.
pub fn program(options: &Options) -> anyhow::Result<Option<PathBuf>> {
    Ok(match (&options.connect_binary, &options.binary) {
        (Some(given), _) => Some(given.clone()),
        (None, Some(milena)) => Some(milena.with_file_name(Program::Worker.name())).filter(|it| it.is_file()),
        (None, None) => Some(build::binary(Program::Worker, options.architecture, &options.profile)?),
    })
}

#[test]
fn a_given_program_needs_no_worker_and_no_build() {
    let mut options = Options { binary: Some(root().join("packaging/milena")), ..Options::default() };
    assert_eq!(program(&options).expect("nothing is built"), None);
    options.connect_binary = Some("worker".into());
    assert_eq!(program(&options).expect("nothing is built"), options.connect_binary);
}
