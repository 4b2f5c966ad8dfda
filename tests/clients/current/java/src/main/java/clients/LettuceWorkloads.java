package clients;

import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.cluster.ClusterClientOptions;
import io.lettuce.core.cluster.ClusterTopologyRefreshOptions;
import io.lettuce.core.cluster.RedisClusterClient;
import io.lettuce.core.cluster.api.sync.RedisClusterCommands;
import io.lettuce.core.pubsub.RedisPubSubAdapter;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import java.time.Duration;
import java.util.List;

final class LettuceWorkloads {
    private static RedisClient sentinel(List<String> addresses, String token) {
        var uri = RedisURI.builder().withSentinelMasterId("mymaster").withPassword(token.toCharArray());
        addresses.forEach(address -> uri.withSentinel(RedisURI.create("redis://" + token + "@" + address)));
        return RedisClient.create(uri.build());
    }

    private static RedisClusterClient cluster(List<String> addresses, String token) {
        var client = RedisClusterClient.create(
            addresses.stream().map(address -> RedisURI.create("redis://" + token + "@" + address + "?timeout=2s")).toList());
        var refresh = ClusterTopologyRefreshOptions.builder().enablePeriodicRefresh(Duration.ofSeconds(1)).build();
        client.setOptions(ClusterClientOptions.builder().topologyRefreshOptions(refresh).build());
        return client;
    }

    static void start(String mode, List<String> addresses, String token) {
        if (mode.equals("cluster")) {
            var client = cluster(addresses, token);
            run(mode, client.connect().sync(), client.connectPubSub());
        } else {
            var client = mode.equals("sentinel") ? sentinel(addresses, token)
                                                 : RedisClient.create("redis://" + token + "@" + addresses.get(0));
            run(mode, client.connect().sync(), client.connectPubSub());
        }
    }

    private static void run(String mode, RedisClusterCommands<String, String> commands,
                            StatefulRedisPubSubConnection<String, String> subscriber) {
        var list = new Workload("Lettuce", mode, "list");
        list.repeat(number -> commands.rpush(list.name, number));

        var topic = new Workload("Lettuce", mode, "topic");
        subscriber.addListener(new RedisPubSubAdapter<>() {
            @Override
            public void message(String channel, String number) {
                topic.succeed(number);
            }
        });
        subscriber.sync().subscribe(topic.name);
        topic.drive(number -> commands.publish(topic.name, number));
    }
}
