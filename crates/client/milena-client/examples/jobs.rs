//! Works on jobs until it is told to stop.

use milena_client::ClientError;
use milena_client::share_consumer::{AcknowledgeType, ShareConsumer};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let queue = ShareConsumer::builder("localhost:9092").set("group.id", "workers").build()?;
    Ok(work(queue, tokio::signal::ctrl_c()).await?)
}

/// When `stop` is ready, no job is lost, and none is done twice.
pub async fn work(mut queue: ShareConsumer, stop: impl Future) -> Result<(), ClientError> {
    let mut stop = std::pin::pin!(stop);
    queue.subscribe(["jobs"]);
    loop {
        let jobs = tokio::select! {
            biased;
            _ = &mut stop => return queue.close().await,
            jobs = queue.poll() => jobs?,
        };
        for job in jobs {
            println!("{:?}, delivery {}", job.value, job.delivery_count);
            queue.acknowledge(&job, AcknowledgeType::Accept)?;
        }
    }
}
