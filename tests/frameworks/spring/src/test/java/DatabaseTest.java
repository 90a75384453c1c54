import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;

/** Two ways to publish database changes: directly after the commit, and through an outbox table. */
@SpringBootTest
class DatabaseTest {
  record Signup(String user) {}

  record Row(long id, String invoice) {}

  @SpringBootConfiguration
  @EnableAutoConfiguration
  @EnableScheduling
  static class App {
    final List<String> signups = new CopyOnWriteArrayList<>();
    final List<String> invoices = new CopyOnWriteArrayList<>();
    final KafkaTemplate<String, String> template;
    final JdbcClient database;

    App(KafkaTemplate<String, String> template, JdbcClient database) {
      this.template = template;
      this.database = database;
      database.sql("create table outbox (id identity primary key, invoice varchar not null)").update();
    }

    @Bean
    KafkaAdmin.NewTopics topics() {
      return new KafkaAdmin.NewTopics(
          TopicBuilder.name("signups").partitions(1).build(),
          TopicBuilder.name("invoices").partitions(1).build());
    }

    @TransactionalEventListener  // After the commit.
    void send(Signup signup) {
      template.send("signups", signup.user());
    }

    /** A row is deleted once the broker has its record. */
    @Scheduled(fixedDelay = 50)
    void sendOutbox() {
      for (var row : database.sql("select * from outbox order by id").query(Row.class).list()) {
        template.send("invoices", row.invoice()).join();
        database.sql("delete from outbox where id = ?").param(row.id()).update();
      }
    }

    @KafkaListener(id = "signups", topics = "signups")
    void signup(String user) {
      signups.add(user);
    }

    @KafkaListener(id = "invoices", topics = "invoices")
    void invoice(String invoice) {
      invoices.add(invoice);
    }
  }

  @Autowired App app;
  @Autowired ApplicationEventPublisher events;
  @Autowired TransactionTemplate transaction;

  void rollBack(Runnable work) {
    assertThatThrownBy(() -> transaction.executeWithoutResult(status -> {
      work.run();
      throw new IllegalStateException("rolled back");
    })).hasMessage("rolled back");
  }

  void addInvoice(String invoice) {
    app.database.sql("insert into outbox (invoice) values (?)").param(invoice).update();
  }

  @Test
  void anEventIsSentAfterTheCommitOnly() {
    transaction.executeWithoutResult(status -> events.publishEvent(new Signup("kim")));
    rollBack(() -> events.publishEvent(new Signup("nobody")));
    transaction.executeWithoutResult(status -> events.publishEvent(new Signup("lee")));

    Soon.soon(() -> assertThat(app.signups).containsExactly("kim", "lee"));
  }

  @Test
  void theOutboxIsSentInItsOrder() {
    var invoices = IntStream.range(0, 200).mapToObj(Integer::toString).toList();
    for (var invoice : invoices) {
      transaction.executeWithoutResult(status -> addInvoice(invoice));
      rollBack(() -> addInvoice("not " + invoice));
    }

    Soon.soon(() -> assertThat(app.invoices).isEqualTo(invoices));
  }
}
