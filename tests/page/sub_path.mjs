// The page behind a reverse proxy that serves the node under /brusio/ and responds with 404 to every other path.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, request as send } from "node:http";
import test from "node:test";
import { nodes, request, token, until, withSession } from "./browser.mjs";

const PREFIX = "/brusio";

/** Returns a proxy for the first node that adds the path of each request to `paths`. */
function createProxy(paths) {
    return createServer((incoming, response) => {
        const { method, headers, url } = incoming;
        paths.push(url);
        if (!url.startsWith(`${PREFIX}/`)) {
            response.writeHead(404).end();
            return;
        }
        const upstream = send(nodes[0] + url.slice(PREFIX.length), { method, headers }, (reply) =>
            reply.pipe(response.writeHead(reply.statusCode, reply.headers)),
        );
        upstream.on("error", () => response.destroy());
        response.on("close", () => upstream.destroy());
        incoming.pipe(upstream);
    });
}

async function visitEveryTab(page, root, paths) {
    await until(() => paths.includes(`${PREFIX}/v1/events`));
    assert.ok(page.url().startsWith(root) && !page.url().includes(token), page.url());
    await request(nodes[0], "POST", "/v1/annotations", {
        channel: "c",
        link: "https://example.org/",
        text: "live note",
    });
    await page.getByText("live note").waitFor();
    assert.ok((await page.locator('a[href^="javascript:"]').getAttribute("href")).includes(`"${root}#/`));

    await page.goto(`${root}#/links/channel/c`);
    assert.equal((await fetch(await page.locator('a[href*="atom?"]').getAttribute("href"))).status, 200);

    const headers = { Authorization: `Bearer ${token}` };
    await fetch(`${root}v1/kv/default/greeting`, { method: "PUT", headers, body: "hello" });
    await page.goto(`${root}#/keys/default/greeting`);
    assert.equal(await page.locator("a[download]").getAttribute("href"), `${root}v1/kv/default/greeting`);

    for (const [section, heading] of Object.entries({ overview: "History", nodes: "Node 1", disk: "Largest keys" })) {
        await page.goto(`${root}#/cluster/${section}`);
        await page.getByRole("heading", { name: heading }).waitFor();
    }
}

test("the page stays within its sub-path", async () => {
    const paths = [];
    const proxy = createProxy(paths).listen(0, "127.0.0.1");
    await once(proxy, "listening");
    const address = `http://127.0.0.1:${proxy.address().port}${PREFIX}`;
    try {
        await withSession(address, (page) => visitEveryTab(page, `${address}/`, paths));
    } finally {
        proxy.close();
        proxy.closeAllConnections();
    }
    const outside = paths.filter((path) => !path.startsWith(`${PREFIX}/`));
    assert.deepEqual(outside, []);
});
