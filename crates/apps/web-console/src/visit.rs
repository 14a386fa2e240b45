//! The input of a page: a cluster, the login for this cluster, and the parameters of the request.

use std::fmt::Display;
use std::sync::Arc;

use client::AutoCreate;
use client::admin::{Admin, TopicDescription};
use terminal::failure::Failure;
use web::site::{Response, Sink};

use crate::Console;
use crate::access::Session;
use crate::cluster::{Cluster, Login};
use crate::command::{Command, CommandResult};
use crate::query::{Query, segment};
use crate::watch::Sample;

/// A request for a page of a cluster by somebody who is logged in there.
#[derive(Clone)]
pub(crate) struct Visit {
    pub(crate) console: Arc<Console>,
    pub(crate) cluster: Arc<Cluster>,
    pub(crate) session: Arc<Session>,
    pub(crate) login: Arc<Login>,
    /// The path below `/clusters/NAME`, as the browser has sent the path.
    pub(crate) path: String,
    /// The variable parts of the path.
    pub(crate) parts: Query,
    pub(crate) query: Query,
}

/// The text and the URL of a link.
#[derive(Clone, Debug)]
pub(crate) struct Link {
    pub(crate) text: String,
    pub(crate) href: String,
}

impl Visit {
    pub(crate) fn admin(&self) -> &Admin {
        &self.login.admin
    }

    /// Runs `work` to its end, and blocks this thread meanwhile.
    pub(crate) fn wait<T>(&self, work: impl Future<Output = T>) -> T {
        connection::block_in(&self.console.runtime, work)
    }

    pub(crate) fn run(&self, command: &Command) -> CommandResult {
        command.run(self.admin(), &self.console, None)
    }

    /// Describes a topic as it is now. The session's client refreshes its metadata, too: the topic may have been changed, or
    /// created again.
    pub(crate) fn describe_anew(&self, topic: &str) -> Result<TopicDescription, Failure> {
        let described = self.wait(self.admin().describe_topics(&[topic.to_owned()]))?.into_values().next();
        let missing = || Failure::not_found("topic", format!("there is no topic {topic}"));
        let described = described.ok_or_else(missing)??;
        self.wait(self.admin().client().refresh(&[topic.into()], AutoCreate::Forbidden))?;
        Ok(described)
    }

    /// The latest sample of the cluster.
    pub(crate) fn sample(&self) -> Result<Arc<Sample>, Failure> {
        self.login.watch.look()
    }

    /// Whether the session is still logged in at this cluster. A session can end while a response is streamed.
    pub(crate) fn is_logged_in(&self) -> bool {
        self.session.login(self.cluster.name()).is_some()
    }

    /// A response that `write` fills while the response is sent.
    pub(crate) fn stream(
        &self,
        content_type: &'static str,
        write: impl FnOnce(&Self, &Sink) -> std::io::Result<()> + Send + 'static,
    ) -> Result<Response, Failure> {
        let busy = || Failure::unparsed("too many searches and exports of this session are running");
        let visit = self.clone();
        let turn = self.session.begin_stream().ok_or_else(busy)?;
        Ok(crate::response::stream(content_type, move |sink| {
            let _turn = turn;
            write(&visit, sink)
        }))
    }

    /// The name of the topic in the path.
    pub(crate) fn topic(&self) -> Result<&str, Failure> {
        let name = self.parts.text("topic");
        // The verbs would read a name with `*` or `?` as a pattern.
        match name.contains(['*', '?']) {
            true => Err(Failure::not_found("topic", format!("there is no topic {name}"))),
            false => Ok(name),
        }
    }

    /// The URL for a path below this cluster.
    pub(crate) fn href(&self, path: impl Display) -> String {
        format!("{}{path}", cluster_href(&self.console, &self.cluster))
    }

    pub(crate) fn link(&self, text: impl Into<String>, path: impl Display) -> Link {
        Link { text: text.into(), href: self.href(path) }
    }

    /// The URL of this page with other parameters.
    pub(crate) fn here(&self, query: &Query) -> String {
        self.href(format!("{}{query}", self.path))
    }

    /// The link to the form of a change, filled in with `given`; `None` if nothing may be changed.
    pub(crate) fn change(&self, text: &str, name: &str, given: &Query) -> Option<Link> {
        (!self.console.is_read_only).then(|| self.link(text, format!("/change/{name}{given}")))
    }
}

/// The URL of a cluster's first page.
pub(crate) fn cluster_href(console: &Console, cluster: &Cluster) -> String {
    format!("{}/clusters/{}", console.address.base(), segment(cluster.name()))
}

pub(crate) fn topic_path(topic: &str) -> String {
    format!("/topics/{}", segment(topic))
}

/// The path of a group's page. The name is a parameter, because a name may be any text: browsers and proxies would change `..`
/// and `/` in a path.
pub(crate) fn group_path(group: &str) -> String {
    format!("/group{}", Query::of("name", group))
}
