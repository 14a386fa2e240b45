//! Calls what `main` of the released examples `orders` and `bills` of `milena-client` calls, with the broker of the first argument.
//! harness/clients/released.py puts this file beside them.

#[path = "bills.rs"]
#[allow(dead_code, reason = "its `main` never ends")]
mod bills;
#[path = "orders.rs"]
#[allow(dead_code, reason = "its `main` has an address of its own")]
mod orders;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let servers = std::env::args().nth(1).ok_or("the address of a broker is missing")?;
    orders::write_and_read(&servers).await?;
    let (consumer, mut producer) = bills::start(&servers).await?;
    bills::bill_next_orders(&consumer, &mut producer).await?;
    consumer.close().await?;
    Ok(())
}
