"""Runs a Celery producer or worker in one mode. applications.py describes the output.

usage: celery_workloads.py producer|worker MODE=HOST:PORT,...
"""

import os
import signal
import socket
import sys

import celery
import kombu.transport.redis
from redis.backoff import NoBackoff
from redis.retry import Retry

from workload import Workload, read_setup, report

token = os.environ["TOKEN"]
mode, addresses = read_setup(sys.argv[2])
app = celery.Celery("tasks")
app.conf.task_default_queue = mode
# Do not try to requeue messages through a connection that Celery has already discarded.
kombu.transport.redis.Channel.do_restore = property(lambda channel: channel.connection.client is not None)
if mode == "sentinel":
    app.conf.broker_url = ";".join(f"sentinel://:{token}@{host}:{port}" for host, port in addresses)
    keepalive = {
        "socket_keepalive": True,
        "socket_keepalive_options": {socket.TCP_KEEPIDLE: 1, socket.TCP_KEEPINTVL: 1, socket.TCP_USER_TIMEOUT: 1000},
    }
    app.conf.broker_transport_options = {
        "master_name": "mymaster",
        "sentinel_kwargs": {"password": token, "socket_connect_timeout": 0.1, "socket_timeout": 0.5,
                            "retry": Retry(NoBackoff(), 0), **keepalive},
        "socket_timeout": 5,
        "socket_connect_timeout": 0.25,
        **keepalive,
    }
else:
    app.conf.broker_url = "redis://:{}@{}:{}".format(token, *addresses[0])

jobs = Workload("Celery", mode, "jobs")


@app.task(name="job")
def job(number):
    jobs.succeed(number)


@app.task(name="reminder")
def reminder():
    pass


def send_jobs(number):
    """The delayed job makes the worker hold unacknowledged messages at all times, as a backlog does."""
    job.delay(number)
    reminder.apply_async(countdown=1)


report("ready")
if sys.argv[1] == "worker":
    app.worker_main(["--quiet", "worker", "--concurrency=1", f"--hostname={mode}@test"])
else:
    jobs.drive(send_jobs)
    signal.pause()
