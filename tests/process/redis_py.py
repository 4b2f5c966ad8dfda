"""Makes the releases of redis-py behave alike in the two respects on which the tests depend."""

import functools
import importlib.util
from typing import Any

KEPT_CODES = {"ASK", "CLUSTERDOWN", "CROSSSLOT", "MASTERDOWN", "MOVED", "OOM", "TRYAGAIN"}


def configure() -> None:
    if importlib.util.find_spec("redis") is None:
        return
    import redis  # type: ignore[import]
    if redis.VERSION < (5,):
        return

    # By default, release 6 resends a command after a lost connection, so that it can take effect twice.
    redis.Redis.__init__ = functools.partialmethod(redis.Redis.__init__, retry=None)

    # Newer releases remove more error codes from the messages, which the tests compare.
    parser = redis._parsers.BaseParser
    parse_error = parser.parse_error.__func__

    def parse_whole_error(cls: Any, response: str) -> Any:
        error = parse_error(cls, response)
        if response.partition(" ")[0] in KEPT_CODES:
            error.args = (response,)
        return error
    parser.parse_error = classmethod(parse_whole_error)
    del parser.EXCEPTION_CLASSES["WRONGPASS"]  # stays a ResponseError
