import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Prints and commits the committed values of a topic until its input has a byte. usage: Reader BOOTSTRAP GROUP TOPIC */
public class Reader {
  public static void main(String[] arguments) throws Exception {
    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", arguments[1], "enable.auto.commit", false,
        "auto.offset.reset", "none", "isolation.level", "read_committed");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(arguments[2]));
      for (long end = System.nanoTime() + Duration.ofMinutes(10).toNanos(); System.in.available() == 0 && System.nanoTime() < end; ) {
        var records = consumer.poll(Duration.ofMillis(100));
        records.forEach(record -> System.out.println(record.value()));
        if (!records.isEmpty()) {
          consumer.commitSync();
        }
      }
    }
  }
}
