//! The ids of an instance, in the file `identity` of its state directory.
//!
//! The process id outlives a restart, so that new producers abort the transactions of the old ones at once. The
//! member ids are new for each run. A run leaves the group for the members of the last one, so that after a
//! crash their tasks do not wait for the session timeout.

use std::io::ErrorKind;
use std::path::Path;

use io::Entropy;

pub(crate) struct Identity {
    pub process_id: String,
    pub member_ids: Vec<String>,
    pub former_member_ids: Vec<String>,
}

impl Identity {
    pub fn new(entropy: &Entropy, workers: usize) -> Self {
        let member_ids = (0..workers).map(|_| entropy.new_id().to_string()).collect();
        Self { process_id: entropy.new_id().to_string(), member_ids, former_member_ids: Vec::new() }
    }

    /// Takes over from the last run. The caller has locked the directory. A lost file only costs time, so it is not synced.
    pub fn continue_in(&mut self, directory: &Path) -> std::io::Result<()> {
        let path = directory.join("identity");
        let saved = match std::fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Vec::new(),
            saved => saved?,
        };
        let saved = String::from_utf8_lossy(&saved);
        let mut ids = saved.lines().take_while(|id| id.parse::<types::Uuid>().is_ok()).map(str::to_owned);
        if let Some(process_id) = ids.next() {
            (self.process_id, self.former_member_ids) = (process_id, ids.collect());
        }
        std::fs::write(path, format!("{}\n{}\n", self.process_id, self.member_ids.join("\n")))
    }
}
