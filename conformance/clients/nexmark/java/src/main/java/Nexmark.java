import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;

/** `Nexmark SERVERS`: runs the commands on its standard input, and answers each with a line of JSON (README.md). */
public class Nexmark {
    public static void main(String[] arguments) throws Exception {
        var lines = new BufferedReader(new InputStreamReader(System.in));
        KafkaStreams streams = null;
        for (String line; (line = lines.readLine()) != null; ) {
            var command = Model.JSON.readTree(line);
            switch (command.get("do").asText()) {
                case "start" -> streams = start(arguments[0], command);
                case "status" -> {}
                case "stop" -> {
                    streams.close(CloseOptions.groupMembershipOperation(GroupMembershipOperation.LEAVE_GROUP));
                    streams = null;
                }
                default -> throw new IllegalArgumentException(line);
            }
            var hasStandby = streams != null && streams.metadataForLocalThreads().stream().anyMatch(it -> !it.standbyTasks().isEmpty());
            System.out.println("{\"has_standby\": " + hasStandby + "}");
        }
    }

    static KafkaStreams start(String servers, JsonNode command) throws InterruptedException {
        var name = command.get("name").asText();
        var settings = new Properties();
        settings.put("bootstrap.servers", servers);
        settings.put("application.id", name);
        command.get("settings").properties().forEach(it -> settings.put(it.getKey(), it.getValue().asText()));
        var app = new StreamsBuilder();
        new Queries(app, name).add(command.get("query").asText());
        var streams = new KafkaStreams(app.build(), settings);
        var running = new CountDownLatch(1);
        streams.setStateListener((state, before) -> {
            if (state == KafkaStreams.State.RUNNING) running.countDown();
            if (state == KafkaStreams.State.ERROR) Runtime.getRuntime().halt(1);
        });
        streams.start();
        running.await();
        return streams;
    }
}
