import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.DltHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.util.backoff.FixedBackOff;

/** Records that a listener rejects are retried, immediately or through retry topics, and then dead-lettered. */
@SpringBootTest
class ErrorTest {
  record Attempt(String topic, String value, long millis) {}

  record Dead(String value, String topic, long offset) {}

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class App {
    final List<String> payments = new CopyOnWriteArrayList<>();
    final List<Dead> deadPayments = new CopyOnWriteArrayList<>();
    final List<Attempt> parcels = new CopyOnWriteArrayList<>();

    @Bean
    KafkaAdmin.NewTopics topics() {
      return new KafkaAdmin.NewTopics(
          TopicBuilder.name("payments").partitions(1).build(),
          TopicBuilder.name("payments-dlt").partitions(1).build());
    }

    @Bean
    static DefaultErrorHandler errorHandler(KafkaTemplate<Object, Object> template) {
      return new DefaultErrorHandler(new DeadLetterPublishingRecoverer(template), new FixedBackOff(100, 2));
    }

    @KafkaListener(id = "payments", topics = "payments")
    void payment(String payment) {
      payments.add(payment);
      if (payment.equals("never") || payment.equals("once") && payments.indexOf(payment) == payments.size() - 1) {
        throw new IllegalStateException(payment);
      }
    }

    @KafkaListener(id = "dead-payments", topics = "payments-dlt")
    void deadPayment(
        String payment,
        @Header(KafkaHeaders.DLT_ORIGINAL_TOPIC) String topic,
        @Header(KafkaHeaders.DLT_ORIGINAL_OFFSET) long offset) {
      deadPayments.add(new Dead(payment, topic, offset));
    }

    @RetryableTopic(attempts = "3", backOff = @BackOff(delay = 1000, multiplier = 2))
    @KafkaListener(id = "parcels", topics = "parcels")
    void parcel(ConsumerRecord<String, String> parcel) {
      noteParcel(parcel);
      if (parcel.value().equals("never") || parcel.value().equals("later") && parcel.topic().equals("parcels")) {
        throw new IllegalStateException(parcel.value());
      }
    }

    @DltHandler
    void noteParcel(ConsumerRecord<String, String> parcel) {
      parcels.add(new Attempt(parcel.topic(), parcel.value(), System.currentTimeMillis()));
    }

    List<Attempt> attempts(String parcel) {
      return parcels.stream().filter(attempt -> attempt.value().equals(parcel)).toList();
    }
  }

  @Autowired App app;
  @Autowired KafkaTemplate<String, String> template;

  @Test
  void aRecordIsTriedThreeTimesAndThenSetAside() {
    for (var payment : List.of("good", "once", "never", "last")) {
      template.send("payments", payment);
    }

    Soon.soon(() -> assertThat(app.payments)
        .containsExactly("good", "once", "once", "never", "never", "never", "last"));
    Soon.soon(() -> assertThat(app.deadPayments).containsExactly(new Dead("never", "payments", 2)));
  }

  @Test
  void retryTopicsHoldARecordUntilItsTime() {
    for (var parcel : List.of("good", "later", "never")) {
      template.send("parcels", parcel);
    }

    Soon.soon(() -> assertThat(app.attempts("never")).extracting(Attempt::topic)
        .containsExactly("parcels", "parcels-retry-1000", "parcels-retry-2000", "parcels-dlt"));
    assertThat(app.attempts("later")).extracting(Attempt::topic).containsExactly("parcels", "parcels-retry-1000");
    assertThat(app.attempts("good")).hasSize(1);
    var times = app.attempts("never").stream().map(Attempt::millis).toList();
    assertThat(times.get(1) - times.get(0)).isGreaterThanOrEqualTo(1000);
    assertThat(times.get(2) - times.get(1)).isGreaterThanOrEqualTo(2000);
  }
}
