// A roaming peer's page shows annotations, but not the actions that only members support.
import assert from "node:assert/strict";
import test from "node:test";

import { button, nodes, request, until, withSession } from "./browser.mjs";

const [member] = nodes;
const peer = nodes.at(-1);

test("a roaming peer shows its channels and its peers", async () => {
    const note = { channel: "afar", link: "https://example.org/afar", text: "from a member" };
    await request(member, "POST", "/v1/annotations", note);
    await request(member, "POST", "/v1/keyspaces", { name: "drawer", mode: "optimistic" });
    await until(async () => (await request(peer, "GET", "/v1/channels")).nearby?.includes("afar"));
    await withSession(peer, async (page) => {
        await page.getByRole("listitem").filter({ hasText: "afar" }).getByRole("button", { name: "Subscribe" }).click();
        await page.getByText("from a member").waitFor();
        await page.getByRole("link", { name: "Cluster" }).click();
        await page.getByText("This node is a roaming peer").waitFor();
        await page.getByRole("list", { name: "Peers" }).getByRole("link", { name: "Node 1" }).waitFor();
        assert.equal(await button(page, "Start drill on node 1").count(), 0);
        await page
            .getByRole("figure")
            .getByText(/^reads [\d.]+$/)
            .waitFor();
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByLabel("Keyspace").waitFor();
        assert.ok(!(await page.getByLabel("Keyspace").innerText()).includes("default"));
    });
});
