import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ShareKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultShareConsumerFactory;

/**
 * A share listener that prints the events of tests/e2e/clients/python/share_worker.py. It throws an
 * exception for the value "bad", so that Spring rejects the record.
 */
@EnableKafka
public class ShareListenerApp {
  public static void main(String[] arguments) {
    SpringApplication.run(ShareListenerApp.class, arguments);
  }

  @Bean
  static ShareKafkaListenerContainerFactory<String, String> shareFactory(
      @Value("${spring.kafka.bootstrap-servers}") String bootstrap) {
    var factory = new ShareKafkaListenerContainerFactory<String, String>(new DefaultShareConsumerFactory<>(
        Map.of("bootstrap.servers", bootstrap, "max.poll.records", 25), StringDeserializer::new,
        StringDeserializer::new));
    factory.getContainerProperties().setAcknowledgementCommitCallback((offsets, failure) -> {
      if (failure == null) {
        offsets.forEach((partition, confirmed) ->
            System.out.println("[\"confirmed\", %d, %s]".formatted(partition.partition(), confirmed)));
      }
    });
    return factory;
  }

  @KafkaListener(groupId = "workers", topics = "jobs", containerFactory = "shareFactory")
  void work(ConsumerRecord<String, String> record) throws InterruptedException {
    short count = record.deliveryCount().orElseThrow();
    System.out.println(
        "[\"read\", %d, %d, \"%s\", %d]".formatted(record.partition(), record.offset(), record.value(), count));
    if (record.value().equals("bad")) {
      throw new IllegalArgumentException("a bad record");
    }
    Thread.sleep(record.value().equals("hang") && count == 1 ? Long.MAX_VALUE : 1);
  }
}
