"""Runs the workloads of redis-py and GLIDE. applications.py describes the arguments and the output."""

import os
import signal
import sys

import glide_sync as glide
import redis
from redis.backoff import NoBackoff
from redis.cluster import ClusterNode
from redis.retry import Retry

from workload import Workload, read_setup, report


def connect_redis_py(mode, addresses, token):
    if mode == "sentinel":
        options = {"password": token, "socket_timeout": 0.5, "retry": Retry(NoBackoff(), 0)}
        return redis.Sentinel(addresses, sentinel_kwargs=options).master_for("mymaster", password=token)
    if mode == "cluster":
        return redis.RedisCluster(startup_nodes=[ClusterNode(*address) for address in addresses],
                                  dynamic_startup_nodes=False, password=token)
    return redis.Redis(*addresses[0], password=token)


def start_redis_py(mode, client):
    pushes = Workload("redis-py", mode, "list")
    pushes.repeat(lambda number: client.pipeline(transaction=True).rpush(pushes.name, number).execute())

    def consume(_):
        client.xreadgroup("group", "consumer", {stream.name: ">"}, block=1000)
        for entry in client.xpending_range(stream.name, "group", "-", "+", 100):
            client.xack(stream.name, "group", entry["message_id"])
            stream.succeed(entry["message_id"].decode())

    stream = Workload("redis-py", mode, "stream")
    client.xgroup_create(stream.name, "group", mkstream=True)
    stream.drive(lambda number: client.xadd(stream.name, {"number": number}))
    stream.drive(consume)

    def subscribe(_):
        with client.pubsub(ignore_subscribe_messages=True) as subscriber:
            subscriber.subscribe(topic.name)
            for message in subscriber.listen():
                topic.succeed(message["data"].decode())

    topic = Workload("redis-py", mode, "topic")
    topic.drive(lambda number: client.publish(topic.name, number))
    topic.drive(subscribe)


def connect_glide(mode, addresses, token):
    options = {"addresses": [glide.NodeAddress(*address) for address in addresses],
               "credentials": glide.ServerCredentials(token), "request_timeout": 2000}
    if mode == "cluster":
        return glide.GlideClusterClient.create(glide.GlideClusterClientConfiguration(**options))
    return glide.GlideClient.create(glide.GlideClientConfiguration(**options))


def start_glide(mode, client):
    pushes = Workload("GLIDE", mode, "list")
    pushes.repeat(lambda number: client.rpush(pushes.name, [number]))


def main():
    token = os.environ["TOKEN"]
    for mode, addresses in map(read_setup, sys.argv[1:]):
        start_redis_py(mode, connect_redis_py(mode, addresses, token))
        if mode != "sentinel":
            start_glide(mode, connect_glide(mode, addresses, token))
    report("ready")
    signal.pause()


if __name__ == "__main__":
    main()
