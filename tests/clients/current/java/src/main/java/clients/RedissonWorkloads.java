package clients;

import java.util.List;
import java.util.concurrent.TimeUnit;
import org.redisson.Redisson;
import org.redisson.api.RLocalCachedMap;
import org.redisson.api.RedissonClient;
import org.redisson.api.options.LocalCachedMapOptions;
import org.redisson.client.codec.StringCodec;
import org.redisson.config.Config;
import org.redisson.config.ShardedSubscriptionMode;

final class RedissonWorkloads {
    private static RedissonClient connect(String mode, List<String> addresses, String token) {
        String[] urls = addresses.stream().map(address -> "redis://" + address).toArray(String[]::new);
        Config config = new Config().setPassword(token);
        switch (mode) {
            case "sentinel" -> config.useSentinelServers().setMasterName("mymaster").addSentinelAddress(urls);
            case "cluster" -> config.useClusterServers().addNodeAddress(urls).setScanInterval(1000)
                .setShardedSubscriptionMode(ShardedSubscriptionMode.OFF);
            default -> config.useSingleServer().setAddress(urls[0]);
        }
        return Redisson.create(config);
    }

    private static RLocalCachedMap<String, String> cachedMap(RedissonClient client, String name) {
        return client.getLocalCachedMap(LocalCachedMapOptions.<String, String>name(name)
            .reconnectionStrategy(LocalCachedMapOptions.ReconnectionStrategy.CLEAR));
    }

    static void start(String mode, List<String> addresses, String token) {
        RedissonClient client = connect(mode, addresses, token);
        var list = new Workload("Redisson", mode, "list");
        list.repeat(client.getList(list.name, StringCodec.INSTANCE)::add);

        var locking = new Workload("Redisson", mode, "lock");
        var lock = client.getLock(locking.name);
        locking.repeat(number -> {
            lock.lock(5, TimeUnit.SECONDS);
            lock.unlock();
        });

        // With spread primaries, each node owns one of these hash tags.
        for (String tag : mode.equals("cluster") ? List.of("{a}", "{b}", "{c}") : List.of("")) {
            var topic = new Workload("Redisson", mode, "topic" + tag);
            client.getTopic(topic.name).addListener(String.class, (channel, number) -> topic.succeed(number));
            topic.drive(client.getTopic(topic.name)::publish);

            var cache = new Workload("Redisson", mode, "cache" + tag);
            var writer = cachedMap(client, cache.name);
            var reader = cachedMap(client, cache.name);
            cache.followCache(number -> writer.fastPut("key", number), () -> reader.get("key"));
        }
    }
}
