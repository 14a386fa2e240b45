//! What a page is given: a cluster, the login for it, and the parameters of the request.

use std::fmt::Display;
use std::sync::Arc;

use client::admin::Admin;
use terminal::failure::Failure;

use crate::Console;
use crate::access::Session;
use crate::cluster::{Cluster, Login};
use crate::command::{Command, Ran};
use crate::query::{Query, segment};
use crate::watch::Sample;

/// A request for a page of a cluster by somebody who is logged in there.
#[derive(Clone)]
pub(crate) struct Visit {
    pub(crate) console: Arc<Console>,
    pub(crate) cluster: Arc<Cluster>,
    pub(crate) session: Arc<Session>,
    pub(crate) login: Arc<Login>,
    /// The path below that of the cluster, as it was sent.
    pub(crate) path: String,
    /// The variable parts of the path.
    pub(crate) parts: Query,
    pub(crate) query: Query,
}

/// A text that leads somewhere.
#[derive(Clone, Debug)]
pub(crate) struct Link {
    pub(crate) text: String,
    pub(crate) href: String,
}

impl Visit {
    pub(crate) fn admin(&self) -> &Admin {
        &self.login.admin
    }

    /// Waits on this thread.
    pub(crate) fn wait<T>(&self, work: impl Future<Output = T>) -> T {
        commands::connect::block_in(&self.console.runtime, work)
    }

    pub(crate) fn run(&self, command: &Command) -> Ran {
        command.run(self.admin(), &self.console.runtime, None)
    }

    /// The latest sample of the cluster.
    pub(crate) fn sample(&self) -> Result<Arc<Sample>, Failure> {
        self.login.watch.look()
    }

    /// Whether the session has not ended since the request.
    pub(crate) fn is_logged_in(&self) -> bool {
        self.session.login(self.cluster.name()).is_some()
    }

    /// The topic in the path.
    pub(crate) fn topic(&self) -> Result<&str, Failure> {
        let name = self.parts.text("topic");
        // For the verbs, these would be a pattern.
        match name.contains(['*', '?']) {
            true => Err(Failure::not_found("topic", format!("there is no topic {name}"))),
            false => Ok(name),
        }
    }

    /// The address of a path of this cluster.
    pub(crate) fn href(&self, path: impl Display) -> String {
        format!("{}{path}", cluster_href(&self.console, &self.cluster))
    }

    pub(crate) fn link(&self, text: impl Into<String>, path: impl Display) -> Link {
        Link { text: text.into(), href: self.href(path) }
    }

    /// The address of this page with other parameters.
    pub(crate) fn here(&self, query: &Query) -> String {
        self.href(format!("{}{query}", self.path))
    }

    /// The link to the form of a change, filled in with `given`; `None` if nothing may be changed.
    pub(crate) fn change(&self, text: &str, name: &str, given: &Query) -> Option<Link> {
        (!self.console.is_read_only).then(|| self.link(text, format!("/change/{name}{given}")))
    }
}

/// The address of a cluster's first page.
pub(crate) fn cluster_href(console: &Console, cluster: &Cluster) -> String {
    format!("{}/clusters/{}", console.door.base(), segment(cluster.name()))
}

pub(crate) fn topic_path(topic: &str) -> String {
    format!("/topics/{}", segment(topic))
}

/// The name is a parameter, because it may be any text: browsers and proxies would change `..` and `/` in a path.
pub(crate) fn group_path(group: &str) -> String {
    format!("/group{}", Query::of("name", group))
}
