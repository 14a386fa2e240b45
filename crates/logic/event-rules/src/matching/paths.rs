//! The paths that patterns name, as a tree. A name with dots is the same as nested names, in patterns and in events.

use foldhash::fast::FixedState;
use hashbrown::HashMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct PathId(pub usize);

pub(super) const ROOT: PathId = PathId(0);

#[derive(Debug)]
pub(super) struct Paths(Vec<Node>);

#[derive(Debug, Default)]
struct Node {
    children: HashMap<Box<str>, PathId, FixedState>,
    /// Whether a pattern tests the values here.
    is_tested: bool,
}

impl Default for Paths {
    fn default() -> Self {
        Self(vec![Node::default()])
    }
}

impl Paths {
    pub fn add(&mut self, path: &str) -> PathId {
        let id = path.split('.').fold(ROOT, |parent, name| {
            let new = PathId(self.0.len());
            let id = *self.0[parent.0].children.entry(name.into()).or_insert(new);
            self.0.extend((id == new).then(Node::default));
            id
        });
        self.0[id.0].is_tested = true;
        id
    }

    /// The path of a member of an event, if a pattern names it or something in it.
    #[inline]
    pub fn child(&self, parent: PathId, name: &str) -> Option<PathId> {
        let child = |parent: PathId, name: &str| self.0[parent.0].children.get(name).copied();
        let has_dots = || name.bytes().any(|byte| byte == b'.');
        child(parent, name).or_else(|| has_dots().then(|| name.split('.').try_fold(parent, child))?)
    }

    pub fn is_tested(&self, path: PathId) -> bool {
        self.0[path.0].is_tested
    }

    pub fn count(&self) -> usize {
        self.0.len()
    }
}
