package clients;

import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.RedisClient;

/** Empties the list "jobs" at HOST:PORT and prints its elements. Each connection closes right after its pop. */
public final class JedisPops {
    public static void main(String[] arguments) {
        var node = HostAndPort.from(arguments[0]);
        var login = DefaultJedisClientConfig.builder().serverDefaultProtocol().password(System.getenv("TOKEN")).build();
        while (true) {
            try (var jedis = new Jedis(node, login)) {
                if (jedis.llen("jobs") == 0) {
                    return;
                }
                System.out.println(jedis.brpop(0, "jobs").get(1));
            }
            try (var pool = RedisClient.builder().hostAndPort(node).clientConfig(login).build()) {
                pool.rpop("jobs", 3).forEach(System.out::println);
            }
        }
    }
}
