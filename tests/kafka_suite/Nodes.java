// The brokers of one test, with IDs from 0. The system property "broker" names Millrace's program. Without it, they are
// Apache Kafka's, which shows whether a failure is the fault of this adapter.
package org.apache.kafka.common.test.junit;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.JaasUtils;
import org.apache.kafka.common.test.KafkaClusterTestKit;
import org.apache.kafka.common.test.TestKitNodes;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.utils.Utils;

interface Nodes {
    int port(int broker);

    String clusterId();

    void start(int broker) throws Exception;

    void stop(int broker) throws Exception;

    void remove() throws Exception;

    static Nodes start(ClusterConfig config) throws Exception {
        return System.getProperty("broker") == null ? new Kafka(config) : new Millrace(config);
    }

    final class Millrace implements Nodes {
        private static final Set<String> PROPERTIES = Set.copyOf(List.of(System.getProperty("properties").split(",")));
        private static final int[] PORTS = List.of(System.getProperty("ports").split(",")).stream().mapToInt(Integer::parseInt).toArray();
        private static final int STOP_SECONDS_MAX = 20;
        private final ClusterConfig config;
        private final String clusterId = Uuid.randomUuid().toString();
        private final Path directory = Files.createTempDirectory("cluster");
        private final Map<Integer, Process> processes = new HashMap<>();

        Millrace(ClusterConfig config) throws IOException {
            this.config = config;
            for (int broker = 0; broker < config.numBrokers(); ++broker) start(broker);
        }

        public int port(int broker) {
            return PORTS[3 * broker];
        }

        public String clusterId() {
            return clusterId;
        }

        public void start(int broker) throws IOException {
            String listener = config.brokerListenerName().value();
            int voters = config.numBrokers() < 3 ? 1 : config.numBrokers();
            Map<String, String> all = new HashMap<>(Map.of(
                "node.id", "" + broker, "millrace.cluster.id", clusterId, "listeners", listener + "://localhost:" + port(broker),
                "listener.security.protocol.map", listener + ":" + config.brokerSecurityProtocol(),
                "millrace.rpc.listener", "127.0.0.1:" + PORTS[3 * broker + 1], "millrace.http.listener", "127.0.0.1:" + PORTS[3 * broker + 2],
                "controller.quorum.voters", IntStream.range(0, voters).mapToObj(id -> id + "@127.0.0.1:" + PORTS[3 * id + 1]).collect(Collectors.joining(","))));
            if (config.brokerSecurityProtocol() == SecurityProtocol.SASL_PLAINTEXT) {
                all.putAll(Map.of("sasl.enabled.mechanisms", "PLAIN", "super.users", "User:" + JaasUtils.KAFKA_PLAIN_ADMIN,
                                  "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "sasl.jaas.config",
                                  "org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=\"%s\" user_%s=\"%s\";".formatted(
                                      JaasUtils.KAFKA_PLAIN_ADMIN, JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD, JaasUtils.KAFKA_PLAIN_USER1, JaasUtils.KAFKA_PLAIN_USER1_PASSWORD)));
            }
            all.putAll(config.serverProperties());
            all.putAll(config.perServerOverrideProperties().getOrDefault(broker, Map.of()));
            List<String> command = new ArrayList<>(List.of(System.getProperty("broker"), "--data-dir", directory + "/" + broker));
            all.forEach((name, value) -> {
                if (PROPERTIES.contains(name.replaceFirst("^listener\\.name\\.\\w+\\.([\\w-]+\\.(?=sasl\\.jaas))?", ""))) command.addAll(List.of("--set", name + "=" + value));
            });
            processes.put(broker, new ProcessBuilder(command).redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(new File("brokers.log"))).start());
        }

        public void stop(int broker) throws InterruptedException {
            Process process = processes.remove(broker);
            if (process == null) return;
            process.destroy();
            if (!process.waitFor(STOP_SECONDS_MAX, TimeUnit.SECONDS)) process.destroyForcibly().waitFor();
        }

        public void remove() throws Exception {
            List<Process> ended = processes.values().stream().filter(process -> !process.isAlive()).toList();
            for (Process process : processes.values()) process.destroyForcibly().waitFor();
            Utils.delete(directory.toFile());
            if (ended.isEmpty()) return;
            List<String> log = Files.readAllLines(Path.of("brokers.log"));
            throw new AssertionError("a broker has exited with " + ended.get(0).exitValue() + ": " + log.get(log.size() - 1));
        }
    }

    final class Kafka implements Nodes {
        private final KafkaClusterTestKit kit;

        Kafka(ClusterConfig config) throws Exception {
            var builder = new KafkaClusterTestKit.Builder(new TestKitNodes.Builder().setNumControllerNodes(1).setNumBrokerNodes(config.numBrokers())
                .setNumDisksPerBroker(config.numDisksPerBroker())
                .setPerServerProperties(config.perServerOverrideProperties()).setBrokerListenerName(config.brokerListenerName())
                .setBrokerSecurityProtocol(config.brokerSecurityProtocol()).setControllerSecurityProtocol(config.controllerSecurityProtocol()).build());
            builder.setConfigProp("sasl.mechanism.inter.broker.protocol", "PLAIN");
            config.serverProperties().forEach(builder::setConfigProp);
            kit = builder.build();
            kit.format();
            kit.startup();
        }

        public int port(int broker) {
            return kit.brokers().get(broker).boundPort(kit.nodes().brokerListenerName());
        }

        public String clusterId() {
            return kit.nodes().clusterId();
        }

        public void start(int broker) {
            kit.brokers().get(broker).startup();
        }

        public void stop(int broker) {
            kit.brokers().get(broker).shutdown();
        }

        public void remove() throws Exception {
            kit.close();
        }
    }
}
