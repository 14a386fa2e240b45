//! The queries, operator by operator as in `Queries.java`. Each writes to the topic `out`.

use std::time::Duration;

use milena_streams::{
    BoxError, Builder, Calls, Hopping, JoinWindow, Sessions, Store, Stream, Table, Tumbling, Until,
};

use crate::model::{Auction, Bid, Expanded, Heat, Newcomer, Offer, Person, Suggestion, Total};

const WINDOW_MS: i64 = 10_000;
const WINDOW: Duration = Duration::from_millis(WINDOW_MS as u64);

pub fn by_name(name: &str) -> Option<fn(&Builder, &str)> {
    Some(match name {
        "q0" => pass_through,
        "q1" => currency_conversion,
        "q2" => selection,
        "q3" => local_item_suggestion,
        "q4" => average_price_for_a_category,
        "q5" => hot_items,
        "q7" => highest_bid,
        "q8" => new_sellers,
        "q11" => user_sessions,
        "q20" => bids_with_auctions,
        "count" => count,
        "calls" => calls,
        _ => return None,
    })
}

fn pass_through(app: &Builder, out: &str) {
    bids(app).to(out);
}

fn currency_conversion(app: &Builder, out: &str) {
    bids(app).map_values(|bid| Bid { price: bid.price * 908 / 1000, ..bid }).to(out);
}

fn selection(app: &Builder, out: &str) {
    bids(app).filter(|_, bid| bid.auction % 123 == 0).map_values(|bid| bid.price).to(out);
}

fn local_item_suggestion(app: &Builder, out: &str) {
    let persons = app.table::<i64, Person>("persons", "persons");
    let locals = persons.filter(|_, person| matches!(&*person.state, "OR" | "ID" | "CA"));
    app.stream::<i64, Auction>("sales")
        .filter(|_, auction| auction.category == 10)
        .join(&locals, |auction, Person { name, city, state, .. }| Suggestion {
            name,
            city,
            state,
            auction: auction.id,
        })
        .to(out);
}

fn average_price_for_a_category(app: &Builder, out: &str) {
    bids(app)
        .join(&auctions(app), |bid, auction| Expanded { bid, auction })
        .filter(|_, it| it.bid.time <= it.auction.expires)
        .map_values(|it| Offer { category: it.auction.category, price: it.bid.price })
        .group_by_key()
        .reduce("winners", |best, next| if next.price > best.price { next.clone() } else { best })
        .group_by("regrouped", |_, offer| (offer.category, offer.price))
        .aggregate(
            "totals",
            Total::default,
            |_, price, total| Total { sum: total.sum + price, count: total.count + 1 },
            |_, price, total| Total { sum: total.sum - price, count: total.count - 1 },
        )
        .map_values(|total| total.sum / total.count.max(1))
        .to(out);
}

fn hot_items(app: &Builder, out: &str) {
    bids(app)
        .group_by_key()
        .window(Hopping::of(WINDOW, WINDOW / 5).grace(Duration::ZERO))
        .count("counts")
        .to_stream()
        .flat_map(|window, bids| bids.map(|bids| (window.start, Heat { auction: window.key, bids })))
        .repartition("regrouped")
        .group_by_key()
        .reduce("hottest", |best, next| {
            if (next.bids, next.auction) > (best.bids, best.auction) { next.clone() } else { best }
        })
        .to(out);
}

fn highest_bid(app: &Builder, out: &str) {
    let higher = |best: Bid, next: &Bid| if next.price > best.price { next.clone() } else { best };
    bids(app)
        .group_by_key()
        .window(Tumbling::of(WINDOW).grace(Duration::ZERO))
        .reduce("by-auction", higher)
        .suppress("closed", Until::window_closes())
        .to_stream()
        .flat_map(|window, bid| bid.map(|bid| (window.start, bid)))
        .repartition("regrouped")
        .group_by_key()
        .reduce("highest", higher)
        .to(out);
}

fn new_sellers(app: &Builder, out: &str) {
    let sales = app.stream::<i64, Auction>("sales").map_values(|auction| auction.time / WINDOW_MS);
    app.stream::<i64, Person>("persons")
        .map_values(|person| Newcomer { name: person.name, window: person.time / WINDOW_MS })
        .join_stream(sales, "new", JoinWindow::of(WINDOW).grace(Duration::ZERO), |person, window| {
            (person.window == *window).then(|| person.clone())
        })
        .flat_map_values(|person| person)
        .to(out);
}

fn user_sessions(app: &Builder, out: &str) {
    bids(app)
        .map(|_, bid| (bid.bidder, bid.auction))
        .repartition("regrouped")
        .group_by_key()
        .window(Sessions::with_gap(WINDOW).grace(Duration::ZERO))
        .count("sessions")
        .to(out);
}

fn bids_with_auctions(app: &Builder, out: &str) {
    let chosen = auctions(app).filter(|_, auction| auction.category == 10);
    bids(app).join(&chosen, |bid, auction| Expanded { bid, auction }).to(out);
}

/// For restores and moves. Each record has its result at once.
fn count(app: &Builder, out: &str) {
    app.stream::<i64, i64>("keys").group_by_key().count(Store::new("counts").without_cache()).to(out);
}

/// Java has no such operator.
fn calls(app: &Builder, out: &str) {
    let call = |number: i64| async move {
        tokio::time::sleep(Duration::from_millis(50)).await;
        Ok::<_, BoxError>(number)
    };
    app.stream::<i64, i64>("keys").map_values_async("calls", Calls::at_most(64), call).to(out);
}

fn bids(app: &Builder) -> Stream<i64, Bid> {
    app.stream("bids")
}

fn auctions(app: &Builder) -> Table<i64, Auction> {
    app.table("auctions", "auctions")
}
