import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The headline workloads of bench/run through Kafka's Java client.
 *
 * <p>The arguments are client properties, as KEY=VALUE. Each input line is a command,
 * `rtt|produce|produce-defaults|fetch|stall TOPIC SECONDS`, and gets one line of JSON. A client error ends the process.
 */
public class JavaLoad {
    static final Properties PROPERTIES = new Properties();
    static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));

    public static void main(String[] arguments) throws Exception {
        for (String argument : arguments) {
            String[] pair = argument.split("=", 2);
            PROPERTIES.put(pair[0], pair[1]);
        }
        Properties build = new Properties();
        build.load(KafkaProducer.class.getResourceAsStream("/kafka/kafka-version.properties"));
        System.out.println("{\"version\":\"Java client " + build.get("version") + "\"}");
        for (String line; (line = INPUT.readLine()) != null; ) {
            String[] words = line.split(" ");
            long nanos = (long) (Double.parseDouble(words[2]) * 1e9);
            double cpuBefore = cpuSeconds();
            String fields = switch (words[0]) {
                case "rtt" -> roundTrips(words[1], nanos);
                case "produce" -> produceBatches(words[1], nanos, false);
                case "produce-defaults" -> produceBatches(words[1], nanos, true);
                case "fetch" -> readRepeatedly(words[1], nanos);
                case "stall" -> longestStall(words[1], nanos);
                default -> throw new IllegalArgumentException("unknown command " + words[0]);
            };
            System.out.println("{" + fields + ",\"client_cpu_s\":" + (cpuSeconds() - cpuBefore) + "}");
        }
    }

    static double cpuSeconds() {
        return ProcessHandle.current().info().totalCpuDuration().orElseThrow().toNanos() / 1e9;
    }

    /** Returns a producer that has written one record to each partition, so that it is connected. */
    static KafkaProducer<byte[], byte[]> connectedProducer(String topic, Map<String, String> defaults) {
        Properties properties = new Properties();
        properties.putAll(defaults);
        properties.putAll(PROPERTIES);
        var producer = new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
        for (var each : producer.partitionsFor(topic)) {
            producer.send(new ProducerRecord<>(topic, each.partition(), null, new byte[1]), JavaLoad::check);
        }
        producer.flush();
        return producer;
    }

    static void check(RecordMetadata record, Exception error) {
        if (error == null) return;
        System.err.println(error);
        Runtime.getRuntime().halt(1);
    }

    static String roundTrips(String topic, long nanos) throws Exception {
        List<Long> micros = new ArrayList<>();
        try (var producer = connectedProducer(topic, Map.of("linger.ms", "0"))) {
            var record = new ProducerRecord<byte[], byte[]>(topic, 0, null, new byte[100]);
            long began = System.nanoTime();
            do {
                long sent = System.nanoTime();
                producer.send(record).get();
                micros.add((System.nanoTime() - sent) / 1000);
            } while (System.nanoTime() - began < nanos);
        }
        Collections.sort(micros);
        int count = micros.size();
        return "\"latency_us\":{\"count\":" + count + ",\"p50\":" + micros.get(count / 2)
            + ",\"p90\":" + micros.get((int) (count * 0.9)) + ",\"p99\":" + micros.get((int) (count * 0.99))
            + ",\"p999\":" + micros.get((int) (count * 0.999)) + ",\"max\":" + micros.get(count - 1) + "}";
    }

    /** With `hasDefaults`, the producer keeps its batch size and chooses the partitions. */
    static String produceBatches(String topic, long nanos, boolean hasDefaults) {
        try (var producer = connectedProducer(topic, hasDefaults ? Map.of() : Map.of("batch.size", "131072"))) {
            int partitions = producer.partitionsFor(topic).size();
            byte[] value = new byte[1024];
            long began = System.nanoTime();
            long sent = 0;
            for (; System.nanoTime() - began < nanos; ++sent) {
                Integer partition = hasDefaults ? null : Integer.valueOf((int) (sent % partitions));
                producer.send(new ProducerRecord<>(topic, partition, null, value), JavaLoad::check);
            }
            producer.flush();
            return throughput(sent * value.length, System.nanoTime() - began);
        }
    }

    /** Reads the whole topic again and again, each time with a new consumer. */
    static String readRepeatedly(String topic, long nanos) {
        long bytes = 0;
        long readingNanos = 0;
        for (long began = System.nanoTime(); System.nanoTime() - began < nanos; ) {
            try (var consumer = new KafkaConsumer<>(PROPERTIES, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
                var partitions = consumer.partitionsFor(topic).stream()
                    .map(each -> new TopicPartition(topic, each.partition())).toList();
                consumer.assign(partitions);
                partitions.forEach(partition -> consumer.seek(partition, 0));
                long left = consumer.endOffsets(partitions).values().stream().mapToLong(Long::longValue).sum();
                long passBegan = System.nanoTime();
                while (left > 0) {
                    var records = consumer.poll(Duration.ofSeconds(60));
                    if (records.isEmpty()) throw new IllegalStateException(left + " records did not arrive");
                    for (var record : records) bytes += record.value().length;
                    left -= records.count();
                }
                readingNanos += System.nanoTime() - passBegan;
            }
        }
        return throughput(bytes, readingNanos);
    }

    static String throughput(long bytes, long nanos) {
        return "\"megabytes\":" + bytes / 1e6 + ",\"seconds\":" + nanos / 1e9;
    }

    /**
     * Writes a record to each partition at every interval. It prints an empty object when it has begun, and ends at the
     * next input line. The result is the longest time between two acknowledgements of a partition.
     */
    static String longestStall(String topic, long intervalNanos) throws Exception {
        var producer = connectedProducer(topic, Map.of("linger.ms", "0"));
        long[] acknowledged = new long[producer.partitionsFor(topic).size()];
        long[] longest = {0};
        Arrays.fill(acknowledged, System.nanoTime());
        AtomicBoolean ended = new AtomicBoolean();
        Thread writer = new Thread(() -> {
            while (!ended.get()) {
                for (int partition = 0; partition < acknowledged.length; ++partition) {
                    producer.send(new ProducerRecord<>(topic, partition, null, new byte[100]), (record, error) -> {
                        check(record, error);
                        long now = System.nanoTime();
                        longest[0] = Math.max(longest[0], now - acknowledged[record.partition()]);
                        acknowledged[record.partition()] = now;
                    });
                }
                LockSupport.parkNanos(intervalNanos);
            }
        });
        writer.start();
        System.out.println("{}");
        INPUT.readLine();
        ended.set(true);
        writer.join();
        producer.close();
        return "\"stall_ms\":" + longest[0] / 1e6;
    }
}
