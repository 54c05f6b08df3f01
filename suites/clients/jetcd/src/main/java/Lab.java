import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.common.exception.EtcdException;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs named checks, and prints a JSON line for each: what it saw, or how it failed. */
final class Lab {
  /** A check takes seconds; a machine with much else to do takes its time. */
  private static final long HANGS_AFTER_S = 120;

  private Lab() {}

  /** @param check asserts what it can know, and returns what else must be the same on every server. */
  static void check(String name, Callable<Object> check) throws InterruptedException {
    var task = new FutureTask<>(check);
    var thread = new Thread(task, name);
    thread.setDaemon(true);
    thread.start();
    try {
      say(name, "saw", task.get(HANGS_AFTER_S, TimeUnit.SECONDS));
    } catch (ExecutionException error) {
      say(name, "failed", error.getCause());
    } catch (TimeoutException error) {
      for (var frame : thread.getStackTrace()) System.err.println("  at " + frame);
      say(name, "failed", "it hangs for " + HANGS_AFTER_S + " s");
      System.exit(1);
    }
  }

  private static void say(String name, String field, Object what) {
    var text = String.valueOf(what).replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n");
    System.out.printf("{\"name\":\"%s\",\"%s\":\"%s\"}%n", name, field, text);
  }

  static void must(boolean holds, String what) {
    if (!holds) throw new AssertionError(what);
  }

  /** Code and text of the error that a call ends with. */
  static String errorOf(Future<?> call) throws InterruptedException {
    try {
      return "no error, but " + call.get();
    } catch (ExecutionException error) {
      var cause = error.getCause();
      return cause instanceof EtcdException known ? known.getErrorCode() + ": " + known.getMessage() : cause.toString();
    }
  }

  static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }
}
