"""Celery with Brusio as its broker and result backend, for tests/long/test_redis_job_queues.py.

usage: celery_tasks.py CLIENT_URL WORKER_URL
       celery_tasks.py WORKER_URL             runs only the worker
"""

import subprocess
import sys

import celery

TIMEOUT_SECONDS = 60
WORKER = "worker@test"

app = celery.Celery("tasks", broker=sys.argv[1], backend=sys.argv[1])


@app.task(name="square")
def square(number: int) -> int:
    return number * number


@app.task(name="total")
def total(numbers: list[int]) -> int:
    return sum(numbers)


@app.task(name="succeed_on_retry", bind=True)
def succeed_on_retry(task: celery.Task) -> int:
    if task.request.retries == 0:
        raise task.retry(countdown=0.1)
    return int(task.request.retries)


def check(worker_url: str) -> None:
    queued_early = square.delay(7)
    with subprocess.Popen([sys.executable, __file__, worker_url]) as worker:
        try:
            assert queued_early.get(TIMEOUT_SECONDS) == 49
            assert succeed_on_retry.delay().get(TIMEOUT_SECONDS) == 1
            assert isinstance(square.delay("text").get(TIMEOUT_SECONDS, propagate=False), TypeError)
            assert celery.chord(square.s(number) for number in range(10))(total.s()).get(TIMEOUT_SECONDS) == 285
            assert app.control.ping([WORKER], timeout=TIMEOUT_SECONDS) == [{WORKER: {"ok": "pong"}}]
        finally:
            worker.terminate()


if __name__ == "__main__":
    if len(sys.argv) > 2:
        check(sys.argv[2])
    else:
        app.worker_main(["--quiet", "worker", "--pool=solo", "--without-mingle", f"--hostname={WORKER}"])
