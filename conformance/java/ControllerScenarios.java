package org.apache.kafka.controller;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import kafka.server.KafkaConfig;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.ClearElrRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.metadata.UnregisterBrokerRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Timer;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.metadata.placement.StripedReplicaPlacer;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.config.ServerTopicConfigSynonyms;
import org.apache.kafka.storage.internals.log.LogConfig;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Plays scenarios of a cluster on the controller of the Apache Kafka on the class path, and writes what it decides into
 * them: ControllerScenarios FILE...
 *
 * A scenario is a list of commands; what is indented under a command is what came of it, and is written anew. The
 * commands are those of crates/logic/controller/src/scenarios_test/scenario.rs, which runs the same files on Milena.
 */
public class ControllerScenarios {
    private final Map<String, String> settings = new HashMap<>(Map.of("metadata.version", "29", "eligible.leader.replicas.version", "1"));
    private final Map<String, Uuid> topicIds = new HashMap<>();
    private final Map<Uuid, String> topicNames = new HashMap<>();
    private final List<String> lines = new ArrayList<>();
    private long nanoseconds = TimeUnit.SECONDS.toNanos(100);
    private long nextOffset = 1;
    private int incarnations;
    private FeatureControlManager features;
    private ClusterControlManager cluster;
    private ConfigurationControlManager configs;
    private ReplicationControlManager replication;

    public static void main(String[] files) throws IOException {
        for (String file : files) {
            Path path = Path.of(file);
            Files.writeString(path, new ControllerScenarios().play(Files.readAllLines(path)));
        }
        System.exit(0);
    }

    private String play(List<String> scenario) {
        StringBuilder out = new StringBuilder();
        for (String line : scenario) {
            if (line.startsWith("  ")) {
                continue;
            }
            out.append(line).append('\n');
            if (!line.isBlank() && !line.startsWith("#")) {
                lines.clear();
                command(line.trim().split(" +"));
                lines.forEach(result -> out.append("  ").append(result).append('\n'));
            }
        }
        return out.toString();
    }

    private void command(String[] words) {
        Map<String, String> options = new LinkedHashMap<>();
        List<String> names = new ArrayList<>();
        for (String word : Arrays.copyOfRange(words, 1, words.length)) {
            int equals = word.indexOf('=');
            if (equals < 0) {
                names.add(word);
            } else {
                options.put(word.substring(0, equals), word.substring(equals + 1));
            }
        }
        if (words[0].equals("settings")) {
            settings.putAll(options);
            return;
        }
        if (replication == null) {
            start();
        }
        switch (words[0]) {
            case "brokers" -> names.forEach(name -> {
                int id = Integer.parseInt(name);
                answer(() -> register(id, options), epoch -> "registered");
                answer(() -> heartbeat(id, Map.of()), ControllerScenarios::text);
            });
            case "register" -> answer(() -> register(Integer.parseInt(names.get(0)), options), epoch -> "registered");
            case "heartbeat" -> answer(() -> heartbeat(Integer.parseInt(names.get(0)), options), ControllerScenarios::text);
            case "unregister" -> answer(() -> replication.unregisterBroker(Integer.parseInt(names.get(0))), none -> "unregistered");
            case "pass" -> pass(Long.parseLong(names.get(0)), options);
            case "topic" -> topic(names, options);
            case "config" -> config(names.get(0), options);
            case "alter" -> alter(names.get(0), names.get(1), names.get(2), options);
            case "reassign" -> reassign(names.get(0), names.get(1), options);
            case "elect" -> elect(names.get(0), names.subList(1, names.size()));
            case "directory" -> directory(Integer.parseInt(names.get(0)), names.get(1), names.get(2));
            case "balance" -> answer(replication::maybeBalancePartitionLeaders, more -> "balanced");
            case "unclean" -> answer(replication::maybeElectUncleanLeaders, more -> "elected");
            default -> throw new IllegalArgumentException(words[0]);
        }
    }

    private void start() {
        LogContext log = new LogContext();
        SnapshotRegistry registry = new SnapshotRegistry(log);
        features = new FeatureControlManager.Builder().setSnapshotRegistry(registry)
            .setQuorumFeatures(new QuorumFeatures(0, QuorumFeatures.defaultSupportedFeatureMap(true), List.of(0))).build();
        for (String feature : List.of("metadata.version", "eligible.leader.replicas.version")) {
            features.replay(new FeatureLevelRecord().setName(feature).setFeatureLevel(Short.parseShort(settings.get(feature))));
        }
        cluster = new ClusterControlManager.Builder().setClusterId("cluster").setTime(new Clock()).setSnapshotRegistry(registry)
            .setSessionTimeoutNs(TimeUnit.SECONDS.toNanos(9)).setFeatureControlManager(features)
            .setReplicaPlacer(new StripedReplicaPlacer(new Zeros()))
            .setBrokerShutdownHandler((id, clean, records) -> replication.handleBrokerShutdown(id, clean, records)).build();
        KafkaConfigSchema schema = new KafkaConfigSchema(Map.of(
            ConfigResource.Type.BROKER, new ConfigDef(KafkaConfig.configDef()), ConfigResource.Type.TOPIC, LogConfig.configDefCopy()
        ), ServerTopicConfigSynonyms.ALL_TOPIC_CONFIG_SYNONYMS);
        configs = new ConfigurationControlManager.Builder().setSnapshotRegistry(registry).setKafkaConfigSchema(schema)
            .setFeatureControl(features).build();
        replication = new ReplicationControlManager.Builder().setSnapshotRegistry(registry).setConfigurationControl(configs)
            .setClusterControl(cluster).setFeatureControl(features).build();
        cluster.activate();
    }

    /** Replays what was decided, and writes the answer and the records. */
    private <T> T answer(Supplier<ControllerResult<T>> decide, Function<T, String> text) {
        ControllerResult<T> result;
        try {
            result = decide.get();
        } catch (RuntimeException exception) {
            lines.add(Errors.forException(exception).name());
            return null;
        }
        if (!text.apply(result.response()).isEmpty()) {
            lines.addAll(Arrays.asList(text.apply(result.response()).split("\n")));
        }
        append(result.records());
        return result.response();
    }

    private void append(List<ApiMessageAndVersion> records) {
        List<String> run = new ArrayList<>();
        Class<?> kind = null;
        for (ApiMessageAndVersion record : records) {
            ApiMessage message = record.message();
            replay(message, nextOffset++);
            // Where Kafka goes through a map, the order means nothing.
            if (message.getClass() != kind) {
                run.stream().sorted().forEach(lines::add);
                run.clear();
                kind = message.getClass();
            }
            run.add("| " + text(message));
        }
        run.stream().sorted().forEach(lines::add);
    }

    private void replay(ApiMessage message, long offset) {
        if (message instanceof RegisterBrokerRecord record) {
            cluster.replay(record, offset);
        } else if (message instanceof UnregisterBrokerRecord record) {
            cluster.replay(record);
        } else if (message instanceof BrokerRegistrationChangeRecord record) {
            cluster.replay(record);
        } else if (message instanceof ConfigRecord record) {
            configs.replay(record);
        } else if (message instanceof ClearElrRecord record) {
            replication.replay(record);
        } else if (message instanceof TopicRecord record) {
            topicIds.put(record.name(), record.topicId());
            topicNames.put(record.topicId(), record.name());
            replication.replay(record);
        } else if (message instanceof PartitionRecord record) {
            replication.replay(record);
        } else {
            replication.replay((PartitionChangeRecord) message);
        }
    }

    private String text(ApiMessage message) {
        if (message instanceof RegisterBrokerRecord record) {
            return "broker " + record.brokerId() + " registered, fenced=" + record.fenced();
        } else if (message instanceof UnregisterBrokerRecord record) {
            return "broker " + record.brokerId() + " gone";
        } else if (message instanceof BrokerRegistrationChangeRecord record) {
            return "broker " + record.brokerId() + field("fenced", record.fenced(), (byte) 0)
                + field("stopping", record.inControlledShutdown(), (byte) 0)
                + (record.logDirs().isEmpty() ? "" : " directories=" + directories(record.logDirs()));
        } else if (message instanceof ConfigRecord record) {
            return "config " + record.resourceName() + " " + record.name() + "=" + (record.value() == null ? "" : record.value());
        } else if (message instanceof ClearElrRecord record) {
            return "clear eligible " + record.topicName();
        } else if (message instanceof TopicRecord record) {
            return "topic " + record.name();
        } else if (message instanceof PartitionRecord record) {
            return topicNames.get(record.topicId()) + "-" + record.partitionId() + " new leader=" + record.leader()
                + " isr=" + ids(record.isr()) + " replicas=" + ids(record.replicas())
                + " directories=" + directories(record.directories());
        }
        PartitionChangeRecord record = (PartitionChangeRecord) message;
        return topicNames.get(record.topicId()) + "-" + record.partitionId()
            + field("leader", record.leader(), -2) + field("isr", ids(record.isr()), null)
            + field("eligible", sorted(record.eligibleLeaderReplicas()), null)
            + field("last", ids(record.lastKnownElr()), null) + field("recovery", record.leaderRecoveryState(), (byte) -1)
            + field("replicas", ids(record.replicas()), null) + field("adding", ids(record.addingReplicas()), null)
            + field("removing", ids(record.removingReplicas()), null)
            + field("directories", directories(record.directories()), null);
    }

    private static String field(String name, Object value, Object unchanged) {
        return value == null || value.equals(unchanged) ? "" : " " + name + "=" + value;
    }

    private static String ids(Collection<Integer> ids) {
        return ids == null ? null : "[" + ids.stream().map(String::valueOf).collect(Collectors.joining(",")) + "]";
    }

    private static String sorted(List<Integer> ids) {
        return ids == null ? null : ids(ids.stream().sorted().toList());
    }

    /** Directories are told by their number; those with a reserved id count down from 0. */
    private static String directories(List<Uuid> ids) {
        return ids == null ? null : "[" + ids.stream()
            .map(id -> String.valueOf(id.getLeastSignificantBits() * (id.getMostSignificantBits() == 0 ? -1 : 1)))
            .collect(Collectors.joining(",")) + "]";
    }

    private static List<Integer> numbers(String text) {
        return text.equals("-") ? List.of() : Arrays.stream(text.split(",")).map(Integer::valueOf).toList();
    }

    private long epoch(int broker) {
        return cluster.brokerRegistrations().containsKey(broker) ? cluster.brokerRegistrations().get(broker).epoch() : -1;
    }

    private ControllerResult<org.apache.kafka.metadata.BrokerRegistrationReply> register(int id, Map<String, String> options) {
        BrokerRegistrationRequestData request = new BrokerRegistrationRequestData().setClusterId("cluster").setBrokerId(id)
            .setIncarnationId(new Uuid(8, ++incarnations)).setRack(options.get("rack"))
            .setPreviousBrokerEpoch(options.getOrDefault("stopped", "killed").equals("cleanly") ? epoch(id) : -1);
        numbers(options.getOrDefault("directories", String.valueOf(id))).forEach(number -> request.logDirs().add(new Uuid(7, number)));
        features.finalizedFeatures(Long.MAX_VALUE).featureMap().forEach((name, level) -> request.features().add(
            new BrokerRegistrationRequestData.Feature().setName(name).setMinSupportedVersion((short) 0).setMaxSupportedVersion(level)));
        return cluster.registerBroker(request, nextOffset, features.finalizedFeatures(Long.MAX_VALUE), true);
    }

    private ControllerResult<BrokerHeartbeatReply> heartbeat(int id, Map<String, String> options) {
        BrokerHeartbeatRequestData request = new BrokerHeartbeatRequestData().setBrokerId(id).setBrokerEpoch(epoch(id))
            .setCurrentMetadataOffset(nextOffset - 1 - Long.parseLong(options.getOrDefault("behind", "0")))
            .setWantFence(options.getOrDefault("want", "").contains("fence"))
            .setWantShutDown(options.getOrDefault("want", "").contains("stop"));
        numbers(options.getOrDefault("offline", "-")).forEach(number -> request.offlineLogDirs().add(new Uuid(7, number)));
        cluster.trackBrokerHeartbeat(id, request.brokerEpoch());
        ControllerResult<BrokerHeartbeatReply> result =
            replication.processBrokerHeartbeat(request, cluster.registerBrokerRecordOffset(id).orElse(-1));
        if (result.response().inControlledShutdown()) {
            cluster.heartbeatManager().maybeUpdateControlledShutdownOffset(id, nextOffset - 1 + result.records().size());
        }
        return result;
    }

    private static String text(BrokerHeartbeatReply reply) {
        return (reply.isFenced() ? "fenced" : "unfenced") + (reply.isCaughtUp() ? "" : ", behind")
            + (reply.inControlledShutdown() ? ", stopping" : "") + (reply.shouldShutDown() ? ", may stop" : "");
    }

    /** Time passes, in which only some brokers are heard of. */
    private void pass(long seconds, Map<String, String> options) {
        nanoseconds += TimeUnit.SECONDS.toNanos(seconds);
        numbers(options.getOrDefault("alive", "-")).forEach(id -> cluster.trackBrokerHeartbeat(id, epoch(id)));
        boolean more = true;
        while (more) {
            // Kafka writes once more that a fenced broker is fenced when its session ends, which changes nothing.
            List<String> known = cluster.brokerRegistrations().values().stream()
                .filter(broker -> broker.fenced()).map(broker -> "| broker " + broker.id() + " fenced=1").toList();
            int before = lines.size();
            more = Boolean.TRUE.equals(answer(replication::maybeFenceOneStaleBroker, any -> ""));
            lines.subList(before, lines.size()).removeAll(known);
        }
    }

    private ControllerRequestContext context(int version) {
        RequestHeaderData header = new RequestHeaderData().setRequestApiVersion((short) version);
        return new ControllerRequestContext(header, KafkaPrincipal.ANONYMOUS, OptionalLong.empty());
    }

    private void topic(List<String> names, Map<String, String> options) {
        Map<String, String> settings = new TreeMap<>(options);
        String partitions = settings.remove("partitions");
        String factor = settings.remove("factor");
        CreateTopicsRequestData.CreatableTopic topic = new CreateTopicsRequestData.CreatableTopic().setName(names.get(0))
            .setNumPartitions(partitions == null ? -1 : Integer.parseInt(partitions))
            .setReplicationFactor(factor == null ? -1 : Short.parseShort(factor));
        for (int index = 1; index < names.size(); index++) {
            topic.assignments().add(new CreateTopicsRequestData.CreatableReplicaAssignment()
                .setPartitionIndex(index - 1).setBrokerIds(numbers(names.get(index))));
        }
        settings.forEach((name, value) -> topic.configs().add(
            new CreateTopicsRequestData.CreatableTopicConfig().setName(name).setValue(value)));
        CreateTopicsRequestData request = new CreateTopicsRequestData();
        request.topics().add(topic);
        answer(() -> replication.createTopics(context(7), request, Collections.emptySet(), false),
            response -> Errors.forCode(response.topics().iterator().next().errorCode()).name());
    }

    /** Sets keys of a topic or, named "-", of all brokers; without a value they are removed. */
    private void config(String name, Map<String, String> options) {
        ConfigResource resource = name.equals("-") ? new ConfigResource(ConfigResource.Type.BROKER, "")
            : new ConfigResource(ConfigResource.Type.TOPIC, name);
        Map<String, Map.Entry<OpType, String>> changes = new TreeMap<>();
        options.forEach((key, value) -> changes.put(key, Map.entry(value.isEmpty() ? OpType.DELETE : OpType.SET, value)));
        answer(() -> configs.incrementalAlterConfigs(Map.of(resource, changes), false, false),
            response -> response.get(resource).error().name());
    }

    /**
     * A broker, or the leader, asks for another ISR: by default as one would that knows everything. "+2" is the ISR with
     * broker 2, "-2" the one without.
     */
    private void alter(String by, String name, String wanted, Map<String, String> options) {
        Uuid id = topicIds.getOrDefault(topicOf(name), new Uuid(5, 5));
        var partition = replication.getPartition(id, partitionOf(name));
        int broker = by.equals("leader") ? (partition == null ? -1 : partition.leader) : Integer.parseInt(by);
        List<Integer> isr = new ArrayList<>();
        if (wanted.length() > 1 && "+-".indexOf(wanted.charAt(0)) >= 0) {
            Integer member = Integer.valueOf(wanted.substring(1));
            Arrays.stream(partition == null ? new int[0] : partition.isr).filter(other -> other != member).forEach(isr::add);
            if (wanted.startsWith("+")) {
                isr.add(member);
            }
        } else {
            isr.addAll(numbers(wanted));
        }
        int leaderEpoch = partition == null ? 0 : partition.leaderEpoch;
        int partitionEpoch = partition == null ? 0 : partition.partitionEpoch;
        byte recovery = partition == null ? 0 : partition.leaderRecoveryState.value();
        AlterPartitionRequestData.PartitionData data = new AlterPartitionRequestData.PartitionData()
            .setPartitionIndex(partitionOf(name))
            .setLeaderEpoch(leaderEpoch + Integer.parseInt(options.getOrDefault("leader-epoch", "0")))
            .setPartitionEpoch(partitionEpoch + Integer.parseInt(options.getOrDefault("partition-epoch", "0")))
            .setLeaderRecoveryState(Byte.parseByte(options.getOrDefault("recovery", String.valueOf(recovery))));
        boolean epochs = !options.containsKey("v2");
        if (epochs) {
            int late = Integer.parseInt(options.getOrDefault("broker-epoch", "0"));
            data.setNewIsrWithEpochs(isr.stream().map(member -> new AlterPartitionRequestData.BrokerState()
                .setBrokerId(member).setBrokerEpoch(epoch(member) + (member == broker ? 0 : late))).toList());
        } else {
            data.setNewIsr(isr);
        }
        AlterPartitionRequestData request = new AlterPartitionRequestData().setBrokerId(broker)
            .setBrokerEpoch(epoch(broker) + Integer.parseInt(options.getOrDefault("own-epoch", "0")));
        request.topics().add(new AlterPartitionRequestData.TopicData().setTopicId(id).setPartitions(List.of(data)));
        answer(() -> replication.alterPartition(context(epochs ? 3 : 2), request),
            response -> text(response.topics().get(0).partitions().get(0)));
    }

    private static String text(AlterPartitionResponseData.PartitionData data) {
        return data.errorCode() != 0 ? Errors.forCode(data.errorCode()).name()
            : "leader=" + data.leaderId() + " leader-epoch=" + data.leaderEpoch() + " isr=" + ids(data.isr())
                + " recovery=" + data.leaderRecoveryState() + " partition-epoch=" + data.partitionEpoch();
    }

    private void reassign(String name, String replicas, Map<String, String> options) {
        AlterPartitionReassignmentsRequestData request = new AlterPartitionReassignmentsRequestData()
            .setAllowReplicationFactorChange(!options.containsKey("same-factor"));
        request.topics().add(new AlterPartitionReassignmentsRequestData.ReassignableTopic().setName(topicOf(name)).setPartitions(
            List.of(new AlterPartitionReassignmentsRequestData.ReassignablePartition().setPartitionIndex(partitionOf(name))
                .setReplicas(replicas.equals("cancel") ? null : numbers(replicas)))));
        answer(() -> replication.alterPartitionReassignments(request),
            response -> Errors.forCode(response.responses().get(0).partitions().get(0).errorCode()).name());
    }

    private void elect(String kind, List<String> partitions) {
        ElectLeadersRequestData request = new ElectLeadersRequestData().setElectionType((byte) (kind.equals("unclean") ? 1 : 0));
        ElectLeadersRequestData.TopicPartitionsCollection topics = new ElectLeadersRequestData.TopicPartitionsCollection();
        partitions.forEach(name -> topics.add(new ElectLeadersRequestData.TopicPartitions()
            .setTopic(topicOf(name)).setPartitions(List.of(partitionOf(name)))));
        request.setTopicPartitions(partitions.isEmpty() ? null : topics);
        answer(() -> replication.electLeaders(request), response -> response.replicaElectionResults().stream()
            .flatMap(topic -> topic.partitionResult().stream().map(partition ->
                topic.topic() + "-" + partition.partitionId() + " " + Errors.forCode(partition.errorCode()).name()))
            .sorted().collect(Collectors.joining("\n")));
    }

    /** A broker tells in which directory a replica of its lies. */
    private void directory(int broker, String name, String number) {
        AssignReplicasToDirsRequestData request = new AssignReplicasToDirsRequestData().setBrokerId(broker).setBrokerEpoch(epoch(broker));
        Uuid id = topicIds.getOrDefault(topicOf(name), new Uuid(5, 5));
        request.directories().add(new AssignReplicasToDirsRequestData.DirectoryData().setId(new Uuid(7, Long.parseLong(number))).setTopics(
            List.of(new AssignReplicasToDirsRequestData.TopicData().setTopicId(id).setPartitions(
                List.of(new AssignReplicasToDirsRequestData.PartitionData().setPartitionIndex(partitionOf(name)))))));
        answer(() -> replication.handleAssignReplicasToDirs(request), response -> Errors.forCode(
            response.directories().get(0).topics().get(0).partitions().get(0).errorCode()).name());
    }

    private static String topicOf(String name) {
        return name.substring(0, name.lastIndexOf('-'));
    }

    private static int partitionOf(String name) {
        return Integer.parseInt(name.substring(name.lastIndexOf('-') + 1));
    }

    /** No chance, so that brokers are placed the same way each time. */
    private static final class Zeros extends Random {
        @Override
        public int nextInt(int bound) {
            return 0;
        }
    }

    /** Time that passes when a scenario says so. */
    private final class Clock implements Time {
        @Override
        public long milliseconds() {
            return TimeUnit.NANOSECONDS.toMillis(nanoseconds);
        }

        @Override
        public long nanoseconds() {
            return nanoseconds;
        }

        @Override
        public void sleep(long ms) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void waitObject(Object object, Supplier<Boolean> condition, long deadlineMs) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Timer timer(long timeoutMs) {
            throw new UnsupportedOperationException();
        }
    }
}
