import java.util.*;
import org.apache.kafka.streams.Topology;
import org.apache.kafka.streams.processor.internals.*;
import org.apache.kafka.streams.test.TestRecord;

/** All that a case has shown, as lines by subject. */
final class Answer {
    private static final long DAY_MS = 86_400_000;

    final Map<String, List<String>> lines = new TreeMap<>();
    /** For changelogs with generated names, the names that Rust is given. */
    final Map<String, String> names = new HashMap<>();
    int step;

    void note(String subject, String line) {
        lines.computeIfAbsent(subject, any -> new ArrayList<>()).add(step + " " + line);
    }

    /** A record without a timestamp gets the time of the clock, as it would from a producer. */
    void record(String topic, TestRecord<byte[], byte[]> record, long now) {
        long time = record.timestamp() == null ? now : record.timestamp();
        StringBuilder line = new StringBuilder(escaped(record.key()) + " " + escaped(record.value()) + " " + time);
        record.headers().forEach(header -> line.append(" " + header.key() + "=" + escaped(header.value())));
        note(names.getOrDefault(topic, topic), line.toString());
    }

    /** Notes what a group's coordinator would learn. */
    void describe(Topology topology) {
        InternalTopologyBuilder builder = Private.field(topology, "internalTopologyBuilder");
        Set<String> facts = new TreeSet<>();
        List<String> groups = new ArrayList<>();
        builder.subtopologyToTopicsInfo().forEach((subtopology, topics) -> {
            int id = Private.field(subtopology, "nodeGroupId");
            topics.sourceTopics.forEach(topic -> facts.add(id + " reads " + topic));
            topics.sinkTopics.forEach(topic -> facts.add(id + " writes " + topic));
            topics.repartitionSourceTopics.values().forEach(topic -> facts.add(id + " creates " + internal(topic)));
            topics.stateChangelogTopics.values().forEach(topic -> facts.add(id + " creates " + internal(topic)));
            for (Set<String> group : builder.copartitionGroups()) {
                // A request has one list for the source topics, and one for the repartition topics.
                var names = group.stream().sorted(Comparator.comparing(topics.repartitionSourceTopics::containsKey)).toList();
                if (topics.sourceTopics.containsAll(group)) groups.add(id + " " + String.join(" ", names));
            }
        });
        facts.forEach(fact -> note("subtopologies", fact));
        // Java refuses to join a streams group if a copartition group spans subtopologies.
        if (groups.size() < builder.copartitionGroups().size()) note("copartitioned", "refused");
        else groups.forEach(group -> note("copartitioned", group));
    }

    private String internal(InternalTopicConfig topic) {
        StringBuilder line = new StringBuilder(names.getOrDefault(topic.name(), topic.name()) + " " + topic.numberOfPartitions().orElse(0));
        new TreeMap<>(topic.properties(Map.of(), DAY_MS)).forEach((key, value) -> line.append(" " + key + "=" + value));
        return line.toString();
    }

    private static String escaped(byte[] bytes) {
        if (bytes == null) return "~";
        StringBuilder text = new StringBuilder();
        for (byte next : bytes) {
            if (next == 0) text.append('_');
            else if (next > ' ' && next < '~' && next != '%' && next != '_') text.append((char) next);
            else text.append('%').append(HexFormat.of().toHexDigits(next));
        }
        return text.toString();
    }
}
