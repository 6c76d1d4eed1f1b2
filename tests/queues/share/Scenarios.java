import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RENEW;

import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.*;
import java.util.stream.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.*;

/**
 * Scenarios of KafkaShareConsumer for share_java_test.py. Each line of the input has a scenario, the brokers, and the name of
 * both a topic and a group. The answer is a line with "passed" or the failure. The values of all records are numbers.
 */
public class Scenarios {
  static final Duration POLL = Duration.ofMillis(100), WAIT_MAX = Duration.ofSeconds(90);
  static final String EXPLICIT = "share.acknowledgement.mode=explicit";

  final String bootstrap, name;
  final long deadline = System.nanoTime() + WAIT_MAX.toNanos();

  Scenarios(String bootstrap, String name) {
    this.bootstrap = bootstrap;
    this.name = name;
  }

  public static void main(String[] arguments) throws Exception {
    for (var input = new Scanner(System.in); input.hasNext(); ) {
      try {
        Scenarios.class.getDeclaredMethod(input.next()).invoke(new Scenarios(input.next(), input.next()));
        System.out.println("passed");
      } catch (java.lang.reflect.InvocationTargetException failure) {
        failure.getCause().printStackTrace();
        System.out.println(failure.getCause().toString().replace('\n', ' '));
      }
    }
  }

  void implicit() throws Exception {
    int written = 0;
    for (var codec : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
      write(written, written += 1000, "compression.type=" + codec);
    }
    int total = written;
    var taken = new ConcurrentLinkedQueue<Integer>();
    inThreads(3, () -> {
      try (var consumer = consumer()) {
        while (taken.size() < total) taken.addAll(numbers(poll(consumer)));
        commit(consumer);
      }
    });
    expect(range(0, total), taken.stream().sorted().toList());
  }

  void explicit() throws Exception {
    write(0, 30);
    try (var consumer = consumer(EXPLICIT)) {
      var kinds = List.of(ACCEPT, RELEASE, REJECT);
      var taken = take(consumer, 40, record -> delivery(record) == 1 ? kinds.get(number(record) % 3) : ACCEPT);
      expect(range(0, 30), ofDelivery(1, taken));
      expect(range(0, 30).stream().filter(number -> number % 3 == 1).toList(), ofDelivery(2, taken));
    }
  }

  void close() throws Exception {
    write(0, 10);
    try (var consumer = consumer(EXPLICIT)) {
      next(consumer).subList(0, 4).forEach(consumer::acknowledge);
    }
    try (var consumer = consumer(EXPLICIT)) {
      expect(range(4, 10), ofDelivery(2, take(consumer, 6, record -> ACCEPT)));
    }
  }

  /** Holds a record for twice the duration of a lock. */
  void renew() throws Exception {
    write(0, 1);
    try (var consumer = consumer(EXPLICIT)) {
      take(consumer, 1, record -> RENEW);
      long end = System.nanoTime() + 2_000_000L * consumer.acquisitionLockTimeoutMs().orElseThrow();
      while (System.nanoTime() < end) {
        Thread.sleep(POLL.toMillis());
        expect(List.of(0), ofDelivery(1, take(consumer, 1, record -> RENEW)));
      }
      expect(List.of(0), ofDelivery(1, take(consumer, 1, record -> ACCEPT)));
    }
  }

  void expiry() throws Exception {
    write(0, 1);
    try (var slow = consumer(EXPLICIT); var other = consumer(EXPLICIT)) {
      var held = next(slow).get(0);
      var again = next(other);
      expect(List.of(0), ofDelivery(2, again));
      slow.acknowledge(held);
      var errors = slow.commitSync(WAIT_MAX).values().stream().flatMap(Optional::stream);
      expect(List.of("InvalidRecordStateException"), errors.map(error -> error.getClass().getSimpleName()).toList());
      other.acknowledge(again.get(0));
      commit(other);
    }
  }

  void batchOptimized() throws Exception {
    write(0, 100);
    try (var consumer = consumer("max.poll.records=10", "share.acquire.mode=batch_optimized")) {
      expect(range(0, 100), numbers(next(consumer)));
      commit(consumer);
    }
  }

  void recordLimit() throws Exception {
    write(0, 100, "compression.type=lz4");
    try (var consumer = consumer("max.poll.records=10", "share.acquire.mode=record_limit")) {
      for (int first = 0; first < 100; first += 10) expect(range(first, first + 10), numbers(next(consumer)));
      commit(consumer);
    }
  }

  /** Every seventh record is released once, and no later record of its key may overtake it. */
  void order() throws Exception {
    write(0, 200);
    write(200, 400, "compression.type=zstd");
    var accepted = new ConcurrentLinkedQueue<Integer>();
    inThreads(3, () -> {
      try (var consumer = consumer(EXPLICIT, "max.poll.records=4", "share.acquire.mode=record_limit")) {
        while (accepted.size() < 400) {
          for (var record : poll(consumer)) {
            boolean fails = number(record) % 7 == 0 && delivery(record) == 1;
            if (!fails) accepted.add(number(record));
            consumer.acknowledge(record, fails ? RELEASE : ACCEPT);
          }
        }
        commit(consumer);
      }
    });
    var byKey = Collectors.groupingBy(Scenarios::key);
    expect(range(0, 400).stream().collect(byKey), accepted.stream().collect(byKey));
  }

  /** Record 1 is rejected, and record 2 reaches the limit of two deliveries. */
  void deadLetters() throws Exception {
    write(0, 3);
    try (var consumer = consumer(EXPLICIT)) {
      take(consumer, 4, record -> List.of(ACCEPT, REJECT, RELEASE).get(number(record)));
    }
    try (var consumer = consumer(EXPLICIT, "group.id=inspectors." + name)) {
      consumer.subscribe(List.of("dlq." + name));
      var letters = new HashSet<List<String>>();
      for (var letter : take(consumer, 2, record -> ACCEPT)) {
        var headers = Stream.of("topic", "partition", "offset", "group", "delivery.count")
            .map(header -> new String(letter.headers().lastHeader("__dlq.errors." + header).value()));
        letters.add(Stream.concat(Stream.of(letter.key(), letter.value()), headers).toList());
      }
      expect(Set.of(List.of(key(1), "1", name, "0", "1", name, "1"), List.of(key(2), "2", name, "0", "2", name, "2")), letters);
    }
  }

  void readCommitted() throws Exception {
    transactions(range(0, 10), range(20, 31));
  }

  void readUncommitted() throws Exception {
    transactions(range(0, 30), range(30, 31));
  }

  /** Commits ten records, aborts ten, and leaves ten open at first. The last record is outside of any transaction. */
  void transactions(List<Integer> whileOpen, List<Integer> afterwards) throws Exception {
    try (var producer = producer("transactional.id=" + name); var consumer = consumer(EXPLICIT)) {
      producer.initTransactions();
      for (int first : List.of(0, 10, 20)) {
        producer.beginTransaction();
        send(producer, first, first + 10);
        if (first == 0) producer.commitTransaction();
        if (first == 10) producer.abortTransaction();
      }
      expect(whileOpen, numbers(take(consumer, whileOpen.size(), record -> ACCEPT)));
      expect(List.of(), poll(consumer));
      producer.commitTransaction();
      write(30, 31);
      expect(afterwards, numbers(take(consumer, afterwards.size(), record -> ACCEPT)));
    }
  }

  Map<String, Object> settings(Map<String, Object> usual, String... more) {
    var all = new HashMap<>(usual);
    all.put("bootstrap.servers", bootstrap);
    for (var setting : more) all.put(setting.split("=")[0], setting.split("=")[1]);
    return all;
  }

  /** Only a flush or a full batch sends records, so that batches do not depend on timing. */
  Producer<String, String> producer(String... more) {
    return new KafkaProducer<>(settings(Map.of("linger.ms", 60_000), more), new StringSerializer(), new StringSerializer());
  }

  void write(int first, int end, String... more) throws Exception {
    try (var producer = producer(more)) {
      send(producer, first, end);
    }
  }

  void send(Producer<String, String> producer, int first, int end) throws Exception {
    var sent = range(first, end).stream().map(number -> producer.send(new ProducerRecord<>(name, key(number), "" + number))).toList();
    producer.flush();
    for (var one : sent) one.get();
  }

  ShareConsumer<String, String> consumer(String... more) {
    var all = settings(Map.of("group.id", name, "fetch.max.wait.ms", 100), more);
    var consumer = new KafkaShareConsumer<>(all, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    return consumer;
  }

  List<ConsumerRecord<String, String>> poll(ShareConsumer<String, String> consumer) {
    if (System.nanoTime() > deadline) throw new AssertionError("the records did not arrive within " + WAIT_MAX);
    return StreamSupport.stream(consumer.poll(POLL).spliterator(), false).toList();
  }

  List<ConsumerRecord<String, String>> next(ShareConsumer<String, String> consumer) {
    return Stream.generate(() -> poll(consumer)).filter(records -> !records.isEmpty()).findFirst().orElseThrow();
  }

  List<ConsumerRecord<String, String>> take(
      ShareConsumer<String, String> consumer, int count, Function<ConsumerRecord<String, String>, AcknowledgeType> decide) {
    var taken = new ArrayList<ConsumerRecord<String, String>>();
    while (taken.size() < count) {
      for (var record : next(consumer)) {
        taken.add(record);
        consumer.acknowledge(record, decide.apply(record));
      }
      commit(consumer);
    }
    expect(count, taken.size());
    return taken;
  }

  static void commit(ShareConsumer<String, String> consumer) {
    consumer.commitSync(WAIT_MAX).values().forEach(error -> expect(Optional.empty(), error));
  }

  static void inThreads(int count, Runnable work) throws Exception {
    var pool = Executors.newFixedThreadPool(count);
    try {
      for (var one : pool.invokeAll(Collections.nCopies(count, Executors.callable(work)))) one.get();
    } finally {
      pool.shutdown();
    }
  }

  static String key(int number) {
    return "key-" + number % 20;
  }

  static int number(ConsumerRecord<String, String> record) {
    return Integer.parseInt(record.value());
  }

  static int delivery(ConsumerRecord<String, String> record) {
    return record.deliveryCount().orElseThrow();
  }

  static List<Integer> numbers(List<ConsumerRecord<String, String>> records) {
    return records.stream().map(Scenarios::number).toList();
  }

  static List<Integer> ofDelivery(int count, List<ConsumerRecord<String, String>> records) {
    return numbers(records.stream().filter(record -> delivery(record) == count).toList());
  }

  static List<Integer> range(int first, int end) {
    return IntStream.range(first, end).boxed().toList();
  }

  static void expect(Object expected, Object found) {
    if (!expected.equals(found)) throw new AssertionError(String.format("expected %.1000s, found %.1000s", expected, found));
  }
}
