import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.config.TopicBuilder;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;

/** Listeners that share partitions, consume batches, and commit automatically or manually. */
@SpringBootTest
class ListenerTest {
  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class App {
    final Map<String, List<String>> ordersByUser = new ConcurrentHashMap<>();
    final Set<String> threads = ConcurrentHashMap.newKeySet();
    final List<List<String>> batches = new CopyOnWriteArrayList<>();
    final List<String> jobs = new CopyOnWriteArrayList<>();

    @Bean
    KafkaAdmin.NewTopics topics() {
      return new KafkaAdmin.NewTopics(
          TopicBuilder.name("orders").partitions(3).build(),
          TopicBuilder.name("clicks").partitions(3).build(),
          TopicBuilder.name("jobs").partitions(1).build());
    }

    @KafkaListener(id = "orders", topics = "orders", concurrency = "3")
    void order(String order, @Header(KafkaHeaders.RECEIVED_KEY) String user) {
      threads.add(Thread.currentThread().getName());
      ordersByUser.computeIfAbsent(user, key -> new CopyOnWriteArrayList<>()).add(order);
    }

    @KafkaListener(id = "clicks", topics = "clicks", batch = "true",
        properties = {"group.protocol=consumer", "max.poll.records=200"})
    void clicks(List<String> clicks) {
      batches.add(clicks);
    }

    /** Commits up to the sixth job and no further. */
    @KafkaListener(id = "jobs", topics = "jobs", ackMode = "MANUAL_IMMEDIATE")
    void job(String job, Acknowledgment acknowledgment) {
      jobs.add(job);
      if (job.equals("5")) {
        acknowledgment.acknowledge();
      }
    }
  }

  @Autowired App app;
  @Autowired KafkaTemplate<String, String> template;
  @Autowired KafkaListenerEndpointRegistry listeners;
  @Autowired KafkaAdmin admin;

  static List<String> numbers(int from, int to) {
    return IntStream.range(from, to).mapToObj(Integer::toString).toList();
  }

  long committed(String group, String topic) throws Exception {
    try (var client = Admin.create(admin.getConfigurationProperties())) {
      var offsets = client.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
      return offsets.get(new TopicPartition(topic, 0)).offset();
    }
  }

  @Test
  void threeThreadsShareThePartitionsAndKeepTheOrderOfEachKey() {
    var assigned = listeners.getListenerContainer("orders");
    Soon.soon(() -> assertThat(assigned.getAssignmentsByClientId().values())
        .hasSize(3).allMatch(partitions -> partitions.size() == 1));

    for (var order : numbers(0, 20)) {
      for (var user : numbers(0, 30)) {
        template.send("orders", user, order);
      }
    }

    Soon.soon(() -> assertThat(app.ordersByUser).hasSize(30)
        .allSatisfy((user, orders) -> assertThat(orders).isEqualTo(numbers(0, 20))));
    assertThat(app.threads).hasSize(3);
  }

  @Test
  void aBatchListenerTakesManyRecordsAtOnce() {
    for (var click : numbers(0, 1000)) {
      template.send("clicks", click, click);
    }

    Soon.soon(() -> assertThat(app.batches.stream().flatMap(List::stream))
        .containsExactlyInAnyOrderElementsOf(numbers(0, 1000)));
    assertThat(app.batches).allMatch(batch -> batch.size() <= 200).anyMatch(batch -> batch.size() > 1);
  }

  @Test
  void unacknowledgedRecordsAreRedelivered() throws Exception {
    for (var job : numbers(0, 10)) {
      template.send("jobs", job);
    }
    Soon.soon(() -> assertThat(app.jobs).isEqualTo(numbers(0, 10)));

    var container = listeners.getListenerContainer("jobs");
    container.stop();
    assertThat(committed("jobs", "jobs")).isEqualTo(6);
    container.start();

    var expected = new ArrayList<>(numbers(0, 10));
    expected.addAll(numbers(6, 10));
    Soon.soon(() -> assertThat(app.jobs).isEqualTo(expected));
  }
}
