// Named tokens: creating and revoking them, and what the page offers to each role and scope.
import assert from "node:assert/strict";
import test from "node:test";
import { button, confirm, nodes, openSection, request, token, treeItem, withSession } from "./browser.mjs";

const [here] = nodes;

async function signInAgain(page, secret) {
    await button(page, "Sign out").click();
    await page.getByLabel("Token", { exact: true }).fill(secret);
    await button(page, "Sign in").click();
}

const tabsOf = (page) => page.getByRole("navigation", { name: "Main" }).getByRole("link").allInnerTexts();

test("the page shows only what a token can use, and stays current", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/read-only";
        await request(here, "POST", "/v1/annotations", { channel: "shelf", link, text: "Read me." });
        await request(here, "POST", "/write", { key: "shop:open", value: "yes" });
        await page.getByRole("banner").getByText("root (admin)").waitFor();
        await openSection(page, "Nodes");
        await page.getByRole("list", { name: "Nodes" }).getByRole("definition").getByText("default").first().waitFor();
        await openSection(page, "Tokens");
        await page.getByText("Create a token").click();
        const form = page.getByRole("form", { name: "New token" });
        await form.getByLabel("Name").fill("shop");
        await form.getByLabel("Only keys with this prefix").fill("shop:");
        await form.getByLabel("Pub/sub channels").fill("orders-*");
        await form.getByLabel("default").check();
        await button(form, "Create token").click();
        await page.getByText("default, keys that start with “shop:” · pub/sub channels orders-*").waitFor();
        const scoped = await page.getByRole("textbox", { name: "Token shop" }).inputValue();

        await signInAgain(page, scoped);
        await page.getByRole("banner").getByText("shop (read)").waitFor();
        assert.deepEqual(await tabsOf(page), ["Cluster", "Keys", "Console"]);
        await openSection(page, "Nodes");
        await page.getByRole("heading", { name: "Node 1" }).waitFor();
        assert.deepEqual(
            await page
                .getByRole("list", { name: /Nodes|Keyspaces/ })
                .getByRole("button")
                .all(),
            [],
        );
        await request(here, "POST", "/fail/2");
        await page.getByText("drilled", { exact: true }).waitFor();
        await request(here, "POST", "/recover/2");
        await page.getByText("All 3 nodes are up.").waitFor();
        await page.getByRole("link", { name: "Keys" }).click();
        await treeItem(page, "shop:open").click();
        assert.equal(await page.getByLabel("Value").isEditable(), false);
        assert.equal(await page.getByText(/^(New key|Save|Rename|Delete|Delete a prefix)$/).count(), 0);

        const reader = await request(here, "POST", "/v1/tokens", { name: "reader", role: "read" });
        await signInAgain(page, reader.token);
        await page.getByRole("link", { name: "Links" }).click();
        await page.getByRole("link", { name: "example.org/read-only" }).click();
        await page.getByRole("heading", { level: 1, name: "example.org/read-only" }).waitFor();
        assert.equal(await page.getByText(/^(Reply|Edit|Mute|Hide|Post to .*|New channel|Import a file)$/).count(), 0);
        await request(here, "POST", "/v1/annotations", { channel: "shelf", link, text: "And me." });
        await page
            .getByRole("navigation", { name: "Channels" })
            .getByText(/^shelf\s*2$/)
            .waitFor();

        // A revoked token ends the event stream, and the page must notice without any action by the user.
        await request(here, "DELETE", "/v1/tokens/reader");
        await page.getByLabel("Token", { exact: true }).fill(token);
        await button(page, "Sign in").click();
        await openSection(page, "Tokens");
        await confirm(page, "Revoke token shop", "Revoke", /will lose access/);
        await page.getByText("There are no named tokens.").waitFor();
    }));
