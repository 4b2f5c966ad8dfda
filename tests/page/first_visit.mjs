// What somebody does who has never seen the page: signs in, says something of a link, makes a node fail, reads, and
// recovers it.
import assert from "node:assert/strict";
import test from "node:test";
import { between } from "./between.mjs";
import { button, confirm, nodes, token, until, withPage } from "./browser.mjs";

test("a first visit needs nothing but the page", () =>
    withPage(nodes[0], async (page) => {
        await page.getByLabel("Token").fill("wrong");
        await button(page, "Sign in").click();
        await page.getByRole("alert").waitFor();
        await page.getByLabel("Token").fill(token);
        await button(page, "Sign in").click();

        await page.getByLabel("Paste a link").fill("https://example.org/talk?utm_source=mail");
        await button(page, "Show").click();
        await page.getByText("Nobody has said anything of this link yet.").waitFor();
        await page.getByLabel("Your note").fill("Worth <b>an hour</b>.");
        await page.getByLabel("4", { exact: true }).check();
        await button(page, "Write").click();
        await page.getByText("Worth <b>an hour</b>.", { exact: true }).waitFor();
        await page.getByText("4 of 5, 1 vote").waitFor();
        assert.equal(await page.getByLabel("Your note").inputValue(), "");

        await page.getByRole("link", { name: "Cluster" }).click();
        await page.getByText("All 3 nodes are up.").waitFor();
        await confirm(page, "Fail node 2", "Fail", /take its replicas offline until the drill ends/);
        await page.getByText("failed", { exact: true }).waitFor();
        await page.getByRole("link", { name: "Links" }).click();
        await page.getByText("Worth <b>an hour</b>.", { exact: true }).waitFor();
        await page.getByRole("link", { name: "Cluster" }).click();
        await confirm(page, "Recover node 2", "Recover", /Node 2/);
        await page.getByText("All 3 nodes are up.").waitFor();
    }));

test("who loads the page again before its node answers is signed in all the same", () => {
    let answers = false;
    const meddle = (response, next) => (answers ? next() : response.destroy());
    return between(nodes[0], "/v1/session", meddle, (address) =>
        withPage(`${address}/#token=${token}`, async (page) => {
            await page.getByText("This node does not answer.").waitFor();
            await page.reload();
            answers = true;
            await page.getByRole("heading", { name: "Newest notes" }).waitFor();
            assert.ok(!page.url().includes(token));
        }),
    );
});

test("the address with the token signs in where the page asks for one", () =>
    withPage(nodes[0], async (page) => {
        await page.getByLabel("Token").waitFor();
        await page.goto(`${nodes[0]}/#token=${token}`);
        await page.getByRole("heading", { name: "Newest notes" }).waitFor();
    }));

test("one may go on before the node has judged the token that the address brought", () => {
    const held = [];
    let judges = false;
    const meddle = (_, next) => (judges ? next() : held.push(next));
    return between(nodes[0], "/v1/session", meddle, (address) =>
        withPage(`${address}/#token=${token}`, async (page) => {
            await page.goto(`${address}/#/cluster`);
            await until(() => held.length > 0);
            judges = true;
            for (const next of held) next();
            await page.getByRole("heading", { name: "Node 1" }).waitFor();
        }),
    );
});

test("a page of which a part does not come says so, and loads again by itself", () => {
    let comes = false;
    const meddle = (response, next) => (comes ? next() : response.writeHead(503).end());
    return between(nodes[0], "/page/links/links.js", meddle, (address) =>
        withPage(address, async (page) => {
            await page.getByText("A part of this page did not come.").waitFor();
            comes = true;
            await page.getByLabel("Token").waitFor();
        }),
    );
});
