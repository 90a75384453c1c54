import org.testcontainers.containers.GenericContainer;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image with one of Testcontainers' Kafka classes, prints its address and waits for the end of the input. */
public class Start {
  @SuppressWarnings("deprecation")
  public static void main(String[] arguments) throws Exception {
    DockerImageName image = DockerImageName.parse("garam");
    DockerImageName confluent = image.asCompatibleSubstituteFor("confluentinc/cp-kafka");
    GenericContainer<?> container = switch (arguments[0]) {
      case "apache" -> new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"));
      case "confluent" -> new ConfluentKafkaContainer(confluent);
      case "older-zookeeper" -> new org.testcontainers.containers.KafkaContainer(confluent);
      case "older-kraft" -> new org.testcontainers.containers.KafkaContainer(confluent.withTag("7.6.0")).withKraft();
      default -> throw new IllegalArgumentException(arguments[0]);
    };
    try (container) {
      container.start();
      System.out.println(container.getClass().getMethod("getBootstrapServers").invoke(container));
      System.in.readAllBytes();
    }
  }
}
