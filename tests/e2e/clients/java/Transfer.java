import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Copies records to another topic in transactions, like transfer.py.
 *
 * <p>Transfer BOOTSTRAP NAME FROM TO
 */
public final class Transfer {
  public static void main(String[] arguments) {
    String name = arguments[1];
    KafkaConsumer<String, String> consumer = new KafkaConsumer<>(Map.of(
        "bootstrap.servers", arguments[0], "group.id", name, "auto.offset.reset", "earliest",
        "enable.auto.commit", "false", "isolation.level", "read_committed",
        "session.timeout.ms", "6000", "max.poll.records", "10"),
        new StringDeserializer(), new StringDeserializer());
    KafkaProducer<String, String> producer = new KafkaProducer<>(
        Map.of("bootstrap.servers", arguments[0], "transactional.id", name),
        new StringSerializer(), new StringSerializer());
    producer.initTransactions();
    consumer.subscribe(List.of(arguments[2]));
    while (true) {
      ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(200));
      if (records.isEmpty()) {
        continue;
      }
      producer.beginTransaction();
      for (ConsumerRecord<String, String> record : records) {
        producer.send(
            new ProducerRecord<>(arguments[3], record.partition(), record.key(), record.value()));
      }
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    }
  }
}
