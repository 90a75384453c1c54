import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.ListShareGroupOffsetsSpec;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;

/**
 * Makes Admin's calls for a share group, first with a member and then without, and prints their
 * results. The topic must have one partition and at least two records.
 *
 * <p>ShareAdmin BOOTSTRAP GROUP TOPIC
 */
public final class ShareAdmin {
  private final Admin admin;
  private final String group;
  private final String topic;

  private ShareAdmin(Admin admin, String group, String topic) {
    this.admin = admin;
    this.group = group;
    this.topic = topic;
  }

  public static void main(String[] arguments) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", arguments[0]))) {
      new ShareAdmin(admin, arguments[1], arguments[2]).run(arguments[0]);
    }
  }

  private void run(String bootstrap) throws Exception {
    Properties settings = new Properties();
    settings.putAll(Map.of("client.id", "worker", "share.acquire.mode", "record_limit", "max.poll.records", "2"));
    try (var consumer = ShareWorker.subscribed(bootstrap, group, topic, settings)) {
      while (consumer.poll(Duration.ofSeconds(30)).isEmpty()) {
        // The consumer has no assignment yet.
      }
      consumer.commitSync();
      describe();
      change();
    }
    describe();
    change();
    list();
  }

  private void list() throws Exception {
    var groups = admin.listGroups(ListGroupsOptions.forShareGroups()).all().get();
    ShareWorker.say("listed", groups.stream().anyMatch(each -> each.groupId().equals(group)));
  }

  private void describe() throws Exception {
    list();
    var description = admin.describeShareGroups(List.of(group)).all().get().get(group);
    var members = description.members().stream()
        .map(member -> member.clientId() + " " + member.assignment().topicPartitions()).toList();
    ShareWorker.say("described", description.groupState().toString(), members);
  }

  private void change() throws Exception {
    attempt("alter offsets", admin.alterShareGroupOffsets(group, Map.of(new TopicPartition(topic, 0), 1L)).all());
    attempt("delete offsets", admin.deleteShareGroupOffsets(group, Set.of(topic)).all());
    ShareWorker.say("delete group", outcomeOf(admin.deleteShareGroups(List.of(group)).all()));
  }

  /** Prints the outcome of a call, and the lag of each partition after it. */
  private void attempt(String name, KafkaFuture<Void> call) throws Exception {
    String outcome = outcomeOf(call);
    var offsets = admin.listShareGroupOffsets(Map.of(group, new ListShareGroupOffsetsSpec())).all().get().get(group);
    ShareWorker.say(name, outcome, offsets.values().stream().map(each -> each.lag().orElse(-1L)).toList());
  }

  private static String outcomeOf(KafkaFuture<Void> call) throws InterruptedException {
    try {
      call.get();
      return "ok";
    } catch (ExecutionException failure) {
      return failure.getCause().getClass().getSimpleName();
    }
  }
}
