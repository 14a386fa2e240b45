package wire;

import static wire.Streams.heartbeat;
import static wire.Streams.internal;
import static wire.Streams.join;
import static wire.Streams.reading;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.*;
import org.apache.kafka.common.message.StreamsGroupHeartbeatResponseData;

/** Streams groups by seed: random topologies, and members that come, go, lag behind and commit at random. */
final class StreamsRandom {
    private static final int STEPS = 150;
    private final Streams streams;
    private final Random dice;
    private final String name;

    private StreamsRandom(Streams streams, int seed) {
        this.streams = streams;
        this.dice = new Random(new Random(seed).nextLong());
        this.name = "seed" + seed;
    }

    static void ask(Streams streams, int seeds) throws IOException {
        for (int seed = 0; seed < seeds; seed++) {
            streams.set("seed" + seed, "streams.num.standby.replicas=" + seed % 3);
        }
        streams.settle();
        for (int seed = 0; seed < seeds; seed++) {
            new StreamsRandom(streams, seed).layout();
            new StreamsRandom(streams, seed).life();
        }
    }

    /** Subtopologies that feed each other in any order. Their ids collide in Java's hash maps. */
    private void layout() throws IOException {
        String group = name + "-layout";
        List<String> ids = new ArrayList<>(List.of("0", "1", "2", "10", "11", "12"));
        Collections.shuffle(ids, dice);
        List<Subtopology> parts = new ArrayList<>();
        for (String id : ids.subList(0, 2 + dice.nextInt(3))) {
            Subtopology part = parts.isEmpty() || dice.nextBoolean() ? reading(id, "in" + (1 + dice.nextInt(4))) : reading(id);
            for (int input = parts.isEmpty() ? 0 : 1 + dice.nextInt(2); input > 0; input--) {
                String topic = group + id + "-" + input;
                parts.get(dice.nextInt(parts.size())).repartitionSinkTopics().add(topic);
                part.repartitionSourceTopics().add(new TopicInfo().setName(topic).setPartitions(dice.nextInt(6) == 0 ? 1 + dice.nextInt(3) : 0));
            }
            if (dice.nextBoolean()) {
                part.copartitionGroups().add(new CopartitionGroup().setSourceTopics(indexes(part.sourceTopics()))
                    .setRepartitionSourceTopics(indexes(part.repartitionSourceTopics())));
            }
            parts.add(part);
        }
        parts.get(parts.size() - 1).setStateChangelogTopics(internal(group));
        parts.add(reading("99", "in1").setStateChangelogTopics(internal(group + "-made")));
        if (streams.beat(group, join(group, "m", parts.toArray(Subtopology[]::new))).status().get(0).statusCode() == 3) {
            Topics.served(streams.exchange, group + "-made", 1);
            streams.settle();
            streams.beat(group, heartbeat(group, "m", 2));
        }
        streams.describe(group, group);
    }

    private static List<Short> indexes(List<?> list) {
        return IntStream.range(0, list.size()).mapToObj(at -> (short) at).toList();
    }

    /** A source topic is its own changelog, so that no topic has to be made. */
    private void life() throws IOException {
        Subtopology[] parts = IntStream.rangeClosed(3, 7).filter(size -> size == 5 || dice.nextBoolean())
            .mapToObj(size -> reading("" + size, "in" + size).setStateChangelogTopics(dice.nextInt(4) > 0 ? internal("in" + size) : List.of()))
            .toArray(Subtopology[]::new);
        int processes = 1 + dice.nextInt(6);
        List<Member> members = IntStream.range(0, 2 + dice.nextInt(7)).mapToObj(at -> new Member(at, dice.nextInt(processes))).toList();
        // Kafka forgets the endpoint epoch and the offsets of the heartbeat that creates a group.
        streams.beat(name, join(name, "first", parts));
        streams.beat(name, heartbeat(name, "first", -1));
        for (int step = 0; step < STEPS; step++) {
            members.get(dice.nextInt(members.size())).act(parts);
            if (step % 10 == 9) {
                streams.describe(name, name);
            }
        }
    }

    private final class Member {
        private final String process;
        private final String instance;
        /** One of two ids. No two ids collide in Java's hash maps, whose order would then depend on their history. */
        private char id;
        private int epoch;
        private int endpoints = -1;
        private StreamsGroupHeartbeatResponseData told;
        private StreamsGroupHeartbeatResponseData running;

        Member(int number, int process) {
            this.id = (char) ('@' + number);
            this.process = "process" + 7 * process;
            this.instance = dice.nextInt(3) == 0 ? "instance" + number : null;
        }

        void act(Subtopology[] parts) throws IOException {
            int choice = dice.nextInt(20);
            if (epoch <= 0) {
                id ^= 8;
                var endpoint = dice.nextBoolean() ? new Endpoint().setHost(process + id).setPort(80) : null;
                send(join(name, "" + id, parts).setProcessId(process).setUserEndpoint(endpoint).setTaskOffsets(offsets()));
                running = told;
            } else if (choice < 2) {
                send(heartbeat(name, "" + id, choice == 0 && instance != null ? -2 : -1));
            } else if (choice < 5) {
                streams.commit(name, 9, name, "" + id, epoch + 1 - dice.nextInt(4), "in5", dice.nextInt(5));
            } else if (choice < 7) {
                send(heartbeat(name, "" + id, epoch).setTaskOffsets(offsets()).setTaskEndOffsets(offsets()));
            } else {
                running = choice < 10 ? running : told;
                send(heartbeat(name, "" + id, choice == 19 ? Math.max(1, epoch - 1) : epoch).setActiveTasks(owned(running.activeTasks()))
                    .setStandbyTasks(owned(running.standbyTasks())).setWarmupTasks(owned(running.warmupTasks())));
            }
        }

        private void send(StreamsGroupHeartbeatRequestData request) throws IOException {
            var answer = streams.beat(name, request.setInstanceId(instance).setEndpointInformationEpoch(endpoints));
            if (answer.errorCode() == 0) {
                epoch = answer.memberEpoch();
                endpoints = answer.endpointInformationEpoch();
                told = answer.activeTasks() == null ? told : answer;
            }
        }

        private List<TaskOffset> offsets() {
            return IntStream.range(0, 5).filter(partition -> dice.nextInt(3) == 0)
                .mapToObj(partition -> new TaskOffset().setSubtopologyId("5").setPartition(partition).setOffset(dice.nextInt(4))).toList();
        }
    }

    private static List<TaskIds> owned(List<StreamsGroupHeartbeatResponseData.TaskIds> told) {
        return told.stream().map(ids -> new TaskIds().setSubtopologyId(ids.subtopologyId()).setPartitions(ids.partitions())).toList();
    }
}
