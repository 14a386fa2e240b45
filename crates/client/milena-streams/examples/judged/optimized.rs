//! The port of `conformance/java/OptimizedStreams.java`. Its global table takes the number 0, and its table has no changelog.

use milena_streams::{Builder, Store};

pub(crate) fn application() -> Builder {
    let app = Builder::new("optimized");
    app.global_table::<String, String>("labels", "labels");
    let prices = app.table::<String, String>(Store::new("prices").source_as_changelog(), "prices");
    prices.to("bills");
    let orders = app.stream::<String, String>("orders");
    orders.join_with_key(&prices, |product, amount, price| format!("{amount}{product}{price}")).to("bills");
    app
}
