import java.io.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Does what work() in share_faults_test.py does, with KafkaShareConsumer. It runs until it is killed. */
public class Worker {
  public static void main(String[] arguments) throws IOException {
    var settings = new Properties();
    settings.load(new FileReader(arguments[0]));
    var journal = new FileOutputStream((String) settings.remove("journal"), true);
    int releaseEvery = Integer.parseInt((String) settings.remove("release.every"));
    var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(settings.getProperty("group.id")));
    while (true) {
      var accepted = new HashMap<Integer, List<String>>();
      for (var record : consumer.poll(Duration.ofMillis(100))) {
        boolean fails = Integer.parseInt(record.value()) % releaseEvery == 0 && record.deliveryCount().orElseThrow() == 1;
        journal.write(("java " + (fails ? "released " : "accepted ") + record.value() + "\n").getBytes());
        consumer.acknowledge(record, fails ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT);
        if (!fails) accepted.computeIfAbsent(record.partition(), partition -> new ArrayList<>()).add(record.value());
      }
      for (var result : consumer.commitSync(Duration.ofSeconds(5)).entrySet()) {
        if (result.getValue().isPresent()) continue;
        for (var number : accepted.getOrDefault(result.getKey().partition(), List.of())) {
          journal.write(("java confirmed " + number + "\n").getBytes());
        }
      }
    }
  }
}
