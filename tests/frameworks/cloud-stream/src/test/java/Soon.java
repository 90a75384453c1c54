import java.time.Duration;
import org.awaitility.Awaitility;
import org.awaitility.core.ThrowingRunnable;

class Soon {
  /** Retries until `check` does not throw, for up to two minutes, because the machine may be slow. */
  static void soon(ThrowingRunnable check) {
    Awaitility.await().atMost(Duration.ofMinutes(2)).untilAsserted(check);
  }
}
