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
 * Runs Apache Kafka's commands one after another in one JVM, because starting a JVM takes seconds.
 *
 * <p>Each input line is {"class": name, "arguments": [texts], "input": text}. Each output line is
 * {"code": exit code, "out": text, "err": text}. The program exits at the end of its input, or when a
 * command exits the JVM itself; "code" is then null, and the process has the exit code. "leaked" is
 * true if a command has not closed its admin client.
 */
public final class Commands {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final long HOOK_TIMEOUT_MS = 20_000;

  /** Thrown when a command tries to exit. */
  private static final class Exited extends RuntimeException {}

  // These streams are never replaced, because loggers keep the first ones that they see.
  private static final ByteArrayOutputStream OUT = new ByteArrayOutputStream();
  private static final ByteArrayOutputStream ERR = new ByteArrayOutputStream();
  private static Map<String, Object> response;

  public static void main(String[] ignored) throws Exception {
    PrintStream responses =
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
      if (response == null) {
        end(null);
        print(responses);
      }
    }));

    BufferedReader requests =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = requests.readLine(); line != null; line = requests.readLine()) {
      OUT.reset();
      ERR.reset();
      response = null;
      run(JSON.readTree(line));
      runHooks(hooks, response.get("code").equals(0));
      hooks.clear();
      response.put("leaked", Thread.getAllStackTraces().keySet().stream()
          .anyMatch(thread -> thread.getName().startsWith("kafka-admin-client-thread")));
      print(responses);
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

  private static void print(PrintStream responses) {
    responses.println(JSON.valueToTree(response).toString());
  }

  /** Only the first exit counts: a command may catch the exception that signals it, and report an error. */
  private static synchronized void end(Integer code) {
    if (response != null) {
      return;
    }
    System.out.flush();
    response = new LinkedHashMap<>();
    response.put("code", code);
    response.put("out", OUT.toString(StandardCharsets.UTF_8));
    response.put("err", ERR.toString(StandardCharsets.UTF_8));
  }

  private static void run(JsonNode request) throws Exception {
    String[] arguments = JSON.convertValue(request.get("arguments"), String[].class);
    System.setIn(
        new ByteArrayInputStream(request.get("input").asText().getBytes(StandardCharsets.UTF_8)));
    try {
      Class.forName(request.get("class").asText())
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
