// A new user signs in, annotates a link and runs a drill. The other tests cover failures while the page loads.
import assert from "node:assert/strict";
import test from "node:test";
import { button, confirm, nodes, openSection, POST, token, until, withPage } from "./browser.mjs";
import { withProxy } from "./proxy.mjs";

test("a first visit needs only the page", () =>
    withPage(nodes[0], async (page) => {
        await page.getByLabel("Token", { exact: true }).fill("wrong");
        await button(page, "Sign in").click();
        await page.getByRole("alert").waitFor();
        await page.getByLabel("Token", { exact: true }).fill(token);
        await button(page, "Sign in").click();

        await page.getByRole("banner").getByText("Brusio").waitFor();
        await page.getByText("All 3 nodes are up.").waitFor();
        await page.getByRole("link", { name: "Links" }).click();
        await page.getByLabel("Paste a link").fill("https://example.org/talk?utm_source=mail");
        await button(page, "Search").click();
        await page.getByText("This link has no notes yet.").waitFor();
        await page.getByLabel("Your note").fill("Worth <b>an hour</b>.");
        await page.getByLabel("4", { exact: true }).check();
        await button(page, POST).click();
        await page.getByText("Worth <b>an hour</b>.", { exact: true }).waitFor();
        await page.getByText("4 out of 5, 1 rating").waitFor();
        assert.equal(await page.getByLabel("Your note").inputValue(), "");

        // The first note changes the view on which later visits start, but not that of this visit.
        await page.goto(`${nodes[0]}/#`);
        await page.getByText("All 3 nodes are up.").waitFor();
        await openSection(page, "Nodes");
        await confirm(page, "Start drill on node 2", "Start drill", /take its replicas offline until the drill ends/);
        await page.getByText("drilled", { exact: true }).waitFor();
        await page.getByRole("link", { name: "Links" }).click();
        await page.getByText("Worth <b>an hour</b>.", { exact: true }).waitFor();
        await openSection(page, "Nodes");
        await confirm(page, "Recover node 2", "Recover", /Node 2/);
        await page.getByText("All 3 nodes are up.").waitFor();
    }));

test("the token in the URL survives a reload before the node responds", () => {
    let responds = false;
    const intercept = (response, next) => (responds ? next() : response.destroy());
    return withProxy(nodes[0], "/v1/session", intercept, (address) =>
        withPage(`${address}/#token=${token}`, async (page) => {
            await page.getByText("This node is not responding.").waitFor();
            await page.reload();
            responds = true;
            await page.getByRole("heading", { name: "Newest links" }).waitFor();
            assert.ok(!page.url().includes(token));
        }),
    );
});

test("pasting a sign-in URL into the open sign-in page signs in", () =>
    withPage(nodes[0], async (page) => {
        await page.getByLabel("Token", { exact: true }).waitFor();
        await page.goto(`${nodes[0]}/#token=wrong`);
        await page.getByText("The token in your link is not valid.").waitFor();
        await page.goto(`${nodes[0]}/#token=${token}`);
        await page.getByRole("heading", { name: "Newest links" }).waitFor();
    }));

test("the user can navigate while the node checks the token from the URL", () => {
    const held = [];
    let responds = false;
    const intercept = (_, next) => (responds ? next() : held.push(next));
    return withProxy(nodes[0], "/v1/session", intercept, (address) =>
        withPage(`${address}/#token=${token}`, async (page) => {
            await page.goto(`${address}/#/cluster/nodes`);
            await until(() => held.length > 0);
            responds = true;
            for (const next of held) next();
            await page.getByRole("heading", { name: "Node 1" }).waitFor();
        }),
    );
});

test("the page reports a module that failed to load, and reloads itself", () => {
    let loads = false;
    const intercept = (response, next) => (loads ? next() : response.writeHead(503).end());
    return withProxy(nodes[0], "/page/links/links.js", intercept, (address) =>
        withPage(address, async (page) => {
            await page.getByText("Part of this page failed to load.").waitFor();
            loads = true;
            await page.getByLabel("Token", { exact: true }).waitFor();
        }),
    );
});
