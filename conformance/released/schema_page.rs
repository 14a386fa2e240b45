//! Calls what `main` of the released example `schema_orders` calls, with the broker and the registry of the arguments.
//! harness/clients/released.py puts this file beside it.

#[path = "schema_orders.rs"]
#[allow(dead_code, reason = "its `main` has addresses of its own")]
mod schema_orders;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let servers = std::env::args().nth(1).ok_or("the address of a broker is missing")?;
    let url = std::env::args().nth(2).ok_or("the URL of a registry is missing")?;
    schema_orders::write_and_read(&servers, &url).await
}
