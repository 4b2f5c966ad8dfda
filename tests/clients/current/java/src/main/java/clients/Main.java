package clients;

import java.util.List;

/** Runs the workloads of the Java libraries. applications.py describes the arguments and the output. */
public final class Main {
    public static void main(String[] arguments) {
        String token = System.getenv("TOKEN");
        for (String argument : arguments) {
            String mode = argument.split("=")[0];
            List<String> addresses = List.of(argument.split("=")[1].split(","));
            LettuceWorkloads.start(mode, addresses, token);
            JedisWorkloads.start(mode, addresses, token);
            RedissonWorkloads.start(mode, addresses, token);
            SpringWorkloads.start(mode, addresses, token);
        }
        System.out.println("ready");
    }
}
