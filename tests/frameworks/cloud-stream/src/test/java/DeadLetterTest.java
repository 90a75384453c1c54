import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.cloud.stream.function.StreamBridge;
import org.springframework.context.annotation.Bean;

/** A function between two topics. application.properties names them and the dead-letter queue. */
@SpringBootTest
class DeadLetterTest {
  static final int ORDERS = 100;

  record Order(int number) {
    boolean isBad() {
      return number % 20 == 0;
    }
  }

  record Bill(int order) {}

  @SpringBootConfiguration
  @EnableAutoConfiguration
  static class App {
    final List<Order> refused = new CopyOnWriteArrayList<>();
    final List<Bill> bills = new CopyOnWriteArrayList<>();
    final List<Order> dead = new CopyOnWriteArrayList<>();

    @Bean
    Function<Order, Bill> bill() {
      return order -> {
        if (order.isBad()) {
          refused.add(order);
          throw new IllegalArgumentException(order.toString());
        }
        return new Bill(order.number());
      };
    }

    @Bean
    Consumer<Bill> read() {
      return bills::add;
    }

    @Bean
    Consumer<Order> readDead() {
      return dead::add;
    }
  }

  @Autowired App app;
  @Autowired StreamBridge bridge;

  @Test
  void aRecordThatFailsTwiceGoesToTheDeadLetterQueue() {
    var orders = IntStream.range(0, ORDERS).mapToObj(Order::new).toList();
    orders.forEach(order -> bridge.send("orders", order));

    var bad = orders.stream().filter(Order::isBad).toList();
    Soon.soon(() -> assertThat(app.dead).containsExactlyInAnyOrderElementsOf(bad));
    Soon.soon(() -> assertThat(app.bills).extracting(Bill::order).containsExactlyInAnyOrderElementsOf(
        orders.stream().filter(order -> !order.isBad()).map(Order::number).toList()));
    assertThat(app.refused).hasSize(2 * bad.size());
  }
}
