// The Keys view: prefix search, value formats, conditional writes, TTLs and drafts.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, request, token, treeItem, until, withSession } from "./browser.mjs";

const [here, other] = nodes;

async function put(path, body, node = other) {
    const response = await fetch(`${node}/v1/kv/${path}`, {
        method: "PUT",
        body,
        headers: { Authorization: `Bearer ${token}` },
    });
    assert.ok(response.ok);
}

async function read(path) {
    const response = await fetch(`${other}/v1/kv/${path}`, { headers: { Authorization: `Bearer ${token}` } });
    return response.ok ? Buffer.from(await response.arrayBuffer()) : null;
}

const value = (page) => page.getByLabel("Value");
const open = (page, name) => treeItem(page, name).click();

test("keys are found by prefix and displayed as text, JSON or hexadecimal", () =>
    withSession(`${here}`, async (page) => {
        await put("default/user%2F1", '{"big":12345678901234567890}');
        await put("default/user%2F2", "two");
        await put("default/other%FF", Buffer.from([0, 255]));
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByLabel("Prefix").fill("user/");
        await open(page, "user/1");
        await value(page).waitFor();
        assert.equal(await value(page).inputValue(), '{\n  "big": 12345678901234567890\n}');
        assert.equal(await page.getByText("other\\xff").count(), 0);
        await page.getByLabel("Hexadecimal").check();
        assert.match(await value(page).inputValue(), /^7b 22 62/);
        await button(page, "Save").click();
        await page.getByText("There were no changes to save.").waitFor();
        assert.equal(String(await read("default/user%2F1")), '{"big":12345678901234567890}');
        await page.reload();
        await value(page).fill('{\n  "a b": [\n    12345678901234567891\n  ]\n}');
        await button(page, "Save").click();
        await page.getByText("Saved.").waitFor();
        assert.equal(String(await read("default/user%2F1")), '{"a b":[12345678901234567891]}');
        await page.getByLabel("Prefix").fill("other");
        await open(page, "other\\xff");
        await page.getByRole("heading", { name: "other\\xff" }).waitFor();
        await value(page).waitFor();
        assert.equal(await value(page).inputValue(), `${"00 ff".padEnd(48)}|..|`);
        await value(page).fill("00 fe 0d");
        await button(page, "Save").click();
        await page.getByText("Saved.").waitFor();
        assert.deepEqual(await read("default/other%FF"), Buffer.from([0, 254, 13]));
    }));

test("another client's change is not overwritten unseen", () =>
    withSession(here, async (page) => {
        await put("default/shared", "old");
        await page.getByRole("link", { name: "Keys" }).click();
        await open(page, "shared");
        await value(page).waitFor();
        await put("default/shared", "theirs");
        await value(page).fill("mine");
        await button(page, "Save").click();
        await page.getByRole("alert").waitFor();
        assert.equal(String(await read("default/shared")), "theirs");
        await page.getByText("theirs", { exact: true }).waitFor();
        assert.equal(await value(page).inputValue(), "mine");
        await button(page, "Save mine").click();
        await page.getByText("Saved.").waitFor();
        assert.equal(String(await read("default/shared")), "mine");
        await button(page, "Delete").click();
        await button(page.getByRole("dialog"), "Delete").click();
        await treeItem(page, "shared").waitFor({ state: "detached" });
        assert.equal(await read("default/shared"), null);
    }));

const readWithExpiry = {
    default: async (key) => {
        const response = await fetch(`${here}/v1/kv/default/${key}`, { headers: { Authorization: `Bearer ${token}` } });
        return { value: await response.text(), expires: response.headers.get("Brusio-Expires") };
    },
    notes: (key) => request(here, "GET", `/v1/kv/notes/${key}?format=json`),
};

const testTtl = (keyspace) =>
    withSession(here, async (page) => {
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByLabel("Keyspace").selectOption(keyspace);
        await page.getByRole("link", { name: "New key" }).click();
        await page.getByRole("textbox", { name: "Key" }).fill("code ü/1");
        await value(page).fill("4711");
        await page.getByLabel("TTL").fill("1h");
        await button(page, "Save").click();
        await page.getByText(/expires in/).waitFor();
        const { expires } = await readWithExpiry[keyspace]("code%20%C3%BC%2F1");
        await value(page).fill("4712");
        await button(page, "Save").click();
        await page.getByText("Saved.").waitFor();
        const stored = await readWithExpiry[keyspace]("code%20%C3%BC%2F1");
        assert.deepEqual([stored.value, stored.expires], ["4712", expires]);
        const minutes = (new Date(stored.expires).getTime() - Date.now()) / 60000;
        assert.ok(minutes > 50 && minutes <= 60.1, `${minutes} minutes are left`);
    });

test("a TTL in a strong keyspace survives an edit", () => testTtl("default"));

test("a TTL in an optimistic keyspace survives an edit", async () => {
    await request(here, "POST", "/v1/keyspaces", { name: "notes", mode: "optimistic" });
    await testTtl("notes");
});

test("a draft survives opening another key, and does not overwrite a change made in the meantime", () =>
    withSession(here, async (page) => {
        await put("default/draft-a", "a");
        await put("default/draft-b", "b");
        const select = async (name) => {
            await open(page, name);
            await page.getByRole("region", { name }).getByLabel("Value").waitFor();
        };
        await page.getByRole("link", { name: "Keys" }).click();
        await select("draft-a");
        await value(page).fill("mine");
        await page.getByLabel("Hexadecimal").check();
        await select("draft-b");
        assert.equal(await value(page).inputValue(), "b");
        await put("default/draft-a", "theirs");
        await select("draft-a");
        assert.match(await value(page).inputValue(), /^6d 69 6e 65 +\|mine\|$/);
        await button(page, "Save").click();
        await page.getByText("Another client has changed this key").waitFor();
        assert.equal(String(await read("default/draft-a")), "theirs");
        await button(page, "Save mine").click();
        await page.getByText("Saved.", { exact: true }).waitFor();
        assert.equal(String(await read("default/draft-a")), "mine");
        await select("draft-b");
        await value(page).fill("discarded");
        await button(page, "Revert").click();
        await until(async () => (await value(page).inputValue()) === "b");
        await select("draft-a");
        assert.equal(await value(page).inputValue(), "mine");
        assert.equal(await page.getByText("Your unsaved changes were restored.").count(), 0);
    }));

test("the draft of a key that another client has deleted can still be saved", () =>
    withSession(here, async (page) => {
        await put("default/doomed", "old");
        await page.getByRole("link", { name: "Keys" }).click();
        await open(page, "doomed");
        await value(page).fill("mine");
        await page.getByRole("link", { name: "New key" }).click();
        await page.locator('input[name="key"]:focus').waitFor();
        await request(other, "DELETE", "/v1/kv/default/doomed");
        await treeItem(page, "doomed").waitFor({ state: "detached" });
        await page.getByRole("link", { name: "doomed" }).click();
        await button(page.getByRole("region", { name: "doomed" }), "Save").click();
        await page.getByText("The key was deleted, or has expired.").waitFor();
        await button(page, "Save mine").click();
        await page.getByText("Saved.", { exact: true }).waitFor();
        assert.equal(String(await read("default/doomed")), "mine");
    }));

test("the editor opens on screen at the end of a long list", () =>
    withSession(here, async (page) => {
        await Promise.all(Array.from({ length: 60 }, (_, i) => put(`default/z-${100 + i}`, "value")));
        await page.getByRole("link", { name: "Keys" }).click();
        for (const width of [1280, 360]) {
            const name = width === 360 ? "z-158" : "z-159";
            await page.setViewportSize({ width, height: 720 });
            await open(page, name);
            const field = page.getByRole("region", { name }).getByLabel("Value");
            await field.waitFor();
            const { y } = await field.boundingBox();
            assert.ok(y >= 0 && y < 600, `the editor is at ${y} in a window of width ${width}`);
        }
        await page.getByRole("link", { name: "Close" }).click();
        await page.getByRole("region").waitFor({ state: "detached" });
        const { y } = await treeItem(page, "z-158").boundingBox();
        assert.ok(y >= 0 && y < 720, `the key is at ${y} after the editor has closed`);
    }));

// Both bookings succeed only if each arrives before its node has received the other.
async function bookTwice(seat) {
    const headers = { Authorization: `Bearer ${token}`, "If-None-Match": "*" };
    const book = (node, body) => fetch(`${node}/v1/kv/seats/${seat}`, { method: "PUT", body, headers });
    return (await Promise.all([book(here, "Anna"), book(other, "Bruno")])).every((response) => response.ok);
}

test("a first-wins keyspace shows tentative, final and rejected writes", async () => {
    const options = { mode: "optimistic", first_wins: true, paused: true };
    await request(here, "POST", "/v1/keyspaces", { name: "seats", ...options });
    await put("seats/here", "Carla", here);
    await put("seats/other", "Dario");
    await withSession(here, async (page) => {
        let seat = 0;
        await until(() => bookTwice(seat++));
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByLabel("Keyspace").selectOption("seats");
        await open(page, "here");
        await page.getByText("tentative", { exact: true }).waitFor();
        await request(here, "POST", "/v1/keyspaces/seats/resume");
        await page.getByText("final", { exact: true }).waitFor();
        const rejected = page.getByRole("region", { name: "Rejected writes" });
        await rejected.getByText(/Anna|Bruno/).waitFor();
        await button(rejected, "Dismiss").click();
        await rejected.waitFor({ state: "detached" });
    });
});
