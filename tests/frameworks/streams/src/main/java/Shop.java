import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.JoinWindows;
import org.apache.kafka.streams.kstream.KStream;

/** Shop BOOTSTRAP STATE_DIRECTORY PROTOCOL: counts the orders of each user, and finds those that are paid in time. */
class Shop {
  public static void main(String[] arguments) {
    var settings = new Properties();
    settings.put("application.id", "shop");
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("state.dir", arguments[1]);
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("statestore.cache.max.bytes", 0);  // Each order gives a count.
    settings.put("group.protocol", arguments[2]);
    if (arguments[2].equals("classic")) settings.put("consumer.session.timeout.ms", 6000);

    var builder = new StreamsBuilder();
    KStream<String, String> orders = builder.stream("orders");  // The user of each order.
    KStream<String, String> payments = builder.stream("payments");  // The amount of each order.
    orders.groupBy((order, user) -> user).count().toStream().mapValues(String::valueOf).to("counts");
    // No order comes too late, whatever is read first.
    var inTime = JoinWindows.ofTimeDifferenceAndGrace(Duration.ofSeconds(10), Duration.ofDays(1));
    orders.join(payments, (user, amount) -> user + " " + amount, inTime).to("paid");

    var streams = new KafkaStreams(builder.build(), settings);
    streams.setStateListener((state, before) -> System.out.println(state));
    streams.start();
  }
}
