import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.KeyValueStore;

/** The queries, operator by operator as in queries.rs. Each writes to the topic `out`. */
record Queries(StreamsBuilder app, String out) implements Model {
    static final long WINDOW_MS = 10_000;
    static final Duration WINDOW = Duration.ofMillis(WINDOW_MS);
    static final Serde<Long> LONG = Serdes.Long();

    void add(String name) {
        switch (name) {
            case "q0" -> passThrough();
            case "q1" -> currencyConversion();
            case "q2" -> selection();
            case "q3" -> localItemSuggestion();
            case "q4" -> averagePriceForACategory();
            case "q5" -> hotItems();
            case "q7" -> highestBid();
            case "q8" -> newSellers();
            case "q11" -> userSessions();
            case "q20" -> bidsWithAuctions();
            case "count" -> count();
            default -> throw new IllegalArgumentException(name);
        }
    }

    void passThrough() {
        bids().to(out, as(Bid.class));
    }

    void currencyConversion() {
        bids().mapValues(bid -> new Bid(bid.auction(), bid.bidder(), bid.price() * 908 / 1000, bid.time(), bid.extra()))
            .to(out, as(Bid.class));
    }

    void selection() {
        bids().filter((id, bid) -> bid.auction() % 123 == 0).mapValues(Bid::price).to(out, as(Long.class));
    }

    void localItemSuggestion() {
        var states = Set.of("OR", "ID", "CA");
        var locals = table("persons", Person.class).filter((id, person) -> states.contains(person.state()));
        stream("sales", Auction.class)
            .filter((id, auction) -> auction.category() == 10)
            .join(locals, (auction, person) -> new Suggestion(person.name(), person.city(), person.state(), auction.id()))
            .to(out, as(Suggestion.class));
    }

    void averagePriceForACategory() {
        bids().join(table("auctions", Auction.class), (bid, auction) -> new Expanded(bid, auction))
            .filter((id, it) -> it.bid().time() <= it.auction().expires())
            .mapValues(it -> new Offer(it.auction().category(), it.bid().price()))
            .groupByKey()
            .reduce((best, next) -> next.price() > best.price() ? next : best, store("winners", Offer.class))
            .groupBy((id, offer) -> KeyValue.pair(offer.category(), offer.price()), regrouped(Long.class))
            .aggregate(
                () -> new Total(0, 0),
                (category, price, total) -> new Total(total.sum() + price, total.count() + 1),
                (category, price, total) -> new Total(total.sum() - price, total.count() - 1),
                store("totals", Total.class))
            .mapValues(total -> total.sum() / Math.max(total.count(), 1))
            .toStream()
            .to(out, as(Long.class));
    }

    void hotItems() {
        Reducer<Heat> hotter = (best, next) ->
            next.bids() > best.bids() || next.bids() == best.bids() && next.auction() > best.auction() ? next : best;
        bids().groupByKey()
            .windowedBy(TimeWindows.ofSizeWithNoGrace(WINDOW).advanceBy(WINDOW.dividedBy(5)))
            .count(store("counts", Long.class))
            .toStream()
            .map((window, bids) -> KeyValue.pair(window.window().start(), new Heat(window.key(), bids)))
            .groupByKey(regrouped(Heat.class))
            .reduce(hotter, store("hottest", Heat.class))
            .toStream()
            .to(out, as(Heat.class));
    }

    void highestBid() {
        Reducer<Bid> higher = (best, next) -> next.price() > best.price() ? next : best;
        bids().groupByKey()
            .windowedBy(TimeWindows.ofSizeWithNoGrace(WINDOW))
            .reduce(higher, store("by-auction", Bid.class))
            .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded()).withName("closed"))
            .toStream((window, bid) -> window.window().start())
            .groupByKey(regrouped(Bid.class))
            .reduce(higher, store("highest", Bid.class))
            .toStream()
            .to(out, as(Bid.class));
    }

    void newSellers() {
        var sales = stream("sales", Auction.class).mapValues(auction -> auction.time() / WINDOW_MS);
        stream("persons", Person.class)
            .mapValues(person -> new Newcomer(person.name(), person.time() / WINDOW_MS))
            .join(sales, (person, window) -> person.window() == window ? person : null,
                JoinWindows.ofTimeDifferenceWithNoGrace(WINDOW),
                StreamJoined.with(LONG, serde(Newcomer.class), LONG).withStoreName("new"))
            .filter((id, person) -> person != null)
            .to(out, as(Newcomer.class));
    }

    void userSessions() {
        bids().map((id, bid) -> KeyValue.pair(bid.bidder(), bid.auction()))
            .groupByKey(regrouped(Long.class))
            .windowedBy(SessionWindows.ofInactivityGapWithNoGrace(WINDOW))
            .count(store("sessions", Long.class))
            .toStream()
            .to(out, Produced.with(WindowedSerdes.sessionWindowedSerdeFrom(Long.class), LONG));
    }

    void bidsWithAuctions() {
        var chosen = table("auctions", Auction.class).filter((id, auction) -> auction.category() == 10);
        bids().join(chosen, (bid, auction) -> new Expanded(bid, auction)).to(out, as(Expanded.class));
    }

    /** For restores and moves. Each record has its result at once. */
    void count() {
        Materialized<Long, Long, KeyValueStore<Bytes, byte[]>> counts = store("counts", Long.class);
        stream("keys", Long.class).groupByKey().count(counts.withCachingDisabled()).toStream().to(out, as(Long.class));
    }

    KStream<Long, Bid> bids() {
        return stream("bids", Bid.class);
    }

    <V> KStream<Long, V> stream(String topic, Class<V> type) {
        return app.stream(topic, Consumed.with(LONG, serde(type)));
    }

    <V> KTable<Long, V> table(String topic, Class<V> type) {
        return app.table(topic, store(topic, type));
    }

    static <V, S extends StateStore> Materialized<Long, V, S> store(String name, Class<V> type) {
        return Materialized.<Long, V, S>as(name).withKeySerde(LONG).withValueSerde(serde(type));
    }

    static <V> Grouped<Long, V> regrouped(Class<V> type) {
        return Grouped.with("regrouped", LONG, serde(type));
    }

    static <V> Produced<Long, V> as(Class<V> type) {
        return Produced.with(LONG, serde(type));
    }

    static <V> Serde<V> serde(Class<V> type) {
        return type.isRecord() ? Model.json(type) : Serdes.serdeFrom(type);
    }
}
