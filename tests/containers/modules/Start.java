import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the module that the first argument names, prints its address, and stops it when standard input ends. */
class Start {
  public static void main(String[] arguments) throws Exception {
    DockerImageName image = DockerImageName.parse(arguments[1]);
    if (arguments[0].equals("apache")) {
      KafkaContainer kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
      serve(kafka, kafka::getBootstrapServers);
    } else {
      ConfluentKafkaContainer kafka = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"));
      serve(kafka, kafka::getBootstrapServers);
    }
  }

  private static void serve(GenericContainer<?> kafka, java.util.function.Supplier<String> address) throws Exception {
    try (kafka) {
      kafka.start();
      System.out.println("ready at " + address.get());
      System.in.read();
    }
  }
}
