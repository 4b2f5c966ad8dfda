// What the page offers for Redis data. tests/long/test_page_collections.py has written the keys.
import assert from "node:assert/strict";
import test from "node:test";
import { button, confirm, nodes, request, treeItem, withSession } from "./browser.mjs";
import { cell, change, enter, submit } from "./key_steps.mjs";
import { expectUsable } from "./usable.mjs";

const open = (page, name) => treeItem(page, name).click();
const redis = async (...words) =>
    (await request(nodes[0], "POST", "/v1/call/default", { commands: [words] })).replies[0];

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
            ["tags", "\\xff"],
            ["scores", "1.5"],
            ["events", "kind: login"],
        ]) {
            await open(page, key);
            await cell(page, text).waitFor();
        }
        assert.equal(await cell(page, "1-0").count(), 0, "a stream opens at its newest entry");
        await button(page, "Show more").click();
        await cell(page, "1-0").waitFor();
        await open(page, "job");
        const { width, height } = await page.getByText("timestamp", { exact: true }).boundingBox();
        assert.ok(width > 2 * height, "a long value leaves room for the field names");
        await expectUsable(page);
    }));

test("keys and items can be searched", () =>
    withSession(nodes[0], async (page) => {
        await page.getByRole("link", { name: "Keys" }).click();
        await treeItem(page, "job").waitFor();
        await enter(page.getByLabel("Pattern"), "*e");
        await treeItem(page, "job").waitFor({ state: "detached" });
        await treeItem(page, "profile").waitFor();
        await page.getByLabel("Type").selectOption("list");
        await treeItem(page, "profile").waitFor({ state: "detached" });
        await treeItem(page, "queue").getByText("150 items").click();
        await enter(page.getByLabel("Search the items"), "job-142");
        await cell(page, "job-142").waitFor();
        assert.equal(await page.getByRole("row").count(), 2);
        await page.getByLabel("Type").selectOption("stream");
        await page.getByText("No keys match.").waitFor();
    }));

test("items and TTLs can be edited while other clients write", () =>
    withSession(nodes[0], async (page) => {
        await redis("RPUSH", "moving", "a", "b", "c", "b");
        await page.getByRole("link", { name: "Keys" }).click();
        await open(page, "moving");
        await cell(page, "c").waitFor();
        await redis("LPOP", "moving");
        await change(page, "Edit 2", { Value: "caffè\nlatte" }, "Save");
        await cell(page, "caffè latte").waitFor();
        await change(page, "Remove 2", {}, "Remove");
        assert.deepEqual(await redis("LRANGE", "moving", 0, -1), ["b", "caffè\nlatte"]);
        await change(page, "Set TTL", { TTL: "7200" }, "Save");
        await page.getByText("expires in 2 hours").waitFor();
        await confirm(page, "Delete", "Delete", "all its items");
        await treeItem(page, "moving").waitFor({ state: "detached" });

        await open(page, "profile");
        await change(page, "Add field", { Field: "city", Value: "London" }, "Add");
        await change(page, "Edit city", { Value: "Turin" }, "Save");
        await cell(page, "Turin").waitFor();
        await redis("HSET", "profile", "city", "Paris");
        await submit(page, "Edit city", { Value: "Rome" }, "Save");
        await page.getByText("Another client has changed").waitFor();
        await button(page, "Cancel").click();
        assert.equal(await redis("HGET", "profile", "city"), "Paris");

        await open(page, "scores");
        await change(page, "Edit ada", { Score: "-inf" }, "Save");
        await cell(page, "-inf").waitFor();
        await open(page, "tags");
        await change(page, "Remove \\xff", {}, "Remove");
        await treeItem(page, "tags").waitFor({ state: "detached" });
    }));

test("the console asks before it deletes, and the Cluster view counts the keys", () =>
    withSession(nodes[0], async (page) => {
        await page.getByRole("link", { name: "Console" }).click();
        const prompt = page.getByLabel("Redis command");
        const run = async (text, reply) => {
            await enter(prompt, text);
            await page.getByText(reply).waitFor();
        };
        await run("SET \"big one\" 9007199254740992\nINCR 'big one'", "(integer) 9007199254740993");
        await run('ECHO "<i>\\x41\\x00"', "<i>A\\x00");
        await run("GET queue", "WRONGTYPE");
        await expectUsable(page);
        await run("MSET plain queue queue x", "It replaces the list queue with a string.");
        await button(page.getByRole("dialog"), "Cancel").click();
        await run("set queue x", "It replaces the list queue with a string.");
        await button(page.getByRole("dialog"), "Cancel").click();
        await run("MULTI", "Enter the whole transaction");
        await run('del "big one"', "cannot be undone");
        assert.equal(await redis("EXISTS", "big one"), 1);
        await button(page.getByRole("dialog"), "Run").click();
        await page.getByText("(integer) 1", { exact: true }).waitFor();

        await page.getByRole("link", { name: "Cluster" }).click();
        const keys = String(await redis("DBSIZE"));
        await page.locator(".figures > div", { hasText: "Keys" }).getByText(keys, { exact: true }).waitFor();
    }));
