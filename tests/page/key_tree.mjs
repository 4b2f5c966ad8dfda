// The tree of the Keys view: order, folders, paging, the keyboard, live updates and unusual keys.
import assert from "node:assert/strict";
import test from "node:test";
import { isDeepStrictEqual } from "node:util";
import { button, nodes, request, treeItem, until, withPage, withSession } from "./browser.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [here] = nodes;
const OPERATIONS_PER_TRANSACTION = 100;

/** Creates a strong keyspace. Each item is a key, or the fields of a put operation. */
async function createKeyspace(keyspace, items) {
    await request(here, "POST", "/v1/keyspaces", { name: keyspace, mode: "strong", primaries: "one" });
    const puts = items.map((item) => ({ op: "put", value: "v", ...(typeof item === "string" ? { key: item } : item) }));
    for (let at = 0; at < puts.length; at += OPERATIONS_PER_TRANSACTION) {
        const then = puts.slice(at, at + OPERATIONS_PER_TRANSACTION);
        await request(here, "POST", "/v1/txn", { keyspace, then });
    }
}

async function openKeyspace(page, keyspace) {
    await page.getByRole("link", { name: "Keys" }).click();
    await page.getByLabel("Keyspace").selectOption(keyspace);
}

const labelsOf = (page) => page.getByRole("tree").locator("bdi").allTextContents();

/** Waits until the tree has as many labels as expected, and compares them. */
async function expectLabels(page, expected) {
    const labels = page.getByRole("tree").locator("bdi");
    await labels.nth(expected.length - 1).waitFor();
    await labels.nth(expected.length).waitFor({ state: "detached" });
    assert.deepEqual(await labelsOf(page), expected);
}

const numbered = (count, nameOf) => Array.from({ length: count }, (_, i) => nameOf(1000 + i));

test("folders are sorted, load one page at a time, and follow changes", () =>
    withSession(here, async (page) => {
        const large = ["logs/", "user:"].flatMap((folder) => numbered(250, (n) => folder + n));
        await createKeyspace("tree", [...large, "a/b:c", "Zebra", { key: "session", value: "12345", ttl: 1800 }]);
        let listed = 0;
        await page.route("**/v1/kv/tree?*", async (route) => {
            const response = await route.fetch();
            listed += (await response.json()).keys.length;
            await route.fulfill({ response });
        });
        await openKeyspace(page, "tree");
        await expectLabels(page, ["Zebra", "a/", "logs/", "session", "user:"]);
        assert.ok(listed < 250, `${listed} keys were read for the top level`);
        await page.unrouteAll({ behavior: "wait" });
        assert.match(await treeItem(page, "session").textContent(), /^session String 5 bytes TTL (2\d|30) min$/);

        const top = ["Zebra", "a/", "logs/", "session", "user:"];
        await treeItem(page, "user:").click();
        await expectLabels(page, [...top, ...numbered(100, String)]);
        await page.getByRole("treeitem", { name: "Show more" }).click();
        await expectLabels(page, [...top, ...numbered(200, String)]);
        await request(here, "DELETE", "/v1/kv/tree/user:1150");
        await request(here, "PUT", "/v1/kv/tree/user:1150a", "new");
        const changed = [...top, ...numbered(200, (n) => (n === 1150 ? "1150a" : String(n)))];
        await until(async () => isDeepStrictEqual(await labelsOf(page), changed));

        await page.getByLabel("Prefix").fill("a");
        await expectLabels(page, ["a/"]);
        await page.getByLabel("Folders").uncheck();
        await treeItem(page, "a/b:c").waitFor();
    }));

test("the tree works with only the keyboard, and a refresh keeps the draft", () =>
    withSession(here, async (page) => {
        await createKeyspace("keyboard", ["a:b/c", "a:b/d", "z"]);
        await openKeyspace(page, "keyboard");
        await expectLabels(page, ["a:", "z"]);
        const press = async (...keys) => {
            for (const key of keys) await page.keyboard.press(key);
        };
        await page.getByRole("link", { name: "New key" }).focus();
        await press("Tab", "ArrowRight");
        await expectLabels(page, ["a:", "b/", "z"]);
        await press("ArrowRight", "ArrowRight");
        await expectLabels(page, ["a:", "b/", "c", "d", "z"]);
        await press("End", "ArrowUp", "Enter");
        await page.getByRole("region", { name: "a:b/d" }).getByLabel("Value").waitFor();
        await press("ArrowLeft", "ArrowLeft");
        await expectLabels(page, ["a:", "b/", "z"]);
        await press("Tab", "Tab", "Tab", "End", "!");
        await request(here, "PUT", "/v1/kv/keyboard/m", "new");
        await expectLabels(page, ["a:", "b/", "m", "z"]);
        await press("Control+Enter");
        await page.getByText("Saved.").waitFor();
        await page.reload();
        await expectLabels(page, ["a:", "b/", "c", "d", "m", "z"]);
        assert.equal(await treeItem(page, "d").getAttribute("aria-selected"), "true");
        assert.equal(await page.getByLabel("Value").inputValue(), "v!");
        await expectUsable(page);
    }));

test("binary, long and empty keys and markup are shown as text on a phone", () =>
    withSession(
        here,
        async (page) => {
            const long = `long${"x".repeat(600)}:end`;
            const binary = { key_base64: btoa("\xff:\x00") };
            await createKeyspace("odd", ["", "..", "<img src=x>", "a\nb", "dir/", long, "y".repeat(30000), binary]);
            await openKeyspace(page, "odd");
            const elided = (key) => `${key.slice(0, 40)}…${key.slice(-20)}`;
            const longest = elided("y".repeat(100));
            const labels = ["(empty key)", "..", "<img src=x>", "a\\x0ab", "dir/", elided(long), longest, "\\xff:"];
            await expectLabels(page, labels);
            await treeItem(page, "\\xff:").tap();
            for (const [label, name] of [
                ["\\x00", "\\xff:\\x00"],
                [elided(long), elided(long)],
            ]) {
                await treeItem(page, label).tap();
                assert.equal(await page.getByRole("region", { name }).getByLabel("Value").inputValue(), "v");
            }
            await expectUsable(page);
            for (const name of ["(empty key)", "..", longest]) {
                await treeItem(page, name).tap();
                await page.getByRole("region", { name }).getByText("The page cannot open this key").waitFor();
            }
            await page.getByLabel("Prefix").fill("\\xff");
            await expectLabels(page, ["\\xff:"]);
        },
        PHONE,
    ));

test("a scoped token sees only its part of the tree", async () => {
    await createKeyspace("scoped", ["app:eu/1", "app:us/1", "other:1"]);
    const fields = { name: "tree", role: "write", keyspaces: ["scoped"], prefix: "app:" };
    const { token } = await request(here, "POST", "/v1/tokens", fields);
    await withPage(`${here}/#token=${token}`, async (page) => {
        await openKeyspace(page, "scoped");
        await page.getByLabel("Prefix").fill("");
        await expectLabels(page, ["app:eu/", "app:us/"]);
        await page.getByRole("link", { name: "New key" }).click();
        await page.getByRole("textbox", { name: "Key" }).fill("app:fr/1");
        await button(page, "Save").click();
        await expectLabels(page, ["app:eu/", "app:fr/", "1", "app:us/"]);
    });
    await request(here, "DELETE", "/v1/tokens/tree");
});

test("the page sorts and groups the keys of an optimistic keyspace", () =>
    withSession(here, async (page) => {
        await request(here, "POST", "/v1/keyspaces", { name: "unsorted", mode: "optimistic" });
        for (const key of ["e", "d", "c:2", "c:1", "b", "a"]) await request(here, "PUT", `/v1/kv/unsorted/${key}`, "v");
        await openKeyspace(page, "unsorted");
        await treeItem(page, "c:").click();
        await expectLabels(page, ["a", "b", "c:", "1", "2", "d", "e"]);
    }));
