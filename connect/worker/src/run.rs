//! The start and the end of a worker.

use std::sync::Arc;

use bus::Sighting;
use client::NetworkClient;
use client::admin::Admin;
use client::admin::services::{ServiceList, is_alive};
use connection::services::{self, Announcer, ListedService};
use connector::{Catalog, Fault};
use io::{BoxFuture, TaskSet};
use terminal::failure::Failure;
use terminal::loggers::LogFilter;
use tokio::sync::watch;
use tokio::time::sleep;
use types::Backoff;

use crate::changes::{NewConnector, Precondition};
use crate::loggers::Levels;
use crate::rest::{Api, Phase};
use crate::settings::WorkerSettings;
use crate::supervisor::supervise;
use crate::topics::Readers;
use crate::worker::{Health, Worker};

const BACKOFF: Backoff = Backoff::from_millis(20, 1_000);

/// Runs a worker until `stop` is ready. It creates `connectors`, or replaces their settings. It waits for brokers without end.
///
/// # Errors
/// A connector in `connectors` is invalid, a listener cannot be opened, or one of the three topics cannot be used.
#[io::boxed]
pub async fn run(
    settings: WorkerSettings,
    catalog: Catalog,
    connectors: Vec<NewConnector>,
    log: LogFilter,
    stop: BoxFuture<'static, ()>,
) -> Result<(), Failure> {
    for connector in &connectors {
        let checked = connector.check(&settings, &catalog, &mut Vec::new());
        checked.map_err(|problems| Failure::usage("setting", problems).about(&connector.name))?;
    }
    let (settings, levels, mut stop) = (Arc::new(settings), Arc::new(Levels::new(log)), stop);
    let (phase, stopping) =
        (watch::Sender::new(Phase::Starting("the topics are being read".into())), watch::Sender::new(()));
    let announcer = Announcer {
        admin: Admin::new(NetworkClient::new(settings.clients.own_config.clone())),
        service: ListedService {
            topic: settings.config_topic.name.clone(),
            ..services::announcement(
                services::CONNECT,
                &settings.member.group_id,
                &settings.listeners.advertised,
                settings.listeners.logins.is_some(),
            )?
        },
        tls: settings.listeners.all.iter().find_map(|listener| listener.http.tls.clone()),
    };
    // These end by themselves only with an error.
    let mut services = TaskSet::new();
    for listener in &settings.listeners.all {
        let api = Api::new(settings.clone(), listener.scope, phase.subscribe(), levels.clone());
        let mut stopped = stopping.subscribe();
        let serving = web_api::serve(
            listener.bind()?,
            web_api::Settings { instance: Some(announcer.service.instance.clone()), ..listener.http.clone() },
            Arc::new(api),
            Box::pin(async move { _ = stopped.changed().await }),
        );
        services.spawn(async { serving.await.map_err(|error| Fault::lasting(error, "check the listeners")) });
    }
    (settings.on_progress)(&settings.listeners.advertised);
    let (announced, mut stopped) = (watch::Sender::new(false), stopping.subscribe());
    let is_announced = announced.subscribe();
    services.spawn(async move {
        let on_told = || _ = announced.send_replace(true);
        announcer.run(Box::pin(async move { _ = stopped.changed().await }), &on_told).await;
        Ok(())
    });
    let failure = |fault: Fault| Failure::runtime("worker-failed", fault);
    let (worker, mut readers) = tokio::select! {
        biased;
        () = &mut stop => return Ok(()),
        opened = open(&settings, Arc::new(catalog), &phase) => opened.map_err(failure)?,
    };
    services.spawn(supervise(worker.clone(), stopping.subscribe()));
    let panicked = |panic| Fault::lasting(panic, "start the worker again, and report its log");
    let ended = tokio::select! {
        biased;
        () = &mut stop => Ok(()),
        Some(ended) = readers.join_next() => Err(ended.unwrap_or_else(panicked)),
        Some(ended) = services.join_next() => ended.map_err(panicked).flatten(),
        Err(fault) = begin(&worker, &connectors, &phase, &levels, is_announced) => Err(fault),
    };
    tracing::info!("the worker stops");
    stopping.send_replace(());
    while services.join_next().await.is_some() {}
    ended.map_err(failure)
}

async fn open(
    settings: &Arc<WorkerSettings>,
    catalog: Arc<Catalog>,
    phase: &watch::Sender<Phase>,
) -> Result<(Arc<Worker>, Readers), Fault> {
    let (mut pause, mut reported) = (BACKOFF.first, None);
    loop {
        let cause = match Box::pin(Worker::open(settings.clone(), catalog.clone())).await {
            Err(Fault { cause, remedy: None, .. }) => cause,
            opened => {
                let (worker, readers) = opened?;
                return refuse_other_group(&worker).await.map(|()| (Arc::new(worker), readers));
            }
        };
        // A topic that was just created needs a moment, which is not worth a warning.
        if pause == BACKOFF.max && reported.replace(cause.clone()).as_ref() != Some(&cause) {
            tracing::warn!(cause, "the worker waits for its cluster");
        }
        phase.send_replace(Phase::Starting(cause));
        sleep(pause).await;
        pause = BACKOFF.after(pause);
    }
}

/// Two groups with one config topic would each run every connector. Apache Kafka's brokers know no workers.
async fn refuse_other_group(worker: &Worker) -> Result<(), Fault> {
    let WorkerSettings { config_topic, member, .. } = &*worker.settings;
    let lists = worker.admin.exchange_services(&ServiceList::default()).await.unwrap_or_default().1;
    let mut running = lists.iter().flat_map(|list| &list.services).filter(|it| is_alive(it));
    match running.find(|it| it.topic == config_topic.name && it.group != member.group_id) {
        None => Ok(()),
        Some(ListedService { url, group, topic, .. }) => Err(Fault::lasting(
            format!(
                "the worker at {url} uses {topic} for the group {group}, so each connector would run twice"
            ),
            format!("set group.id={group}, or give this group three topics of its own with *.storage.topic"),
        )),
    }
}

/// Nothing is written before the first assignment, because Java's workers may still have the group and its topics.
async fn begin(
    worker: &Arc<Worker>,
    connectors: &[NewConnector],
    phase: &watch::Sender<Phase>,
    levels: &Levels,
    mut is_announced: watch::Receiver<bool>,
) -> Result<(), Fault> {
    let mut health = worker.health.subscribe();
    loop {
        let cause = match health.borrow_and_update().clone() {
            Health::Assigned(_) => break,
            Health::Joining => "the worker is joining its group".into(),
            Health::Outside(cause) => cause,
        };
        phase.send_replace(Phase::Starting(cause));
        health.changed().await.expect("the worker has the sender");
    }
    for connector in connectors {
        while let Some(Sighting::Awaited(cause)) = worker.registry_of(&connector.config).await {
            phase.send_replace(Phase::Starting(cause));
            sleep(BACKOFF.max).await;
        }
        let is_written = || {
            worker
                .configs
                .table()
                .connectors()
                .get(&*connector.name)
                .is_some_and(|it| *it.config == connector.config)
        };
        // Workers that start together write the same settings.
        if !is_written()
            && let Err(error) = connector.put(worker, Precondition::Any).await
            && !is_written()
        {
            return Err(Fault::lasting(error.message(), "start the worker again").about(&connector.name));
        }
    }
    phase.send_replace(Phase::Started(worker.clone()));
    tracing::info!(
        url = worker.settings.listeners.advertised,
        group = worker.settings.member.group_id,
        "the worker is ready"
    );
    drop(is_announced.wait_for(|is_announced| *is_announced).await);
    (worker.settings.on_progress)(&worker.settings.listeners.advertised);
    levels.follow(worker.configs.watch()).await;
    Ok(())
}
