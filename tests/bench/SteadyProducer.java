import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * A producer for failover.py. It takes BOOTSTRAP, TOPIC and any settings as NAME=VALUE, and sends a record every 2 ms for at
 * most two minutes. For each acknowledgement, it prints the time of CLOCK_MONOTONIC at which it sent the record.
 */
public class SteadyProducer {
  public static void main(String[] arguments) throws InterruptedException {
    Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", arguments[0]));
    for (int i = 2; i < arguments.length; i++) {
      String[] setting = arguments[i].split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    try (var producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      for (long start = System.nanoTime(); System.nanoTime() - start < 120e9; Thread.sleep(2)) {
        double sent = System.nanoTime() / 1e9;
        producer.send(new ProducerRecord<>(arguments[1], new byte[100]), (done, error) -> {
          if (error == null) System.out.println(sent);
        });
      }
    }
  }
}
