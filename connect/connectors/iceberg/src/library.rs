//! Runs the encoders of the library. They are async, but only compute, because their files are in memory.

use std::fmt::Display;

use bytes::Bytes;
use connector::Fault;
use iceberg::io::{FileIO, OutputFile};
use io::Blocking;
use tokio::runtime::Handle;

/// Lets `work` write a file on a thread for blocking work. Returns its result, and the content.
pub(crate) async fn encode<T: Send + 'static>(
    location: String,
    work: impl AsyncFnOnce(OutputFile) -> iceberg::Result<T> + Send + 'static,
) -> Result<(T, Bytes), Fault> {
    let (runtime, memory) = (Handle::current(), FileIO::new_with_memory());
    let encoding = move || {
        let result = runtime.block_on(async {
            let result = work(memory.new_output(&location)?).await?;
            iceberg::Result::Ok((result, memory.new_input(&location)?.read().await?))
        });
        // The source of an error can quote values.
        result.map_err(|error| unsupported(format!("{location} cannot be encoded: {}", error.message())))
    };
    Blocking::Threads.run(encoding).await
}

/// The fault for a table that this sink cannot write.
pub(crate) fn unsupported(cause: impl Display) -> Fault {
    Fault::lasting(
        cause,
        "change or repair the table, then restart the task; docs/connect-iceberg.md lists the limits",
    )
}
