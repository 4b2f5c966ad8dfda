// The read-only view of collections. tests/long/test_page_collections.py has written the keys.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, treeItem, withSession } from "./browser.mjs";

const open = (page, name) => treeItem(page, name).click();
const cell = (page, name) => page.getByRole("cell", { name, exact: true });

test("collections are shown as tables, one page at a time", () =>
    withSession(nodes[0], async (page) => {
        await page.getByRole("link", { name: "Keys" }).click();
        await treeItem(page, "scores").getByText("Sorted set").waitFor();
        await treeItem(page, "queue").getByText("150 items").waitFor();
        await open(page, "queue");
        await page.getByText("List · 150 elements").waitFor();
        await cell(page, "job-99").waitFor();
        assert.equal(await cell(page, "job-100").count(), 0);
        await button(page, "Show more").click();
        await cell(page, "job-149").waitFor();
        for (const [key, text] of [
            ["profile", "<b>Ada</b>"],
            ["tags", "base64:/w=="],
            ["scores", "1.5"],
            ["events", "kind: login"],
        ]) {
            await open(page, key);
            await cell(page, text).waitFor();
        }
        assert.equal(await button(page, "Save").count(), 0);
    }));
