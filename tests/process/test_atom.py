"""Atom feeds are well-formed for an XML parser that is not ours, whatever people write."""

import urllib.parse
import xml.etree.ElementTree as ElementTree

import cluster

ATOM = "{http://www.w3.org/2005/Atom}"
TEXTS = ("plain", "a < b && c > d", "]]><script>alert('x')</script><!--", "\u263a \U0001f600 \u202eright to left",
         "\ufffe \uffff \U0001fffe", "line\n\tand line", "&amp; &#0; &lt;", "\"quoted\" 'too'", "e\u0301 " * 300)


class AtomTest(cluster.ClusterTest):
    NODES = 1

    def test_parses_whatever_was_written(self) -> None:
        client = self.cluster.client(1)
        for text in TEXTS:
            note = {"channel": "odd", "link": "https://example.org/?a=1&b=\"<>", "text": text,
                    "tags": [text[:10].strip().replace("\n", " ").replace("\t", " ")]}
            self.expect(client.post("/v1/annotations", note), 201, repr(text))
        address = self.expect(client.ask("GET", "/v1/atom?channel=odd"), 200).json()["address"]
        feed = ElementTree.fromstring(self.expect(client.ask("GET", address, Authorization=None), 200).body)
        shown = {entry.findtext(ATOM + "content") for entry in feed.iter(ATOM + "entry")}
        unfit = str.maketrans({"\ufffe": "\ufffd", "\uffff": "\ufffd", "\u202e": "[U+202E]"})
        self.assertEqual(shown, {text.translate(unfit) for text in TEXTS})
        own = feed.find(ATOM + "link")
        self.assertEqual(own is not None and own.get("href"), address)
        self.assertIn("odd", urllib.parse.parse_qs(urllib.parse.urlsplit(address).query)["channel"])
