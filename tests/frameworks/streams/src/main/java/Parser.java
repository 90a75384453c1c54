import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.errors.LogAndContinueProcessingExceptionHandler;
import org.apache.kafka.streams.kstream.Consumed;

/** Parser BOOTSTRAP STATE_DIRECTORY: parses the topic `numbers`, and writes its failures to `rejects`. */
class Parser {
  public static void main(String[] arguments) {
    var settings = new Properties();
    settings.put("application.id", "parser");
    settings.put("bootstrap.servers", arguments[0]);
    settings.put("state.dir", arguments[1]);
    settings.put("processing.exception.handler", LogAndContinueProcessingExceptionHandler.class);
    settings.put("errors.dead.letter.queue.topic.name", "rejects");

    var builder = new StreamsBuilder();
    builder.stream("numbers", Consumed.with(Serdes.String(), Serdes.String()))
        .foreach((key, value) -> System.out.println("parsed " + Integer.parseInt(value)));
    new KafkaStreams(builder.build(), settings).start();
  }
}
