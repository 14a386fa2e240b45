//! The HTTP services of `milena start --control`. They keep their sockets while a reset restarts them.

use std::net::TcpListener;

use terminal::failure::Failure;

use super::file::ServiceFile;
use super::kind::Kind;
use super::service::{Prepared, Running, Surroundings};
use super::{registry, rest, sockets};
use crate::start_arguments::StartArguments;

pub(crate) struct RestartableServices {
    servers: String,
    wanted: Vec<(&'static Kind, Vec<TcpListener>)>,
    running: Vec<Running>,
}

impl RestartableServices {
    /// Starts the services that the command line asks for, on free ports.
    pub(crate) fn start(arguments: &StartArguments, servers: &str) -> Result<Self, Failure> {
        let mut services = Self { servers: servers.to_owned(), wanted: Vec::new(), running: Vec::new() };
        for (kind, is_wanted) in [(&registry::KIND, arguments.registry), (&rest::KIND, arguments.rest)] {
            if is_wanted {
                services.wanted.push((kind, sockets::bind(&sockets::loopback(0), kind.name, kind.title)?));
            }
        }
        services.run().map(|()| services)
    }

    /// The name and the URL of each.
    pub(crate) fn urls(&self) -> Vec<(&'static str, String)> {
        self.running.iter().map(|running| (running.kind.name, running.local_url.clone())).collect()
    }

    fn run(&mut self) -> Result<(), Failure> {
        for (kind, sockets) in &self.wanted {
            let file = ServiceFile::read(kind, None, &[]).map_err(|it| kind.refusal(it))?;
            let sockets = sockets
                .iter()
                .map(TcpListener::try_clone)
                .collect::<Result<_, _>>()
                .map_err(connection::no_threads)?;
            let service = Prepared::new(kind, file, Some(&sockets::loopback(0)))?.with_sockets(sockets);
            let registry = self.running.iter().find(|running| running.kind.name == registry::KIND.name);
            let around = Surroundings {
                servers: self.servers.clone(),
                host: "127.0.0.1".to_owned(),
                host_names: Vec::new(),
                registry_url: registry.map(|running| running.local_url.clone()),
                trail: Default::default(),
                is_listed_by_node: false,
            };
            self.running.push(service.start(around).map_err(connection::no_threads)?);
        }
        Ok(())
    }
}

impl control_api::Services for RestartableServices {
    fn stop(&mut self) {
        self.running.drain(..).for_each(Running::abort);
    }

    fn start(&mut self) -> Result<(), String> {
        self.run().map_err(|failure| failure.to_string())
    }
}
