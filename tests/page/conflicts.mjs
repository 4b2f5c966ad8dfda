// An annotation that its author edited on two disconnected machines.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, request, withSession } from "./browser.mjs";

const mine = nodes.at(-2);

test("conflicting versions are displayed side by side, and the author keeps one", () =>
    withSession(mine, async (page) => {
        await page.getByLabel("Paste a link").fill("https://example.org/apart");
        await button(page, "Search").click();
        await page.getByText("2 conflicting versions").waitFor();
        const versions = page.locator(".versions li");
        assert.deepEqual((await versions.locator(".text").allInnerTexts()).sort(), ["said here", "said there"]);
        await button(versions.filter({ hasText: "said there" }), "Keep this version").click();
        await page.getByText("2 conflicting versions").waitFor({ state: "detached" });
        const { annotations } = await request(mine, "GET", "/v1/annotations?channel=apart");
        assert.deepEqual([annotations[0].text, annotations[0].conflicts], ["said there", []]);
    }));
