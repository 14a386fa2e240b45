//! The events and the results. They are JSON, with the same bytes as those of `Model.java`.

use milena_streams::{Data, Json};
use serde::{Deserialize, Serialize};

macro_rules! json {
    ($($name:ident { $($field:ident: $kind:ty),* })*) => {$(
        #[derive(Clone, Default, Serialize, Deserialize)]
        pub struct $name { $(pub $field: $kind),* }

        impl Data for $name {
            type Codec = Json;
        }
    )*};
}

json! {
    Person { id: i64, name: String, email: String, card: String, city: String, state: String, time: i64, extra: String }
    Auction {
        id: i64, item: String, description: String, initial: i64, reserve: i64, time: i64,
        expires: i64, seller: i64, category: i64, extra: String
    }
    Bid { auction: i64, bidder: i64, price: i64, time: i64, extra: String }
    Suggestion { name: String, city: String, state: String, auction: i64 }
    Offer { category: i64, price: i64 }
    Total { sum: i64, count: i64 }
    Heat { auction: i64, bids: i64 }
    Newcomer { name: String, window: i64 }
    Expanded { bid: Bid, auction: Auction }
}
