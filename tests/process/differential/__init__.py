"""The differential test: Brusio and a real Redis server run the same random commands and must reply alike.

- families/ has one module for each command family. A module describes its commands in the grammar of grammar.py.
- replies.py has the functions that remove from a reply what Redis leaves unspecified, such as the order of a set.
- valkey.py lists where Valkey differs from Redis, for runs in which it is the real server.
- comparison.py sends the commands to both servers, compares the results, and shrinks a failing sequence.

tests/process/test_redis_differential.py runs it.
"""
