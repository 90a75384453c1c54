import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.util.backoff.FixedBackOff;

/**
 * Rejects two records, and waits until test_dead_letters.py has corrected them. The class's name
 * keeps it out of a plain `mvn test`.
 */
@SpringBootTest
class CorrectionApp {
  record Accepted(String topic, String key, int amount, List<String> headers) {}

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class App {
    final List<Accepted> accepted = new CopyOnWriteArrayList<>();

    @Bean
    static DefaultErrorHandler errorHandler(KafkaTemplate<Object, Object> template) {
      return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 0));
    }

    @KafkaListener(id = "invoices", topics = "invoices")
    void invoice(ConsumerRecord<String, String> record) {
      var headers = List.of(record.headers().toArray()).stream().map(header -> header.key()).toList();
      accepted.add(new Accepted(record.topic(), record.key(), Integer.parseInt(record.value()), headers));
    }

    @RetryableTopic(attempts = "2", backOff = @BackOff(delay = 100))
    @KafkaListener(id = "refunds", topics = "refunds")
    void refund(ConsumerRecord<String, String> record) {
      invoice(record);
    }
  }

  @Autowired App app;
  @Autowired KafkaTemplate<String, String> template;

  @Test
  void acceptsTheCorrectedRecords() {
    for (var topic : List.of("invoices", "refunds")) {
      var record = new ProducerRecord<>(topic, "anna", "five");
      record.headers().add("trace", new byte[] {0, -1});
      template.send(record);
    }

    Soon.soon(() -> assertThat(app.accepted).containsExactlyInAnyOrder(
        new Accepted("invoices", "anna", 5, List.of("trace")), new Accepted("refunds", "anna", 5, List.of("trace"))));
  }
}
