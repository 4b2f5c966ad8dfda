"""Follows containers.md under Docker Engine and Compose."""

import contextlib
import pathlib
import tempfile

import rig

FEW_CAPABILITIES = "--cap-add SETUID --cap-add SETGID --cap-add DAC_OVERRIDE"
# The command line, as a user on the Docker host has it.
HOST_PROGRAM = """#!/bin/sh
libraries=$(echo /systems/base/usr/lib/*-linux-gnu)
exec "$libraries"/ld-linux-*.so.? --library-path "$libraries" /state/host/usr/bin/brusio "$@"
"""
# The program of redis-tools is a Redis server under this name. The official image turns protected mode off.
REDIS_IMAGE = """FROM brusio
RUN rm /usr/local/bin/redis-server \\
    && printf '#!/bin/bash\\nexec -a redis-server redis-check-rdb --protected-mode no "$@"' \\
        >/usr/local/bin/redis-server \\
    && chmod +x /usr/local/bin/redis-server && chown 999:999 /data && chmod 755 /data
USER 999:999
ENTRYPOINT []
"""


def setUpModule() -> None:
    rig.start_docker()
    rig.build_image()
    rig.run(f"DOCKER_BUILDKIT=0 docker build --network none --tag redis - <<'END'\n{REDIS_IMAGE}END\n"
            "dpkg-deb --extract /source/build/deb/brusio_*.deb /state/host")
    pathlib.Path("/usr/bin/brusio").write_text(HOST_PROGRAM)
    rig.run("chmod +x /usr/bin/brusio")


class Docker(rig.Test):
    def setUp(self) -> None:
        self.enterContext(contextlib.chdir(tempfile.mkdtemp(prefix="test", suffix="x", dir=rig.STATE)))
        self.addCleanup(rig.run, "docker ps --all --quiet | xargs -r docker rm --force --volumes")

    def start(self, arguments: str) -> None:
        rig.run(f"docker rm --force node; docker run --detach --name node {arguments}")
        rig.await_success("docker logs node 2>&1 | grep ' serves' || ! docker top node")
        self.assertIn(" serves", rig.run("docker logs node 2>&1"), arguments)

    def test_a_single_node(self) -> None:
        _, start, use = rig.blocks("containers.md", "Containers")[0].splitlines()
        rig.run(start)
        rig.await_success(f"[ $({use}) = OK ]")
        rig.run("docker stop brusio")
        self.start("--volume brusio:/var/lib/brusio brusio")
        self.assert_prints("docker exec node brusio get greeting", "hello")

    def test_ordinary_options(self) -> None:
        rig.run("install -d -o 1234 -m 700 owned; install -d -m 700 private")
        for arguments, user in (("brusio --durability interval", "brusio"),
                                ("--volume ./new:/var/lib/brusio brusio", "brusio"),
                                ("--volume ./data:/data --read-only brusio", "brusio"),
                                ("--volume ./private:/data brusio", "brusio"),
                                ("--volume ./owned:/data brusio", "UNKNOWN"),
                                ("--user 1234 --volume ./owned:/data brusio", "UNKNOWN"),
                                ("--user 1000:1000 --volume named:/data brusio", "UNKNOWN"),
                                ("--user 1000:1000 brusio", "UNKNOWN"),
                                (f"--cap-drop ALL {FEW_CAPABILITIES} brusio", "brusio"),
                                ("--cap-drop ALL --volume ./plain:/data brusio", "root"),
                                ("brusio sh -c 'exec valkey-server --save 60 1'", "brusio")):
            with self.subTest(arguments):
                self.start(arguments)
                self.assert_prints("docker exec node stat -c %U /proc/1", user)
                rig.run("docker exec node brusio put key value; docker stop node")
                self.assert_prints("docker inspect --format {{.State.ExitCode}} node", "0")
        self.start("--group-add 4321 brusio")
        self.assert_prints("docker exec node grep Groups /proc/1/status", "Groups:\t4321")
        self.assertIn("chown -R 1000", rig.attempt("docker run --user 1000 --volume ./other:/data brusio").errors)

    def test_replacing_a_redis_service(self) -> None:
        service = rig.blocks("containers.md", "Replacing a Redis service", "yaml")[0]
        cli = "docker compose exec -T redis redis-cli -h redis"

        def switch_to(image: str) -> None:
            pathlib.Path("compose.yaml").write_text(service.replace("image: brusio:redis", f"image: {image}"))
            rig.run("docker compose up --detach --wait")
            rig.await_success(f"{cli} -e dbsize")

        switch_to("redis")
        rig.run(f"{cli} set order paid")
        switch_to("brusio:redis")
        self.assert_prints(f"{cli} get order; {cli} set order shipped", "paid\nOK")
        rig.run("docker compose down")
        switch_to("brusio:redis")
        self.assert_prints(f"{cli} get order; docker compose exec -T redis brusio get order", "shipped\nshipped")
        switch_to("redis")
        self.assert_prints(f"{cli} getset order returned", "shipped")
        rig.run("docker compose down; sed -i 's/image: redis/image: brusio:redis/' compose.yaml")
        self.assertIn("Redis has written", rig.attempt("docker compose run --rm redis 2>&1").output)

    def test_the_tag_takes_the_users_and_the_shell_of_other_images(self) -> None:
        for arguments in ("--user redis brusio:redis", "--user valkey --read-only brusio:redis",
                          "--cap-drop ALL --cap-add SETUID --cap-add SETGID brusio:redis",
                          "--volume ./harbor:/var/lib/redis brusio:redis",
                          "--entrypoint sh brusio:redis -c 'redis-server --save 60 1'"):
            with self.subTest(arguments):
                self.start(arguments)
                self.assert_prints("docker exec node stat -c %u /proc/1; docker exec node redis-cli save", "999\nOK")
                rig.run("docker stop node")
                self.assert_prints("docker inspect --format {{.State.ExitCode}} node", "0")

    def test_the_append_only_file_is_imported_after_a_crash_of_redis(self) -> None:
        rig.run("docker rm --force old")
        rig.run("docker run --detach --name old -v aof:/data redis redis-server --appendonly yes")
        rig.await_success("docker exec old redis-cli -e save")
        rig.run("docker exec old redis-cli set order paid; docker kill old")
        self.assertIn("--appendonly yes", rig.attempt("docker run -v aof:/data brusio").errors)
        self.start("-v aof:/data -e BRUSIOD_REDIS_NO_PASSWORD=yes brusio --appendonly yes")
        self.assert_prints("docker exec node redis-cli get order", "paid")

    def test_a_volume_that_is_added_later_gets_the_node(self) -> None:
        compose = pathlib.Path("compose.yaml")
        compose.write_text("services: {redis: {image: brusio}}")
        rig.run("docker compose up --detach")
        rig.await_success("docker compose exec -T redis brusio put order paid")
        compose.write_text("services: {redis: {image: brusio, volumes: ['./redis:/data']}}")
        for restart in "docker compose up --detach", "docker compose down; docker compose up --detach":
            rig.run(restart)
            rig.await_success("docker compose exec -T redis brusio get order")

    def test_three_nodes(self) -> None:
        rig.run("cp /source/packaging/compose.yaml .")
        first_start, upgrade = rig.blocks("containers.md", "Compose")
        self.assertIn("hello", rig.run(first_start))
        rig.run(upgrade.replace("--wait", "--wait --force-recreate").replace("|| break", ""))
        rig.run("docker compose exec node2 brusio compact")
        self.assert_prints("docker compose exec node3 brusio get greeting", "hello")
        self.assert_prints("docker compose exec node3 stat -c %U /proc/1", "brusio")
