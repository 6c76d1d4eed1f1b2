// Clients that send, poll and run transactions at random, and write each operation to history.jsonl; see checker.py.
// Once the file "stop" exists, they end, and one more consumer reads all partitions from the start.

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.FileReader;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;

public class Workload {
    static final String TOPIC = "history";
    static final int STEPS_MAX = 6;
    static final Duration POLL = Duration.ofMillis(30), PATIENCE = Duration.ofSeconds(8), LAST_READ = Duration.ofMinutes(3);
    static final Properties settings = new Properties();
    static final AtomicLong values = new AtomicLong();
    static final ObjectMapper json = new ObjectMapper();
    static PrintStream history;
    static List<TopicPartition> partitions;

    public static void main(String[] arguments) throws Exception {
        settings.load(new FileReader(arguments[0]));
        long seed = take("seed");
        partitions = IntStream.range(0, (int) take("partitions")).mapToObj(index -> new TopicPartition(TOPIC, index)).toList();
        history = new PrintStream("history.jsonl");
        List<Thread> threads = new ArrayList<>();
        for (int number = 0, count = (int) take("clients"); number < count; ++number) {
            int slot = number;
            threads.add(new Thread(() -> work(slot, new Random(seed * 100 + slot))));
        }
        threads.forEach(Thread::start);
        for (Thread thread : threads) thread.join();
        readAll();
        System.exit(0);
    }

    static long take(String name) {
        return Long.parseLong((String) settings.remove(name));
    }

    static boolean isStopped() {
        return Files.exists(Path.of("stop"));
    }

    // After an error or a crash, a new client takes the place of the old one, with the same transactional ID.
    static void work(int slot, Random random) {
        for (int life = 0; !isStopped(); ++life) {
            try (Client client = new Client(slot, life, random)) {
                client.run();
            } catch (Exception error) {
                System.out.println("client " + slot + "-" + life + " ends: " + error);
            }
        }
    }

    static KafkaConsumer<Long, Long> consumer(Map<String, Object> more) {
        Properties all = with(Map.of("isolation.level", "read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", "false",
                                     "fetch.max.wait.ms", "100", "default.api.timeout.ms", "" + PATIENCE.toMillis(), "request.timeout.ms", "3000"));
        all.putAll(more);
        return new KafkaConsumer<>(all, new LongDeserializer(), new LongDeserializer());
    }

    static Properties with(Map<String, Object> more) {
        Properties all = new Properties();
        all.putAll(settings);
        all.putAll(more);
        return all;
    }

    static List<Object> read(ConsumerRecord<Long, Long> record) {
        return List.of("read", record.partition(), record.offset(), record.value());
    }

    static void write(String client, String kind, String outcome, List<Object> steps) throws Exception {
        history.println(json.writeValueAsString(Map.of("client", client, "kind", kind, "outcome", outcome, "steps", steps)));
    }

    // The ends are those of read_uncommitted, so a transaction that never ends makes this fail.
    static void readAll() throws Exception {
        long deadline = System.nanoTime() + LAST_READ.toNanos();
        try (var reader = consumer(Map.of()); var all = consumer(Map.of("isolation.level", "read_uncommitted"))) {
            Map<TopicPartition, Long> ends = all.endOffsets(partitions, LAST_READ);
            reader.assign(partitions);
            while (partitions.stream().anyMatch(partition -> reader.position(partition, LAST_READ) < ends.get(partition))) {
                if (System.nanoTime() > deadline) throw new TimeoutException("read_committed does not reach " + ends);
                List<Object> steps = new ArrayList<>();
                reader.poll(POLL).forEach(record -> steps.add(read(record)));
                if (!steps.isEmpty()) write("last", "last", "done", steps);
            }
        }
    }

    // A third of the clients has no transactions. Another third are members of a group, whose offsets they commit in their
    // transactions. The others assign partitions to themselves.
    static class Client implements AutoCloseable, ConsumerRebalanceListener {
        final String name, kind;
        final Random random;
        final KafkaProducer<Long, Long> producer;
        final KafkaConsumer<Long, Long> consumer;
        final Map<TopicPartition, OffsetAndMetadata> polled = new HashMap<>();
        final Map<List<Object>, Future<RecordMetadata>> sent = new IdentityHashMap<>();
        List<Object> steps = new ArrayList<>();
        boolean hasLostPolled;

        Client(int slot, int life, Random random) {
            this.random = random;
            name = slot + "-" + life;
            kind = List.of("plain", "transaction", "member").get(slot % 3);
            // Short timeouts make clients give up requests that may still arrive.
            Properties own = with(Map.of("request.timeout.ms", "1500", "delivery.timeout.ms", "" + PATIENCE.toMillis(), "linger.ms", "0",
                                         "max.block.ms", "" + PATIENCE.toMillis(), "batch.size", "" + random.nextInt(2) * 16384));
            if (!kind.equals("plain")) own.putAll(Map.of("transactional.id", "client-" + slot, "transaction.timeout.ms", "10000"));
            producer = new KafkaProducer<>(own, new LongSerializer(), new LongSerializer());
            Map<String, Object> more = new HashMap<>(Map.of("max.poll.records", "50"));
            if (kind.equals("member")) more.putAll(Map.of("group.id", "members", "group.protocol", random.nextBoolean() ? "consumer" : "classic"));
            if ("classic".equals(more.get("group.protocol"))) more.putAll(Map.of("session.timeout.ms", "6000", "heartbeat.interval.ms", "500"));
            consumer = consumer(more);
        }

        void run() throws Exception {
            if (!kind.equals("plain")) producer.initTransactions();
            if (kind.equals("member")) consumer.subscribe(List.of(TOPIC), this);
            else assign();
            while (!isStopped()) {
                if (!kind.equals("member") && random.nextInt(100) == 0) assign();
                operate();
                Thread.sleep(random.nextInt(40));
            }
        }

        // Near the end of the logs, transactions are still open and records may not be committed yet.
        void assign() {
            List<TopicPartition> chosen = partitions.stream().filter(partition -> random.nextInt(3) > 0).toList();
            if (chosen.isEmpty()) chosen = partitions;
            consumer.assign(chosen);
            consumer.endOffsets(chosen).forEach((partition, end) -> consumer.seek(partition, Math.max(0, end - random.nextInt(100))));
            onPartitionsAssigned(chosen);
        }

        void operate() throws Exception {
            String outcome = kind.equals("plain") ? "unknown" : "failed";
            try {
                if (!kind.equals("plain")) producer.beginTransaction();
                for (int count = 1 + random.nextInt(STEPS_MAX); count > 0; --count) {
                    if (random.nextBoolean()) send();
                    else poll();
                }
                if (random.nextInt(1000) == 0) throw new IllegalStateException("a planned crash");
                if (kind.equals("plain")) {
                    producer.flush();
                } else if (hasLostPolled || random.nextInt(10) == 0) {
                    if (!hasLostPolled && random.nextBoolean()) sendOffsets();
                    abort();
                    return;
                } else {
                    sendOffsets();
                    outcome = "unknown";
                    producer.commitTransaction();
                }
                outcome = "done";
            } finally {
                finish(outcome);
            }
        }

        void send() {
            int partition = random.nextInt(partitions.size());
            long value = values.incrementAndGet();
            List<Object> step = new ArrayList<>(List.of("send", partition, -1L, value));
            steps.add(step);
            sent.put(step, producer.send(new ProducerRecord<>(TOPIC, partition, null, value)));
        }

        void poll() {
            for (ConsumerRecord<Long, Long> record : consumer.poll(POLL)) {
                steps.add(read(record));
                polled.put(new TopicPartition(TOPIC, record.partition()), new OffsetAndMetadata(record.offset() + 1));
            }
        }

        void sendOffsets() {
            if (kind.equals("member") && !polled.isEmpty()) producer.sendOffsetsToTransaction(polled, consumer.groupMetadata());
        }

        void abort() {
            if (random.nextBoolean()) producer.flush();
            producer.abortTransaction();
            if (!kind.equals("member")) return;
            var own = consumer.assignment();
            var committed = consumer.committed(own);
            for (TopicPartition partition : own) consumer.seek(partition, committed.get(partition) == null ? 0 : committed.get(partition).offset());
            onPartitionsAssigned(own);
        }

        void finish(String outcome) throws Exception {
            for (var each : sent.entrySet()) {
                try {
                    each.getKey().set(2, each.getValue().get(outcome.equals("done") ? PATIENCE.toMillis() : 0, TimeUnit.MILLISECONDS).offset());
                } catch (ExecutionException | TimeoutException error) {
                    if (kind.equals("plain")) System.out.println("client " + name + " has no offset: " + error);
                }
            }
            write(name, kind, outcome, steps);
            steps = new ArrayList<>();
            sent.clear();
            polled.clear();
            hasLostPolled = false;
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> assigned) {
            assigned.forEach(partition -> steps.add(List.of("seek", partition.partition())));
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> revoked) {
            hasLostPolled |= revoked.stream().anyMatch(polled::containsKey);
        }

        // It ends no transaction, and waits for no response.
        @Override
        public void close() {
            producer.close(Duration.ZERO);
            consumer.close(CloseOptions.timeout(Duration.ofSeconds(1)));
        }
    }
}
