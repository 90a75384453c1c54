import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.transaction.KafkaTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** KafkaTransactionManager around code that sends, and around a listener that reads, writes and commits. */
@SpringBootTest(properties = {
    "spring.kafka.producer.transaction-id-prefix=shop-",
    "spring.kafka.consumer.isolation-level=read_committed"})
class TransactionTest {
  static final int BILLS = 100;

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class App {
    final List<String> committedTransfers = new CopyOnWriteArrayList<>();
    final List<String> allTransfers = new CopyOnWriteArrayList<>();
    final Set<String> failed = ConcurrentHashMap.newKeySet();
    final List<String> receipts = new CopyOnWriteArrayList<>();
    final KafkaTemplate<String, String> template;

    App(KafkaTemplate<String, String> template) {
      this.template = template;
    }

    @Bean
    KafkaAdmin.NewTopics topics() {
      return new KafkaAdmin.NewTopics(
          TopicBuilder.name("transfers").partitions(1).build(),
          TopicBuilder.name("bills").partitions(3).build(),
          TopicBuilder.name("receipts").partitions(3).build());
    }

    @KafkaListener(id = "committed-transfers", topics = "transfers")
    void committedTransfer(String transfer) {
      committedTransfers.add(transfer);
    }

    @KafkaListener(id = "all-transfers", topics = "transfers", properties = "isolation.level=read_uncommitted")
    void transfer(String transfer) {
      allTransfers.add(transfer);
    }

    /** Every tenth bill fails once, after its receipt has reached the broker. */
    @KafkaListener(id = "bills", topics = "bills", concurrency = "3")
    void bill(String bill) {
      template.send("receipts", bill).join();
      if (bill.endsWith("0") && failed.add(bill)) {
        throw new IllegalStateException(bill);
      }
    }

    @KafkaListener(id = "receipts", topics = "receipts")
    void receipt(String receipt) {
      receipts.add(receipt);
    }
  }

  @Autowired App app;
  @Autowired KafkaTemplate<String, String> template;
  @Autowired KafkaTransactionManager<?, ?> transactions;

  void transfer(String... values) {
    for (var value : values) {
      template.send("transfers", value).join();
    }
  }

  @Test
  void rolledBackRecordsAreNotRead() {
    var transaction = new TransactionTemplate(transactions);
    transaction.executeWithoutResult(status -> transfer("a1", "a2"));
    assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
      transfer("b1", "b2");
      throw new IllegalStateException("rolled back");
    })).hasMessage("rolled back");
    transaction.executeWithoutResult(status -> transfer("c1"));

    Soon.soon(() -> assertThat(app.committedTransfers).containsExactly("a1", "a2", "c1"));
    Soon.soon(() -> assertThat(app.allTransfers).containsExactly("a1", "a2", "b1", "b2", "c1"));
  }

  @Test
  void aListenerWritesOnceForEachRecordThatItReads() {
    var bills = IntStream.range(0, BILLS).mapToObj(Integer::toString).toList();
    template.executeInTransaction(operations -> {
      bills.forEach(bill -> operations.send("bills", bill, bill));
      operations.flush(); // See docs/clients.md.
      return null;
    });

    Soon.soon(() -> assertThat(app.receipts).hasSizeGreaterThanOrEqualTo(BILLS));
    assertThat(app.receipts).containsExactlyInAnyOrderElementsOf(bills);
    assertThat(app.failed).hasSize(BILLS / 10);
  }
}
