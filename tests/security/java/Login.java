import java.io.FileReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Writes records to the topic LOGIN_TOPIC, and reads them in the group of that name. usage: Login PROPERTIES */
public class Login {
  public static void main(String[] arguments) throws Exception {
    var settings = new Properties();
    settings.load(new FileReader(arguments[0]));
    var topic = System.getenv("LOGIN_TOPIC");
    var sent = IntStream.range(0, 200).mapToObj(i -> (i + " ").repeat(100)).toList();
    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (var value : sent) producer.send(new ProducerRecord<>(topic, value)).get();
    }
    var read = new ArrayList<String>();
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(topic));
      while (read.size() < sent.size()) consumer.poll(Duration.ofSeconds(1)).forEach(record -> read.add(record.value()));
      consumer.commitSync();
    }
    if (!read.equals(sent)) throw new AssertionError("other records came back: " + read);
  }
}
