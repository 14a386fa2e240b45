//! The start and the end of a server.

use std::convert::Infallible;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use client::NetworkClient;
use client::admin::Admin;
use connection::services::{self, Announcer, ListedService};
use connector::Fault;
use io::{BoxFuture, TaskSet};
use terminal::failure::Failure;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};
use types::Backoff;

use crate::api::{Api, Phase};
use crate::election::{Election, Role};
use crate::settings::{Settings, Sockets};
use crate::term::{Arrivals, Term};

/// Longer than a heartbeat, so that a fenced server learns that it is no longer active before it fences its successor.
const RETRY_TIME: Duration = Duration::from_secs(2);
const BACKOFF: Backoff = Backoff { first: Duration::from_millis(20), max: RETRY_TIME };

/// Runs a server until `stop` is ready. It waits for brokers without end.
///
/// # Errors
/// A listener cannot be opened, the cluster refuses the server, its state cannot be read, or a task has panicked.
#[io::boxed]
pub async fn run(settings: Settings, stop: BoxFuture<'static, ()>) -> Result<(), Failure> {
    let (Sockets { amqp: (sockets, url), api: (api_sockets, api_url) }, settings) =
        (settings.bind()?, Arc::new(settings));
    let (phase, stopping) =
        (watch::Sender::new(Phase::Starting("it joins its group".to_owned())), watch::Sender::new(false));
    let stopped = || -> BoxFuture<'static, ()> {
        let mut stopping = stopping.subscribe();
        Box::pin(async move { _ = stopping.changed().await })
    };
    let (mut tasks, mut acceptors, (arrived, mut arrivals)) =
        (TaskSet::new(), TaskSet::new(), mpsc::channel(1));
    for socket in sockets {
        let socket = socket.set_nonblocking(true).and_then(|()| TcpListener::from_std(socket));
        acceptors.spawn(accept(socket.map_err(connection::no_threads)?, arrived.clone()));
    }
    let announced = services::announcement(
        services::AMQP,
        &settings.member.group_id,
        &api_url,
        settings.logins.is_some(),
    )?;
    let http = web_api::Settings { instance: Some(announced.instance.clone()), ..settings.http.clone() };
    let api = Api::new(settings.clone(), url.clone(), phase.subscribe());
    let serving = web_api::serve(api_sockets, http, Arc::new(api), stopped());
    tasks.spawn(async { drop(serving.await) });
    let announcer = Announcer {
        admin: Admin::new(NetworkClient::new(settings.client.clone())),
        service: ListedService { topic: settings.state_topic(), ..announced },
        tls: settings.http.tls.clone(),
    };
    let (leaves, told) = (stopped(), watch::Sender::new(false));
    let (mut is_told, mut phases) = (told.subscribe(), phase.subscribe());
    tasks.spawn(async move { announcer.run(leaves, &|| _ = told.send_replace(true)).await });
    tracing::info!(url, api = api_url, "the AMQP server listens");
    (settings.on_progress)(&url);
    let signals = async {
        let ready = async {
            _ = phases.wait_for(|it| !matches!(it, Phase::Starting(_))).await;
            // The brokers may refuse its login until somebody has created its user.
            _ = timeout(RETRY_TIME / 4, is_told.wait_for(|it| *it)).await;
            (settings.on_progress)(&url);
            std::future::pending().await
        };
        tokio::select! {
            biased;
            () = stop => {}
            () = ready => {}
        }
        stopping.send_replace(true);
        std::future::pending().await
    };
    let panic = async {
        while tasks.join_next().await.transpose()?.is_some() {}
        Ok::<_, tokio::task::JoinError>(())
    };
    let ended = tokio::select! {
        biased;
        ended = take_turns(&settings, &url, &phase, &mut arrivals, stopped()) => ended,
        Err(panic) = panic => Err(Fault::panicked(panic)),
        ended = signals => ended,
    };
    // A server that has failed must not tell the cluster that it ends on purpose.
    while ended.is_ok() && tasks.join_next().await.is_some() {}
    let help = "with the files of milena security create, milena security grant creates the server's user and its permissions";
    let is_secured = settings.logins.is_some();
    ended
        .map_err(|fault| Failure::runtime("amqp-failed", fault))
        .map_err(|it| if is_secured { it.with(help) } else { it })
}

/// Clients wait in the socket's queue while nobody takes them.
async fn accept(socket: TcpListener, arrived: mpsc::Sender<(TcpStream, SocketAddr)>) {
    loop {
        match socket.accept().await {
            Ok(client) => drop(arrived.send(client).await),
            Err(error) => {
                tracing::warn!(%error, "a client cannot be accepted");
                sleep(Duration::from_secs(1)).await;
            }
        }
    }
}

/// Is the active server or a standby, as the group says.
async fn take_turns(
    settings: &Arc<Settings>,
    url: &str,
    phase: &watch::Sender<Phase>,
    arrivals: &mut Arrivals,
    mut stop: BoxFuture<'static, ()>,
) -> Result<(), Fault> {
    let joining = async {
        if settings.is_lazy {
            await_use(settings, phase, arrivals).await;
        }
        Election::join(settings, url).await
    };
    let mut election = tokio::select! {
        biased;
        () = &mut stop => return Ok(()),
        election = joining => election,
    };
    let mut term = None;
    let ended = tokio::select! {
        biased;
        () = &mut stop => Ok(()),
        Err(fault) = follow(settings, &mut election, &mut term, phase, arrivals) => Err(fault),
    };
    if let Some(term) = term.filter(|_| ended.is_ok()) {
        tracing::info!("the AMQP server stops");
        term.stop().await;
    }
    election.leave().await;
    ended
}

/// Returns when a client waits, or when the topic with the state exists.
async fn await_use(settings: &Settings, phase: &watch::Sender<Phase>, arrivals: &Arrivals) {
    let admin = Admin::new(NetworkClient::new(settings.client.clone()));
    let has_client = async {
        while arrivals.is_empty() {
            sleep(Duration::from_millis(100)).await;
        }
    };
    let has_state = async {
        while !timeout(RETRY_TIME / 4, services::has_topic(&admin, &settings.state_topic()))
            .await
            .unwrap_or(false)
        {
            phase.send_replace(Phase::Unused);
            sleep(RETRY_TIME).await;
        }
    };
    tokio::select! {
        biased;
        () = has_client => {}
        () = has_state => {}
    }
    phase.send_replace(Phase::Starting("it joins its group".to_owned()));
}

async fn follow(
    settings: &Arc<Settings>,
    election: &mut Election,
    term: &mut Option<Term>,
    phase: &watch::Sender<Phase>,
    arrivals: &mut Arrivals,
) -> Result<Infallible, Fault> {
    let (mut pause, mut reported) = (BACKOFF.first, String::new());
    loop {
        let fault = match election.role() {
            Role::Active(member) => {
                let serving = async {
                    let term = term.insert(Term::begin(settings.clone()).await?);
                    tracing::info!("the AMQP server is active");
                    (pause, _) = (RETRY_TIME, phase.send_replace(Phase::Active(term.hub.clone())));
                    term.serve(arrivals, election.confirmations()).await
                };
                let Err(fault) = tokio::select! {
                    biased;
                    () = election.loss(&member) => Err(Fault::temporary("its group no longer confirms it as the active server")),
                    ended = serving => ended,
                };
                // After a panic, the machine may be half changed.
                if let Some(term) = term.take().filter(|_| fault.is_temporary()) {
                    term.abandon().await;
                }
                fault
            }
            Role::Standby(active) => {
                if !matches!(phase.send_replace(Phase::Standby(active.clone())), Phase::Standby(known) if known == active)
                {
                    tracing::info!(active, "the AMQP server is a standby");
                }
                // A client with `failover:` goes on to the next address.
                tokio::select! {
                    biased;
                    () = election.change() => continue,
                    () = async { while arrivals.recv().await.is_some() {} } => continue,
                }
            }
            Role::Unknown(None) => match timeout(RETRY_TIME * 3, election.change()).await {
                Ok(()) => continue,
                Err(_) => Fault::temporary(format!(
                    "the brokers at {} do not respond, or have no coordinator for its group",
                    settings.client.bootstrap_servers.join(",")
                )),
            },
            Role::Unknown(Some(error)) => error.into(),
        };
        if !fault.is_temporary() {
            return Err(fault);
        }
        // A topic that was just created needs a moment, which is not worth a warning.
        if (pause == RETRY_TIME || !matches!(election.role(), Role::Active(_))) && reported != fault.cause {
            tracing::warn!(cause = fault.cause, "the AMQP server takes no clients");
            reported.clone_from(&fault.cause);
        }
        phase.send_replace(Phase::Starting(fault.cause));
        sleep(pause).await;
        pause = BACKOFF.after(pause);
    }
}
