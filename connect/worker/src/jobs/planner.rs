//! The job of a connector itself: it writes the settings of its tasks, and fences the producers of earlier tasks (KIP-618).

use std::sync::Arc;

use client::admin::Admin;
use client::{ClientConfig, NetworkClient};
use connect_model::Text;
use connect_model::settings::{Config, Level, Remark};
use connect_model::topics::{ConfigRecord, ConfigTable, State, TargetState, TaskId};
use connector::{Fault, Kind};
use tokio::time::{Instant, sleep_until};

use crate::handle::{Handle, Wish};
use crate::worker::Worker;

/// Keeps the tasks in the topic equal to the connector's plan. Returns only with a fault.
pub(super) async fn plan(worker: &Worker, handle: &Handle, config: &Arc<Config>) -> Result<(), Fault> {
    let (defined, remarks) = worker.define_with_remarks(config).await;
    let mut definition = defined?.0;
    handle.adopt(&mut definition);
    for Remark { level, key, message } in remarks {
        match level {
            Level::Note => handle.notices.note(&key, message),
            Level::Warning => handle.notices.warn(&key, message),
        }
    }
    let mut configs = worker.configs.watch();
    if configs.borrow().connectors().get(&handle.job.connector).is_some_and(|own| own.tasks.is_empty()) {
        handle.rest_while_paused().await;
    }
    loop {
        let plan = definition.connector.plan(&definition.context).await?;
        assert!(
            plan.shares.len() <= definition.context.tasks_max as usize,
            "a plan has at most tasks.max tasks"
        );
        // The settings are stored as they were written, with their references to providers.
        let class = ("task.class".to_owned(), definition.class.task_class.to_owned());
        let whole = |share| Config::clone(config).into_iter().chain([class.clone()]).chain(share).collect();
        let tasks: Vec<Config> = plan.shares.into_iter().map(whole).collect();
        let expiry = plan.lifetime.map(|lifetime| Instant::now() + lifetime);
        loop {
            write_tasks(worker, handle, config, Some(&tasks)).await?;
            if definition.class.kind == Kind::Source {
                fence(worker, handle, &definition.clients.producer.0).await?;
            }
            let wish = handle.wish();
            handle.set_state(if wish == Wish::Pause { State::Paused } else { State::Running });
            tokio::select! {
                biased;
                () = sleep_until(expiry.unwrap_or_else(Instant::now)), if expiry.is_some() && wish == Wish::Run => break,
                () = handle.wish_other_than(wish) => {}
                Ok(()) = configs.changed() => {}
            }
        }
    }
}

/// Removes the tasks of a stopped connector. STOPPED then means that no task moves its offsets any more.
pub(super) async fn dismiss(worker: &Worker, handle: &Handle, config: &Arc<Config>) -> Result<(), Fault> {
    let (name, mut statuses) = (&handle.job.connector, worker.statuses.table.clone());
    write_tasks(worker, handle, config, None).await?;
    drop(statuses.wait_for(|statuses| statuses.of(name).all(|(job, _)| job.task.is_none())).await);
    if worker.configs.table().fencing(name).task_count.is_some() {
        // A connector with invalid settings can be stopped, too.
        let client = worker
            .define(config)
            .await
            .map_or_else(|_| worker.admin.client().config().clone(), |read| read.0.clients.producer.0);
        fence(worker, handle, &client).await?;
    }
    handle.set_state(State::Stopped);
    Ok(())
}

/// `tasks` is `None` for a stopped connector.
async fn write_tasks(
    worker: &Worker,
    handle: &Handle,
    config: &Arc<Config>,
    tasks: Option<&[Config]>,
) -> Result<(), Fault> {
    let records = |table: &ConfigTable| task_records(table, &handle.job.connector, config, tasks);
    if records(&worker.configs.table()).is_empty() {
        return Ok(());
    }
    worker.owning(&handle.job).await;
    worker.configs.change(|configs| Ok(records(configs))).await
}

/// Empty if the table has these tasks, or if the connector has changed since they were planned.
fn task_records(
    table: &ConfigTable,
    name: &Text,
    config: &Arc<Config>,
    tasks: Option<&[Config]>,
) -> Vec<ConfigRecord> {
    let is_stopped = table.target_state(name) == TargetState::Stopped;
    let Some(connector) =
        table.connectors().get(name).filter(|it| it.config == *config && is_stopped == tasks.is_none())
    else {
        return Vec::new();
    };
    let tasks = tasks.unwrap_or_default();
    let is_applied = tasks.is_empty() || !connector.is_newer_than_tasks;
    if is_applied && !connector.is_inconsistent && connector.tasks.iter().map(Arc::as_ref).eq(tasks) {
        return Vec::new();
    }
    let each = (0..)
        .zip(tasks)
        .map(|(task, config)| ConfigRecord::Task(TaskId { connector: name.clone(), task }, config.clone()));
    each.chain([ConfigRecord::Commit(name.clone(), tasks.len() as u32)]).collect()
}

/// A new plan can give a partition to a task with another number, which would not fence the partition's former task by itself.
/// `client` is that of the producers, because the connector's admin client can reach another cluster.
async fn fence(worker: &Worker, handle: &Handle, client: &ClientConfig) -> Result<(), Fault> {
    let name = &handle.job.connector;
    let fencing = worker.configs.table().fencing(name);
    if !worker.settings.fences || !fencing.is_pending {
        return Ok(());
    }
    let admin = Admin::new(NetworkClient::new(client.clone()));
    for task in 0..fencing.task_count.unwrap_or(0) {
        admin.fence_producer(&worker.settings.transactional_id(name, task)).await?;
    }
    let count = |table: &ConfigTable| {
        let connector = table.connectors().get(name).filter(|_| table.fencing(name) == fencing)?;
        Some(ConfigRecord::TaskCount(name.clone(), connector.tasks.len() as u32))
    };
    worker.configs.change(|configs| Ok(Vec::from_iter(count(configs)))).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tasks_are_written_again_after_unchanged_settings_and_so_outlive_compaction() {
        let (name, config, mut table) = (Text::from("a"), Arc::default(), ConfigTable::default());
        let missing = |table: &ConfigTable| task_records(table, &name, &config, Some(&[Config::new()]));
        let settings = ConfigRecord::Connector(name.clone(), Some(Default::default()));
        for _ in 0..2 {
            let mut compacted = ConfigTable::default();
            table.replay(settings.clone());
            compacted.replay(settings.clone());
            for record in missing(&table) {
                table.replay(record.clone());
                compacted.replay(record);
            }
            assert_eq!(compacted.connectors()["a"].tasks.len(), 1);
            assert!(missing(&table).is_empty());
        }
    }
}
