import java.io.FileReader;
import java.io.IOException;
import java.time.Duration;
import java.util.Properties;
import java.util.TreeSet;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.TimeWindows;

/** Counts words, in all and per minute, and joins them with the notes that have their key. usage: Words PROPERTIES */
public class Words {
  static final Duration MINUTE = Duration.ofMinutes(1);
  static final Duration GRACE = Duration.ofDays(1); // no record is late, so the results do not depend on timing

  public static void main(String[] arguments) throws IOException, InterruptedException {
    var settings = new Properties();
    settings.load(new FileReader(arguments[0]));
    var builder = new StreamsBuilder();
    var words = builder.<String, String>stream("words");
    var byWord = words.selectKey((key, word) -> word).repartition().groupByKey();
    byWord.count().toStream().mapValues(String::valueOf).to("counts");
    byWord.windowedBy(TimeWindows.ofSizeAndGrace(MINUTE, GRACE))
        .count()
        .toStream()
        .map((key, count) -> KeyValue.pair(key.key() + "@" + key.window().start(), String.valueOf(count)))
        .to("windows");
    words.join(builder.<String, String>stream("notes"), (word, note) -> word + " " + note,
            JoinWindows.ofTimeDifferenceAndGrace(MINUTE, GRACE))
        .to("joined");
    var streams = new KafkaStreams(builder.build(), settings);
    streams.setUncaughtExceptionHandler(error -> {
      error.printStackTrace();
      return StreamThreadExceptionResponse.REPLACE_THREAD;
    });
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
    if (settings.containsKey("application.server")) {
      printEndpoints(streams);
    }
  }

  /** Prints where interactive queries would go, whenever that changes. */
  static void printEndpoints(KafkaStreams streams) throws InterruptedException {
    for (var last = new TreeSet<String>(); streams.state().isRunningOrRebalancing(); Thread.sleep(200)) {
      var endpoints = new TreeSet<String>();
      for (var each : streams.metadataForAllStreamsClients()) {
        endpoints.add("port %d: %d active, %d standby".formatted(each.port(), each.topicPartitions().size(),
            each.standbyTopicPartitions().size()));
      }
      if (!endpoints.equals(last)) {
        System.out.println(last = endpoints);
      }
    }
  }
}
