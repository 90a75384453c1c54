import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs commands of Apache Kafka one after another, for a process each costs seconds.
 *
 * <p>In, a line each: {"class": name, "arguments": [texts], "input": text}. Out, for each:
 * {"code": exit code, "out": text, "err": text}. Ends with its input, or with a command that ends the
 * process by itself: "code" is null then, and the process has the exit code. "leaked" is true if a
 * command has not closed its admin client.
 */
public final class Commands {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long HOOK_TIMEOUT_MS = 20_000;

  /** A command wants to end its process. */
  private static final class Exited extends RuntimeException {}

  // Streams that last: loggers keep the first ones that they see.
  private static final ByteArrayOutputStream OUT = new ByteArrayOutputStream();
  private static final ByteArrayOutputStream ERR = new ByteArrayOutputStream();
  private static Map<String, Object> answer;

  public static void main(String[] ignored) throws Exception {
    PrintStream answers =
        new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8);
    System.setOut(new PrintStream(OUT, true, StandardCharsets.UTF_8));
    System.setErr(new PrintStream(ERR, true, StandardCharsets.UTF_8));
    Exit.setExitProcedure((code, message) -> {
      end(code);
      throw new Exited();
    });
    Exit.setHaltProcedure((code, message) -> {
      end(code);
      throw new Exited();
    });
    List<Runnable> hooks = new ArrayList<>();
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      if (answer == null) {
        end(null);
        print(answers);
      }
    }));

    BufferedReader asked =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = asked.readLine(); line != null; line = asked.readLine()) {
      OUT.reset();
      ERR.reset();
      answer = null;
      run(JSON.readTree(line));
      runHooks(hooks, answer.get("code").equals(0));
      hooks.clear();
      answer.put("leaked", Thread.getAllStackTraces().keySet().stream()
          .anyMatch(thread -> thread.getName().startsWith("kafka-admin-client-thread")));
      print(answers);
    }
    Runtime.getRuntime().halt(0);
  }

  /**
   * The hooks close clients, and the console producer sends its last records only then. The hook of a
   * command that failed may never return.
   */
  private static void runHooks(List<Runnable> hooks, boolean waits) throws InterruptedException {
    for (Runnable hook : hooks) {
      Thread thread = new Thread(hook);
      thread.setUncaughtExceptionHandler((where, what) -> {});
      thread.setDaemon(true);
      thread.start();
      if (waits) {
        thread.join(HOOK_TIMEOUT_MS);
      }
    }
  }

  private static void print(PrintStream answers) {
    answers.println(JSON.valueToTree(answer).toString());
  }

  /** The first end counts: a command may catch what was thrown at it, and complain of it. */
  private static synchronized void end(Integer code) {
    if (answer != null) {
      return;
    }
    System.out.flush();
    answer = new LinkedHashMap<>();
    answer.put("code", code);
    answer.put("out", OUT.toString(StandardCharsets.UTF_8));
    answer.put("err", ERR.toString(StandardCharsets.UTF_8));
  }

  private static void run(JsonNode asked) throws Exception {
    String[] arguments = JSON.convertValue(asked.get("arguments"), String[].class);
    System.setIn(
        new ByteArrayInputStream(asked.get("input").asText().getBytes(StandardCharsets.UTF_8)));
    try {
      Class.forName(asked.get("class").asText())
          .getMethod("main", String[].class)
          .invoke(null, (Object) arguments);
      end(0);
    } catch (InvocationTargetException failure) {
      if (!(failure.getCause() instanceof Exited)) {
        failure.getCause().printStackTrace();
      }
      end(1);
    }
  }
}
