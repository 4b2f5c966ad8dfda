"""A node behind a reverse proxy that buffers responses and serves it under a sub-path."""

import contextlib
import http.client
import json
import os
import re
import signal
import unittest
import urllib.parse
from xml.etree import ElementTree

import cluster
import daemons
import reverse_proxy

CLIENT = "127.0.0.3"
NOTE: dict[str, object] = {"channel": "c", "link": "https://example.org/", "text": "t"}


class BehindProxy(unittest.TestCase):
    nodes: daemons.Daemons
    proxy: reverse_proxy.ReverseProxy

    @classmethod
    def setUpClass(cls) -> None:
        cls.nodes = daemons.Daemons(1)
        cls.addClassCleanup(cls.nodes.end)
        cls.nodes.options = ("--config", cls.nodes.path("brusiod.conf"))
        cls.configure(reverse_proxy.ADDRESS)
        cls.nodes.start()
        cls.proxy = reverse_proxy.ReverseProxy(cls.nodes.http_port(1))
        cls.addClassCleanup(cls.proxy.stop)

    @classmethod
    def configure(cls, proxy: str) -> None:
        with open(cls.nodes.path("brusiod.conf"), "w", encoding="utf-8") as stream:
            stream.write(f"trusted-proxy = fd00::/8, {proxy}\n")

    def reload(self, proxy: str) -> None:
        self.configure(proxy)
        before = self.nodes.log(1).count("the settings were read again")
        self.nodes.send(1, signal.SIGHUP)
        cluster.wait_for("the reload", lambda: self.nodes.log(1).count("the settings were read again") > before)

    def send(self, reference: str, fields: dict[str, object] | None = None) -> http.client.HTTPResponse:
        """Resolves `reference` as the web page would. Sends a GET, or a POST if there are `fields`."""
        url = urllib.parse.urlsplit(urllib.parse.urljoin(self.proxy.url, reference))
        connection = http.client.HTTPConnection(url.netloc, timeout=cluster.ANSWER_SECONDS, source_address=(CLIENT, 0))
        headers = {"Authorization": f"Bearer {self.nodes.token}", "Accept": "text/html",
                   "X-Forwarded-For": "198.51.100.1"}
        connection.request("POST" if fields else "GET", url._replace(scheme="", netloc="").geturl(),
                           json.dumps(fields) if fields else None, headers)
        return self.enterContext(contextlib.closing(connection.getresponse()))

    def cookie(self) -> str:
        return self.send("v1/session", {"token": self.nodes.token}).headers["Set-Cookie"]

    def test_events_are_not_buffered(self) -> None:
        self.assertEqual(self.send("v1/annotations", NOTE).status, 201)
        streams = [self.send(path) for path in ("v1/watch/default", "v1/events", "v1/annotations/feed")]
        self.nodes.client(1).put("key", b"value")
        self.send("v1/annotations", NOTE)
        for stream in streams:
            self.assertTrue(any(re.match(b"event: (put|annotation)", line) for line in stream))

    def test_the_page_loads_its_files(self) -> None:
        references = re.findall(r'(?:src|href)="([^"]+)"', self.send("").read().decode())
        self.assertIn("page/main.js", references)
        for reference in references:
            self.assertEqual(self.send(reference).status, 200, reference)

    def test_other_urls_of_the_page_redirect_to_its_root(self) -> None:
        for reference in ("page/", "page/index.html"):
            location = self.send(reference).headers["Location"]
            self.assertEqual(urllib.parse.urljoin(self.proxy.url + reference, location), self.proxy.url)

    def test_a_feed_links_to_itself(self) -> None:
        self.send("v1/annotations", NOTE)
        url = self.proxy.url.rstrip("/") + json.load(self.send("v1/atom?channel=c"))["address"]
        links = ElementTree.parse(self.send(url)).findall("{*}link[@rel='self']")
        self.assertEqual([urllib.parse.urljoin(url, link.attrib["href"]) for link in links], [url])

    def test_an_invitation_names_the_address_of_the_proxy(self) -> None:
        link = json.load(self.send("v1/invitations", {"channels": ["c"]}))["link"]
        self.assertEqual(link.split("#")[0], self.proxy.url.replace("http:", "https:"))

    def test_the_manual_sets_the_headers_that_this_proxy_sets(self) -> None:
        with open(os.path.join(cluster.ROOT, "docs/operating/reverse-proxy.md"), encoding="utf-8") as stream:
            headers = re.findall(r"proxy_set_header X-Forwarded-(\w+)", stream.read())
        self.assertEqual(set(headers), {"For", "Host", "Prefix", "Proto"})

    def test_the_log_names_the_client(self) -> None:
        self.assertEqual(self.send("v1/session", {"token": "wrong"}).status, 401)
        cluster.wait_for("the log line", lambda: f"refused {CLIENT}:" in self.nodes.log(1))

    def test_a_reload_changes_which_proxies_are_trusted(self) -> None:
        self.assertRegex(self.cookie(), "; Path=/brusio;.*; Secure$")
        self.addCleanup(self.reload, reverse_proxy.ADDRESS)
        self.reload("127.0.0.4/30")
        self.assertRegex(self.cookie(), "; Path=/;")


if __name__ == "__main__":
    unittest.main()
