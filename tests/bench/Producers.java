import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Load through Apache Kafka's own producer, for beside_kafka.py. One JVM serves all runs, so that it is equally warm for
 * both brokers. Each line of input asks for a run, and gets a JSON object as its answer:
 *
 * <pre>
 * BOOTSTRAP TOPIC transactions RECORDS SECONDS          one transaction after the other, with records of 100 bytes
 * BOOTSTRAP TOPIC plain|idempotent|transactional RECORDS  records of 1 KiB; a transaction ends every 100 ms
 * </pre>
 */
public class Producers implements AutoCloseable {
  static final long COMMIT_EVERY_NS = 100_000_000; // as Kafka Streams does
  static final byte[] SMALL = new byte[100], LARGE = new byte[1024];
  static final int BATCH_BYTES = 256 * 1024;

  final KafkaProducer<byte[], byte[]> producer;
  final String topic;
  final boolean transactional;
  final int partitions;
  volatile Exception failure;

  Producers(String bootstrap, String topic, String mode) throws Exception {
    this.topic = topic;
    transactional = mode.startsWith("transaction");
    var settings = new HashMap<String, Object>(
        Map.of("bootstrap.servers", bootstrap, "enable.idempotence", !mode.equals("plain"), "batch.size", BATCH_BYTES));
    if (transactional) settings.put("transactional.id", topic);
    producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    partitions = producer.partitionsFor(topic).size();
    if (transactional) producer.initTransactions();
    begin(); // connects to all leaders before the clock runs
    for (int i = 0; i < partitions; i++) send(i, SMALL);
    end();
  }

  void begin() {
    if (transactional) producer.beginTransaction();
  }

  void send(int number, byte[] value) {
    producer.send(new ProducerRecord<>(topic, number % partitions, null, value), (done, error) -> {
      if (error != null) failure = error;
    });
  }

  void end() throws Exception {
    if (transactional) producer.commitTransaction();
    else producer.flush();
    if (failure != null) throw failure;
  }

  /** The time of a commit includes the delivery of the records that the producer still holds. */
  String transactions(int records, int seconds) throws Exception {
    var commits = new ArrayList<Long>();
    long start = System.nanoTime();
    while (System.nanoTime() - start < seconds * 1e9) {
      begin();
      for (int i = 0; i < records; i++) send(i, SMALL);
      long before = System.nanoTime();
      end();
      commits.add(System.nanoTime() - before);
    }
    double rate = commits.size() * 1e9 / (System.nanoTime() - start);
    commits.sort(null);
    return "{\"per_s\":" + rate + ",\"p99_ms\":" + commits.get(commits.size() * 99 / 100) / 1e6 + "}";
  }

  String throughput(int records) throws Exception {
    long start = System.nanoTime(), begun = start;
    begin();
    for (int i = 0; i < records; i++) {
      send(i, LARGE);
      if (System.nanoTime() - begun > COMMIT_EVERY_NS && transactional) {
        end();
        begin();
        begun = System.nanoTime();
      }
    }
    end();
    return "{\"mb_per_s\":" + 1e3 * records * LARGE.length / (System.nanoTime() - start) + "}";
  }

  @Override
  public void close() {
    producer.close();
  }

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      String bootstrap = input.next(), topic = input.next(), mode = input.next();
      try (var load = new Producers(bootstrap, topic, mode)) {
        int records = input.nextInt();
        System.out.println(mode.equals("transactions") ? load.transactions(records, input.nextInt()) : load.throughput(records));
      }
    }
  }
}
