// A cluster for Apache Kafka's tests that is seen only through the wire protocol. The tests' helpers ask the brokers' objects
// for their configuration and metadata, so mocks answer those questions. Any other question skips the test.
package org.apache.kafka.common.test.junit;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyInt;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.doAnswer;
import static org.mockito.Mockito.doReturn;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

import java.io.DataInputStream;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.BrokerServer;
import kafka.server.ControllerServer;
import kafka.server.KafkaBroker;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.test.ClusterInstance;
import org.apache.kafka.common.test.JaasUtils;
import org.apache.kafka.common.test.api.ClusterConfig;
import org.apache.kafka.common.test.api.Type;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.metadata.LeaderAndIsr;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.fault.FaultHandlerException;
import org.opentest4j.TestAbortedException;

final class ExternalCluster implements ClusterInstance {
    private static final long WAIT_MS_MAX = 20_000;
    private static final int CONTROLLER_ID = 3000;
    private final ClusterConfig config;
    private final Type type;
    private final Map<Integer, Integer> ports = new TreeMap<>();
    private final Map<Integer, KafkaBroker> brokers = new TreeMap<>();
    private final Set<Integer> running = new TreeSet<>();
    private Nodes nodes;
    private ControllerServer controller;

    ExternalCluster(ClusterConfig config, Type type) {
        this.config = config;
        this.type = type;
    }

    private static <T> T skip(String reason) {
        throw new TestAbortedException(reason);
    }

    private static <T> T unchecked(Callable<T> call) {
        try {
            return call.call();
        } catch (RuntimeException error) {
            throw error;
        } catch (Exception error) {
            throw new IllegalStateException(error);
        }
    }

    private static void until(String what, Callable<Boolean> condition) {
        for (long deadline = System.nanoTime() + WAIT_MS_MAX * 1_000_000; !unchecked(condition); unchecked(() -> { Thread.sleep(10); return null; })) {
            if (System.nanoTime() > deadline) throw new AssertionError("in vain: " + what);
        }
    }

    // Starting and stopping.

    public void start() {
        if (nodes != null) return;
        if (config.brokerSecurityProtocol() == SecurityProtocol.SSL || config.brokerSecurityProtocol() == SecurityProtocol.SASL_SSL) skip("needs the keys of Kafka's test cluster");
        if (!config.features().isEmpty() || config.metadataVersion() != ClusterConfig.defaultBuilder().build().metadataVersion()) skip("sets Kafka's feature levels");
        nodes = unchecked(() -> Nodes.start(config));
        for (int id = 0; id < config.numBrokers(); ++id) {
            ports.put(id, nodes.port(id));
            running.add(id);
        }
        waitForReadyBrokers();
    }

    public void stop() {
        if (nodes != null) unchecked(() -> { nodes.remove(); return nodes = null; });
    }

    public void shutdownBroker(int id) {
        running.remove(id);
        unchecked(() -> { nodes.stop(id); return null; });
    }

    public void startBroker(int id) {
        if (running.add(id)) unchecked(() -> { nodes.start(id); return null; });
        waitForReadyBrokers();
    }

    // What each running broker knows.

    private Optional<MetadataResponseData> metadata(int id) {
        try (Socket socket = new Socket("localhost", ports.get(id))) {
            socket.setSoTimeout((int) WAIT_MS_MAX);
            if (config.brokerSecurityProtocol() == SecurityProtocol.SASL_PLAINTEXT) {
                byte[] login = ("\0" + JaasUtils.KAFKA_PLAIN_ADMIN + "\0" + JaasUtils.KAFKA_PLAIN_ADMIN_PASSWORD).getBytes();
                ask(socket, new SaslHandshakeRequest(new SaslHandshakeRequestData().setMechanism("PLAIN"), (short) 1));
                ask(socket, new SaslAuthenticateRequest(new SaslAuthenticateRequestData().setAuthBytes(login), (short) 1));
            }
            return Optional.of((MetadataResponseData) ask(socket, MetadataRequest.Builder.allTopics().build((short) 12)).data());
        } catch (IOException error) {
            return Optional.empty();
        }
    }

    private static AbstractResponse ask(Socket socket, AbstractRequest request) throws IOException {
        RequestHeader header = new RequestHeader(request.apiKey(), request.version(), "adapter", 1);
        ByteBuffer bytes = request.serializeWithHeader(header);
        socket.getOutputStream().write(ByteBuffer.allocate(4 + bytes.remaining()).putInt(bytes.remaining()).put(bytes).array());
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }

    private Optional<MetadataResponseTopic> topic(int id, String name) {
        return metadata(id).map(all -> all.topics().find(name));
    }

    private void untilAll(String what, Predicate<Integer> condition) {
        until(what, () -> running.stream().allMatch(condition));
    }

    public void waitForReadyBrokers() {
        untilAll("the brokers are ready", id -> metadata(id).filter(all -> running.stream().allMatch(other -> all.brokers().find(other) != null)).isPresent());
    }

    public void waitTopicCreation(String name, int partitions) {
        untilAll("the brokers know " + name, id -> topic(id, name).filter(topic -> topic.partitions().size() == partitions).isPresent());
    }

    public void waitTopicDeletion(String name) {
        untilAll("the brokers forget " + name, id -> topic(id, name).isEmpty());
    }

    public void ensureConsistentMetadata(Collection<KafkaBroker> brokers, Collection<ControllerServer> controllers) {
        until("the brokers agree", () -> running.stream().map(id -> metadata(id).map(all -> Set.copyOf(all.topics()))).distinct().count() == 1);
    }

    public void waitAcls(AclBindingFilter filter, Collection<AccessControlEntry> entries) {
        try (Admin admin = admin()) {
            until("the ACLs are " + entries, () -> admin.describeAcls(filter).values().get().stream().map(AclBinding::entry).collect(Collectors.toSet()).equals(Set.copyOf(entries)));
        }
    }

    // The mocks.

    private static <T> T opaque(Class<T> type) {
        return mock(type, withSettings().stubOnly().defaultAnswer(call -> call.getMethod().getName().equals("toString") ? type.getName()
            : skip("looks into a broker: " + type.getSimpleName() + "." + call.getMethod().getName())));
    }

    // Tests create the internal topics, and accept that they exist already. Only Millrace's brokers may create them.
    public Admin admin(Map<String, Object> settings, boolean usesController) {
        Admin real = ClusterInstance.super.admin(settings, usesController);
        if (nodes instanceof Nodes.Kafka) return real;
        return (Admin) Proxy.newProxyInstance(Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, (proxy, method, arguments) -> {
            if (method.getName().equals("createTopics")) {
                for (Object topic : (Collection<?>) arguments[0]) {
                    String name = ((NewTopic) topic).name();
                    if (name.equals("__consumer_offsets")) real.listConsumerGroupOffsets("adapter").all().get();
                    if (name.equals("__transaction_state")) real.describeTransactions(List.of("adapter")).all().toCompletionStage().handle((all, error) -> 0).toCompletableFuture().get();
                }
            }
            try {
                return method.invoke(real, arguments);
            } catch (InvocationTargetException error) {
                throw error.getCause();
            }
        });
    }

    private KafkaBroker broker(int id) {
        Map<String, String> properties = new HashMap<>(config.serverProperties());
        properties.putAll(Map.of("node.id", "" + id, "process.roles", "broker", "controller.listener.names", "CONTROLLER",
                                 "controller.quorum.voters", CONTROLLER_ID + "@localhost:1", "listeners", clientListener().value() + "://localhost:" + ports.get(id),
                                 "inter.broker.listener.name", clientListener().value(), "listener.security.protocol.map", clientListener().value() + ":PLAINTEXT,CONTROLLER:PLAINTEXT"));
        KRaftMetadataCache cache = opaque(KRaftMetadataCache.class);
        doAnswer(call -> topic(id, call.getArgument(0)).map(topic -> topic.partitions().size())).when(cache).numPartitions(any());
        doAnswer(call -> topic(id, call.getArgument(0)).flatMap(topic -> topic.partitions().stream()
            .filter(partition -> partition.partitionIndex() == call.<Integer>getArgument(1)).findAny())
            .map(partition -> new LeaderAndIsr(partition.leaderId(), partition.isrNodes()))).when(cache).getLeaderAndIsr(any(), anyInt());
        SocketServer sockets = opaque(SocketServer.class);
        doReturn(ports.get(id)).when(sockets).boundPort(any());
        GroupCoordinator groups = opaque(GroupCoordinator.class);
        doReturn(Map.of("cleanup.policy", "compact")).when(groups).groupMetadataTopicConfigs();
        BrokerServer broker = opaque(BrokerServer.class);
        doReturn(new KafkaConfig(properties, false)).when(broker).config();
        doReturn(cache).when(broker).metadataCache();
        doReturn(sockets).when(broker).socketServer();
        doReturn(groups).when(broker).groupCoordinator();
        doReturn(ports.get(id)).when(broker).boundPort(any());
        doReturn(mock(SharedServer.class, RETURNS_DEEP_STUBS)).when(broker).sharedServer();  // It has applied offset 0.
        doAnswer(call -> !running.contains(id)).when(broker).isShutdown();
        return broker;
    }

    public Map<Integer, KafkaBroker> brokers() {
        for (int id : ports.keySet()) brokers.computeIfAbsent(id, this::broker);
        return brokers;
    }

    public Map<Integer, ControllerServer> controllers() {
        if (controller == null) {
            Controller topics = opaque(Controller.class);
            doAnswer(call -> CompletableFuture.completedFuture(metadata(running.iterator().next()).orElseThrow().topics().stream()
                .collect(Collectors.toMap(MetadataResponseTopic::name, MetadataResponseTopic::topicId)))).when(topics).findAllTopicIds(any());
            controller = opaque(ControllerServer.class);
            doReturn(topics).when(controller).controller();
            doReturn(mock(KafkaRaftManager.class, RETURNS_DEEP_STUBS)).when(controller).raftManager();  // Its log ends at offset 0.
        }
        return Map.of(CONTROLLER_ID, controller);
    }

    // The facts.

    public Type type() { return type; }
    public ClusterConfig config() { return config; }
    public boolean started() { return nodes != null; }
    public boolean stopped() { return nodes == null; }
    public String clusterId() { return nodes.clusterId(); }
    public Set<Integer> brokerIds() { return ports.keySet(); }
    public Set<Integer> controllerIds() { return Set.of(CONTROLLER_ID); }
    public List<Integer> brokerBoundPorts() { return List.copyOf(ports.values()); }
    public ListenerName clientListener() { return config.brokerListenerName(); }
    public String bootstrapServers() { return ports.values().stream().map(port -> "localhost:" + port).collect(Collectors.joining(",")); }
    public Map<String, Object> setClientSslConfig(Map<String, Object> settings) { return settings; }
    public Set<GroupProtocol> supportedGroupProtocols() { return Set.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER); }
    public Optional<FaultHandlerException> firstFatalException() { return Optional.empty(); }
    public Optional<FaultHandlerException> firstNonFatalException() { return Optional.empty(); }

    public String bootstrapControllers() { return skip("connects to a controller"); }
    public ListenerName controllerListenerName() { return skip("connects to a controller"); }
    public List<Integer> controllerBoundPorts() { return skip("connects to a controller"); }
    public List<Authorizer> authorizers() { return skip("looks into a broker: its authorizer"); }
    public void restartBroker(int id, Map<String, Object> properties) { skip("changes the file of a broker"); }
    public void restartBrokersWithSwappedClientListenerPorts(int one, int other) { skip("changes the file of a broker"); }
}
