package clients;

import java.util.List;
import java.util.stream.Collectors;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.RedisClusterClient;
import redis.clients.jedis.RedisSentinelClient;
import redis.clients.jedis.UnifiedJedis;

final class JedisWorkloads {
    private static UnifiedJedis connect(String mode, List<String> addresses, String token) {
        var nodes = addresses.stream().map(HostAndPort::from).collect(Collectors.toSet());
        var login = DefaultJedisClientConfig.builder().password(token).build();
        return switch (mode) {
            case "sentinel" -> RedisSentinelClient.builder().masterName("mymaster").sentinels(nodes)
                .sentinelClientConfig(login).clientConfig(login).build();
            case "cluster" -> RedisClusterClient.builder().nodes(nodes).clientConfig(login).build();
            default -> RedisClient.builder().hostAndPort(nodes.iterator().next()).clientConfig(login).build();
        };
    }

    static void start(String mode, List<String> addresses, String token) {
        UnifiedJedis client = connect(mode, addresses, token);
        client.functionDelete(client.functionLoad("#!lua name=shop\nredis.register_function('one', function() return 1 end)"));

        var list = new Workload("Jedis", mode, "list");
        list.repeat(number -> client.rpush(list.name, number));

        var topic = new Workload("Jedis", mode, "topic");
        topic.drive(number -> client.publish(topic.name, number));
        topic.drive(attempt -> client.subscribe(new JedisPubSub() {
            @Override
            public void onMessage(String channel, String number) {
                topic.succeed(number);
            }
        }, topic.name));
    }
}
