//! Which data directory of a broker gets a replica.

use types::load::DirectoryLoad;

/// The data directories of one broker that can get new replicas.
#[derive(Clone, Debug)]
pub struct Disks<'a>(Vec<Disk<'a>>);

#[derive(Clone, Debug)]
struct Disk<'a> {
    path: &'a str,
    room: u64,
    replicas: usize,
}

impl<'a> Disks<'a> {
    /// Collects the directories that are not cordoned.
    pub fn new(directories: impl IntoIterator<Item = &'a DirectoryLoad>) -> Self {
        let open = directories.into_iter().filter(|directory| !directory.is_cordoned);
        Self(open.map(|it| Disk { path: &it.path, room: it.room(), replicas: it.replicas.len() }).collect())
    }

    /// Whether the broker has more than one directory that gets replicas.
    pub fn has_choice(&self) -> bool {
        self.0.len() > 1
    }

    /// Chooses the directory for a replica of this size, and adds the replica to that directory's usage. The candidates are the directories
    /// whose free space is within 10 % of the largest free space. The candidate with the fewest replicas wins. Returns `None` if no
    /// directory has room.
    pub fn choose(&mut self, bytes: u64) -> Option<&'a str> {
        let most = self.0.iter().map(|disk| disk.room).max()?;
        let roomy = self.0.iter_mut().filter(|disk| disk.room >= bytes.max(most - most / 10));
        let disk = roomy.min_by_key(|disk| disk.replicas)?;
        disk.room -= bytes;
        disk.replicas += 1;
        Some(disk.path)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replicas_go_where_there_is_room_and_small_ones_take_turns() {
        let directory = |path: &str, usable, is_cordoned| DirectoryLoad {
            path: path.to_owned(),
            is_cordoned,
            usable_bytes: Some(usable),
            replicas: Vec::new(),
        };
        let all = [directory("a", 1000, false), directory("b", 500, false), directory("c", 9000, true)];
        let mut disks = Disks::new(&all);
        let chosen = [400, 0, 0, 0, 401].map(|bytes| disks.choose(bytes));
        assert_eq!(chosen, [Some("a"), Some("b"), Some("a"), Some("b"), None]);
    }
}
