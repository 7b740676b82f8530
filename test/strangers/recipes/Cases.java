import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.*;
import org.junit.platform.launcher.core.*;

/** Runs JUnit's classes, and says of each case at once how it ended, in the words of common.sh. */
public class Cases {
  public static void main(String[] classes) {
    Launcher launcher = LauncherFactory.create();
    for (String name : classes) {
      var request = LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(name)).build();
      launcher.execute(request, new TestExecutionListener() {
        @Override
        public void executionFinished(TestIdentifier test, TestExecutionResult result) {
          String label = name + " " + test.getDisplayName().replaceAll("\\s+", " ").replaceAll("@\\p{XDigit}+", "");
          switch (result.getStatus()) {
            case SUCCESSFUL -> { if (test.isTest()) System.out.println("\npassed: " + label); }
            case ABORTED -> System.out.println("\nskipped: " + label);
            case FAILED -> {
              System.out.println("\nfailed: " + label);
              result.getThrowable().ifPresent(error -> {
                System.out.println(error);
                for (var frame : error.getStackTrace()) if (frame.getClassName().startsWith(name)) System.out.println("  at " + frame);
              });
            }
          }
        }
      });
    }
    System.exit(0);
  }
}
