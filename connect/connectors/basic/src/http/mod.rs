//! Connectors for HTTP services. They follow no redirects, and reach no link-local addresses.

/// The keys of [`endpoint::Endpoint`], after those of a connector.
macro_rules! with_endpoint_keys {
    ($($key:expr),* $(,)?) => {
        &[
            $($key,)*
            Key::password("headers", "Additional headers, such as `X-Tenant:shop|Authorization:Bearer abc`."),
            Key::string("header.separator", "What stands between two headers.").default("|"),
            Key::string("auth.type", "The authentication type.").one_of(&["NONE", "BASIC"]).default("NONE"),
            Key::string("connection.user", "The user for `BASIC`."),
            Key::password("connection.password", "The password for `BASIC`."),
            Key::int("http.connect.timeout.ms", "The time for a connection.").default("30000").range(1, 120_000),
            Key::int("http.request.timeout.ms", "The timeout for a complete response.").default("30000").range(1, 120_000),
            Key::string("http.proxy.host", "A proxy for all requests. Without a value, the worker's variable `https_proxy` counts."),
            Key::int("http.proxy.port", "Its port.").default("0").range(0, 65_535),
            Key::string("http.proxy.user", "The user for Basic authentication at the proxy."),
            Key::password("http.proxy.password", "The password of that user."),
            Key::string("https.ssl.", "Kafka's settings `ssl.*`. Without a trust store, the authorities of the machine count."),
        ]
    };
}

mod doubts;
mod endpoint;
mod idempotency;
mod links;
mod pages;
mod paging;
mod pointer;
mod query_secrets;
mod refusals;
mod reporter;
pub(crate) mod sink;
mod sink_keys;
pub(crate) mod source;
