package clients;

import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** A loop that continues after errors, as an application would, and reports its progress. */
final class Workload {
    interface Step {
        void run(String number) throws Exception;
    }

    private static final long INTERVAL_NS = 200_000_000;
    final String name;

    Workload(String library, String mode, String kind) {
        name = library + "/" + mode + "/" + kind;
        System.out.println("workload " + name);
    }

    void succeed(String number) {
        System.out.println("ok " + name + " " + number);
    }

    /** Repeats a step whose success another thread reports. */
    void drive(Step step) {
        new Thread(() -> {
            for (long number = 1; ; number++) {
                try {
                    step.run(Long.toString(number));
                } catch (Exception error) {
                    System.out.println(("error " + name + " " + error + ": " + error.getCause()).replace('\n', ' '));
                }
                LockSupport.parkNanos(INTERVAL_NS);
            }
        }).start();
    }

    void repeat(Step step) {
        drive(number -> {
            step.run(number);
            succeed(number);
        });
    }

    /** Stalls forever if the cache misses an invalidation. */
    void followCache(Step write, Supplier<String> read) {
        repeat(number -> {
            write.run(number);
            while (!number.equals(read.get())) {
                Thread.sleep(20);
            }
        });
    }
}
