import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * A transactional producer that executes the given steps, valid or not. For each step that fails, it
 * prints the step and its innermost exception.
 *
 * <p>Steps BOOTSTRAP NAME TOPIC TIMEOUT_MS STEP...
 */
public final class Steps {
  private static final long LOOK_EVERY_MS = 20;
  private static final String FORGOTTEN = "forgotten";

  private final String bootstrap;
  private final String name;
  private final String topic;
  private final String timeoutMs;

  private Steps(String[] arguments) {
    bootstrap = arguments[0];
    name = arguments[1];
    topic = arguments[2];
    timeoutMs = arguments[3];
  }

  public static void main(String[] arguments) throws InterruptedException {
    Steps steps = new Steps(arguments);
    KafkaProducer<String, String> producer = steps.newProducer();
    for (String step : List.of(arguments).subList(4, arguments.length)) {
      try {
        steps.take(producer, step);
      } catch (KafkaException | ExecutionException failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
          cause = cause.getCause();
        }
        System.out.println(step + ": " + cause.getClass().getSimpleName() + " " + cause.getMessage());
      }
    }
    producer.close(Duration.ZERO);
  }

  private void take(KafkaProducer<String, String> producer, String step)
      throws ExecutionException, InterruptedException {
    switch (step) {
      case "init" -> producer.initTransactions();
      case "begin" -> producer.beginTransaction();
      case "send" -> producer.send(new ProducerRecord<>(topic, 0, null, name)).get();
      case "offsets" -> producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition(topic, 0), new OffsetAndMetadata(1)), group());
      case "commit" -> producer.commitTransaction();
      case "abort" -> producer.abortTransaction();
      case "replaced" -> {
        try (KafkaProducer<String, String> next = newProducer()) {
          next.initTransactions();
        }
      }
      case "timed-out" -> await("CompleteAbort");
      case FORGOTTEN -> await(FORGOTTEN);
      default -> throw new IllegalArgumentException("no step is called " + step);
    }
  }

  private KafkaProducer<String, String> newProducer() {
    return new KafkaProducer<>(
        Map.of("bootstrap.servers", bootstrap, "transactional.id", name,
            "transaction.timeout.ms", timeoutMs),
        new StringSerializer(), new StringSerializer());
  }

  private ConsumerGroupMetadata group() {
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(
        Map.of("bootstrap.servers", bootstrap, "group.id", name, "enable.auto.commit", "false"),
        new StringDeserializer(), new StringDeserializer())) {
      return consumer.groupMetadata();
    }
  }

  private void await(String wanted) throws ExecutionException, InterruptedException {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      while (!state(admin).equals(wanted)) {
        Thread.sleep(LOOK_EVERY_MS);
      }
    }
  }

  private String state(Admin admin) throws ExecutionException, InterruptedException {
    try {
      return admin.describeTransactions(List.of(name)).description(name).get().state().toString();
    } catch (ExecutionException failure) {
      if (failure.getCause() instanceof TransactionalIdNotFoundException) {
        return FORGOTTEN;
      }
      throw failure;
    }
  }
}
