"""What Redis clients are answered while nodes are killed can be put in one order, in which each command had its moment
between its beginning and its end: INCR, APPEND, SET with its conditions, GETDEL, and transactions of them."""

import itertools
import random
import time
import typing
import unittest

import redis  # type: ignore[import]

import cluster
import daemons
import ports

NODES = 3
CLIENTS_OF_A_NODE = 2
SECONDS = 60
OPERATIONS = 120  # on a pair of keys; then others take its place, so that each history is soon judged
STATES_MAX = 2_000_000
PAUSE_SECONDS = 0.002
NUMBER_MAX = 2 ** 63 - 1
NOTHING_DONE = ("TRYAGAIN ", "CLUSTERDOWN ", "connecting to")  # the client has no exception classes for these

Values = tuple[str | None, ...]
Command = tuple[str, int, str]  # its name, which of the keys, a value


def may_have_run(problem: Exception) -> bool:
    is_loading = isinstance(problem, redis.exceptions.BusyLoadingError)
    return not is_loading and not any(text in str(problem) for text in NOTHING_DONE)


class Operation(typing.NamedTuple):
    start: float
    end: float | None  # None: it may have been done, or not, or may yet be
    commands: tuple[Command, ...]
    answers: list[typing.Any]


def carry_out(values: Values, command: Command) -> tuple[Values, typing.Any]:
    """As Redis does."""
    name, key, value = command
    former = values[key]
    number = int(former) + 1 if former is not None and former.isdigit() and str(int(former)) == former else None
    left: str | None
    if name == "INCR":
        number = 1 if former is None else number
        left, answer = (former, "error") if number is None or number > NUMBER_MAX else (str(number), number)
    elif name == "APPEND":
        left = (former or "") + value
        answer = len(left)
    elif name == "SET":
        left, answer = value, True
    elif name == "SETNX":
        left, answer = (value, 1) if former is None else (former, 0)
    elif name == "GETSET":
        left, answer = value, former
    else:
        left, answer = (None if name == "GETDEL" else former), former
    return values[:key] + (left,) + values[key + 1:], answer


def carry_out_all(values: Values, commands: tuple[Command, ...]) -> tuple[Values, list[typing.Any]]:
    answers = []
    for command in commands:
        values, answer = carry_out(values, command)
        answers.append(answer)
    return values, answers


def can_be_ordered(operations: list[Operation]) -> bool:
    """The search of Wing and Gong, which looks at nothing twice. Operations are in the order of their beginnings."""
    ended = sum(1 << at for at, operation in enumerate(operations) if operation.end is not None)
    begun: Values = (None, None)
    stack = [(0, begun)]
    seen = set(stack)
    while stack:
        done, values = stack.pop()
        if done & ended == ended:
            return True
        if len(seen) > STATES_MAX:
            raise AssertionError("the history is too long to be judged")
        left = [at for at in range(len(operations)) if not done >> at & 1]
        first_end = min(operations[at].end or float("inf") for at in left)
        may = [at for at in left if operations[at].start <= first_end]
        # What ended first is looked at first, and last what may never have been done.
        for at in sorted(may, key=lambda at: -(operations[at].end or float("inf"))):
            after, answers = carry_out_all(values, operations[at].commands)
            step = (done | 1 << at, after)
            if (operations[at].end is None or answers == operations[at].answers) and step not in seen:
                seen.add(step)
                stack.append(step)
    return False


class HistoriesTest(cluster.ClusterTest):
    def setUp(self) -> None:
        self.ports = ports.free(NODES)
        self.nodes = daemons.Daemons(NODES, "--durability", "interval", redis_ports=self.ports,
                                     lease_ms=cluster.DEFAULT_LEASE_MS)
        self.own_clusters = [self.nodes]
        self.addCleanup(self.nodes.end)
        self.nodes.start()

    def client(self, node: int) -> redis.Redis:
        client = redis.Redis(port=self.ports[node - 1], password=self.nodes.token, socket_timeout=SECONDS,
                             decode_responses=True)
        self.addCleanup(client.close)
        return client

    @staticmethod
    def choose(chance: random.Random, number: int) -> tuple[Command, ...]:
        names = ("INCR", "APPEND", "SET", "SETNX", "GETSET", "GETDEL", "GET", "GET")
        count = 1 if chance.random() < 0.6 else 3
        return tuple((chance.choice(names), chance.randrange(2), str(number % 1000)) for _ in range(count))

    @staticmethod
    def ask(client: redis.Redis, pair: int, commands: tuple[Command, ...]) -> list[typing.Any]:
        pipeline = client.pipeline(transaction=len(commands) > 1)
        for name, key, value in commands:
            has_value = name in ("APPEND", "SET", "SETNX", "GETSET")
            pipeline.execute_command(name, f"{pair}-{key}", *([value] if has_value else []))
        answers = pipeline.execute(raise_on_error=False)
        for answer in answers:
            if isinstance(answer, redis.RedisError) and "not an integer" not in str(answer):
                raise answer
        return ["error" if isinstance(answer, redis.RedisError) else int(answer) if name == "SETNX" else answer
                for (name, _, _), answer in zip(commands, answers)]

    def test_they_have_an_order(self) -> None:
        threads = cluster.Threads()
        histories: dict[int, list[Operation]] = {}
        numbers = itertools.count()
        enough = [0] * NODES * CLIENTS_OF_A_NODE

        def work(place: int) -> None:
            client, chance = self.client(place % NODES + 1), random.Random(place)
            while not threads.stopping.is_set():
                number = next(numbers)
                pair, commands = number // OPERATIONS, self.choose(chance, number)
                history = histories.setdefault(pair, [])
                start = time.monotonic()
                try:
                    answers = self.ask(client, pair, commands)
                    history.append(Operation(start, time.monotonic(), commands, answers))
                    enough[place] += 1
                except redis.RedisError as problem:
                    if may_have_run(problem):
                        history.append(Operation(start, None, commands, []))
                time.sleep(PAUSE_SECONDS)

        def go_on() -> None:
            aim = [count + 40 for count in enough]
            running = [place for place in range(len(enough)) if place % NODES + 1 in self.nodes.running()]
            cluster.wait_for("all go on", lambda: threads.problems or all(enough[at] >= aim[at] for at in running))

        for place in range(NODES * CLIENTS_OF_A_NODE):
            threads.start(work, place)
        for node in (1, 2):
            go_on()
            self.nodes.kill(node)
            go_on()
            self.nodes.restart(node)
        go_on()
        threads.stop()
        for pair, history in sorted(histories.items()):
            history.sort(key=lambda operation: operation.start)
            self.assertTrue(can_be_ordered(history), f"{pair}: {history}")
        print(f"{sum(map(len, histories.values()))} operations on {len(histories)} pairs of keys", flush=True)


if __name__ == "__main__":
    unittest.main()
