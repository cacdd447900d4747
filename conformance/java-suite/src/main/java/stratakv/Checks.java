package stratakv;

import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs named checks and prints one line each, in the form that the TypeScript runner reads: {@code pass NAME}, {@code fail
 * NAME: reason}, {@code skip NAME: reason}.
 */
final class Checks {
  /** Timeout of one check. It is far above what any check needs, and only turns a hang into a failure. */
  private static final long CHECK_TIMEOUT_SECONDS = 90;

  private static final int MAX_SHOWN_CHARACTERS = 200;

  interface Body {
    void run() throws Exception;
  }

  /** A failed assertion. */
  static final class Failed extends RuntimeException {
    private static final long serialVersionUID = 1;

    Failed(String reason) {
      super(reason);
    }
  }

  // A check that hangs is left behind; it must not keep the program alive.
  private final ExecutorService threads = Executors.newCachedThreadPool(Thread.ofPlatform().name("check").daemon().factory());
  private int failedCount;
  private int passedCount;

  void run(String name, Body body) {
    try {
      threads
          .submit(
              () -> {
                body.run();
                return null;
              })
          .get(CHECK_TIMEOUT_SECONDS, TimeUnit.SECONDS);
      passedCount++;
      System.out.println("pass " + name);
    } catch (ExecutionException e) {
      fail(name, e.getCause() instanceof Failed failed ? failed.getMessage() : formatCauses(e.getCause()));
    } catch (TimeoutException _) {
      fail(name, "timed out after " + CHECK_TIMEOUT_SECONDS + " s");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      fail(name, "interrupted");
    }
  }

  /** 0 when at least one check passed and none failed. */
  int exitCode() {
    return failedCount == 0 && passedCount > 0 ? 0 : 1;
  }

  private void fail(String name, String reason) {
    failedCount++;
    System.out.println("fail " + name + ": " + reason.replace('\n', '|'));
  }

  /** Formats an exception with its causes, because this client wraps them. */
  private static String formatCauses(Throwable thrown) {
    StringBuilder text = new StringBuilder();
    for (Throwable cause = thrown; cause != null; cause = cause.getCause()) {
      text.append(text.isEmpty() ? "" : " <- ").append(cause);
    }
    return text.toString();
  }

  static void assertEquals(String what, Object want, Object got) {
    if (!Objects.equals(want, got)) {
      throw new Failed(what + ": want " + truncate(want) + ", got " + truncate(got));
    }
  }

  static void assertTrue(String what, boolean condition) {
    if (!condition) {
      throw new Failed(what);
    }
  }

  /** Asserts that {@code body} throws {@code expected}, directly or as the cause of another exception. */
  static <T extends Throwable> T assertThrows(Class<T> expected, String what, Body body) throws Exception {
    try {
      body.run();
    } catch (Exception e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (expected.isInstance(cause)) {
          return expected.cast(cause);
        }
      }
      throw e;
    }
    throw new Failed(what + ": no " + expected.getSimpleName());
  }

  private static String truncate(Object value) {
    String text = String.valueOf(value);
    return text.length() <= MAX_SHOWN_CHARACTERS
        ? text
        : text.substring(0, MAX_SHOWN_CHARACTERS) + "... (" + text.length() + " characters)";
  }
}
