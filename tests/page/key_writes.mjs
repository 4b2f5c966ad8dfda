// The editor changes only what the user has changed, and only if it is as the user saw it. The page is not on the primary.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, openSection, request, treeItem, until, withPage, withSession } from "./browser.mjs";
import { cell, change, openKey, submit } from "./key_steps.mjs";
import { withProxy } from "./proxy.mjs";
import { connect } from "./redis.mjs";
import { expectUsable } from "./usable.mjs";

const here = nodes[1];
const redis = connect(3);

const dialog = (page) => page.getByRole("dialog");
const versions = (page) => page.getByRole("list", { name: "Conflicting versions" }).getByRole("listitem");
const closed = (page) => dialog(page).waitFor({ state: "detached" });

async function save(page, fields, verb = "Save") {
    for (const [label, text] of Object.entries(fields)) await page.getByRole("textbox", { name: label }).fill(text);
    await button(page, verb).click();
    await page.getByText("Saved.", { exact: true }).waitFor();
}

test("an element of a list is not confused with an equal one, even without the permission to run scripts", async () => {
    const { token } = await request(here, "POST", "/v1/tokens", { name: "writer", role: "write" });
    await withPage(`${here}/#token=${token}`, async (page) => {
        await redis.rpush("l", "a", "b", "a", "c");
        await openKey(page, "l");
        await cell(page, "c").waitFor();
        await redis.lset("l", 0, "theirs");
        await submit(page, "Edit 0", { Value: "mine" }, "Save");
        await versions(page).first().getByText("theirs", { exact: true }).waitFor();
        await versions(page).last().getByText("mine", { exact: true }).waitFor();
        assert.deepEqual(await redis.lrange("l", 0, -1), ["theirs", "b", "a", "c"]);
        await expectUsable(page);
        await button(dialog(page), "Save mine").click();
        await closed(page);
        assert.deepEqual(await redis.lrange("l", 0, -1), ["mine", "b", "a", "c"]);

        await redis.rpush("jobs", "job", "job", "last");
        await openKey(page, "jobs");
        await cell(page, "last").waitFor();
        await redis.lpop("jobs");
        await submit(page, "Remove 0", {}, "Remove");
        await versions(page).first().waitFor();
        assert.deepEqual(await redis.lrange("jobs", 0, -1), ["job", "last"]);
        await button(dialog(page), "Remove it anyway").click();
        await closed(page);
        assert.deepEqual(await redis.lrange("jobs", 0, -1), ["last"]);
    });
});

test("saving a value keeps the TTL that another client has set", () =>
    withSession(here, async (page) => {
        for (const [key, ...ttl] of [["renewed", "EX", 80], ["limited"]]) {
            await redis.set(key, "old", ...ttl);
            await openKey(page, key);
            await redis.expire(key, 3600);
            const expiry = await redis.pexpiretime(key);
            await save(page, { Value: "new" });
            assert.deepEqual([await redis.get(key), await redis.pexpiretime(key)], ["new", expiry]);
        }
    }));

test("the browser's clock decides no expiry", () =>
    withSession(here, async (page) => {
        await page.evaluate(() => {
            const { now } = Date;
            Date.now = () => now() + 600000;
        });
        await redis.set("clock", "old", "EX", 300);
        const expiry = await redis.pexpiretime("clock");
        await openKey(page, "clock");
        await save(page, { Value: "new" });
        assert.equal(await redis.pexpiretime("clock"), expiry);
        assert.match(await page.getByLabel("TTL").inputValue(), /^[45]m/);
        await page.getByText(/expires in [45] minutes/).waitFor();
    }));

test("setting a TTL keeps the value, and conflicts only with another TTL", () =>
    withSession(here, async (page) => {
        await redis.set("counter", 10);
        await openKey(page, "counter");
        await redis.incrby("counter", 5);
        await save(page, { TTL: "1h" });
        assert.equal(await redis.get("counter"), "15");
        await save(page, { TTL: "2h" });
        await page.getByLabel("TTL").fill("3h"); // An untouched form would follow the other client's change.
        await redis.persist("counter");
        await button(page, "Save").click();
        await versions(page).first().getByText("No TTL").waitFor();
        await versions(page).last().getByText("TTL 3h").waitFor();
        assert.equal(await redis.ttl("counter"), -1);
        await save(page, {}, "Save mine");
        assert.ok((await redis.ttl("counter")) > 10000);
    }));

test("an edit in the JSON view changes only the edited bytes", () =>
    withSession(here, async (page) => {
        const nested = '{\n\t"a": [1, 2, 3],\n\t"b": { },\n\t"n": 1\n}\n';
        for (const [index, [original, edit, expected]] of [
            ['{"name": "Ada", "n": 1}', (text) => text.replace("1", "2"), '{"name": "Ada", "n": 2}'],
            [
                nested,
                (text) => text.replace("1,", "7,").replace(": 1", ": 8"),
                nested.replace("1,", "7,").replace(": 1", ": 8"),
            ],
            [
                nested,
                (text) => text.replace("3", "3,\n4").replace('"n"', '"m":0,"n"'),
                nested.replace("3", "3, 4").replace('"n"', '"m": 0,\n\t"n"'),
            ],
            [nested, (text) => text.replace("2,", ""), nested.replace("2, ", "")],
        ].entries()) {
            await redis.set(`json${index}`, original);
            await openKey(page, `json${index}`);
            await save(page, { Value: edit(await page.getByLabel("Value").inputValue()) });
            assert.equal(await redis.get(`json${index}`), expected);
        }
    }));

test("a write that arrives just before the page's own is a conflict", () => {
    let interfere = null;
    // The other client writes when the request with the user's change has already left the browser.
    const intercept = async (_, next) => {
        await interfere?.();
        interfere = null;
        next();
    };
    return withProxy(here, "/v1/call/default?record=false", intercept, (address) =>
        withSession(address, async (page) => {
            await redis.pipeline().hset("h", "f", "old").zadd("z", 1, "m").exec();
            for (const [key, opener, fields, verb, command] of [
                ["h", "Edit f", { Value: "mine" }, "Save", ["HSET", "h", "f", "first"]],
                ["z", "Edit m", { Score: "2" }, "Save", ["ZADD", "z", "3", "m"]],
                ["h", "Remove f", {}, "Remove", ["HSET", "h", "f", "second"]],
                ["z", "Remove m", {}, "Remove", ["ZADD", "z", "4", "m"]],
                ["h", "Delete", {}, "Delete", ["HSET", "h", "g", "third"]],
            ]) {
                await openKey(page, key);
                await button(page, opener).click();
                for (const [label, text] of Object.entries(fields)) await dialog(page).getByLabel(label).fill(text);
                let theirs;
                interfere = () => redis.call(...command).then(async () => (theirs = await redis.dumpBuffer(key)));
                await button(dialog(page), verb).click();
                await versions(page).first().waitFor();
                assert.deepEqual(await redis.dumpBuffer(key), theirs, opener);
                await button(dialog(page), "Cancel").click();
            }
        }),
    );
});

test("a key's name has the same escapes in every field", () =>
    withSession(here, async (page) => {
        await redis.set("dir\\x64\\a", "v");
        await page.goto(`${here}/#/keys/default/${encodeURIComponent(encodeURIComponent("dir\\x64\\a"))}`);
        await button(page, "Rename").click();
        const name = `${await page.getByLabel("New name").inputValue()}2`;
        await page.getByLabel("New name").fill(name);
        await button(dialog(page), "Rename").click();
        await closed(page);
        assert.equal(await redis.get("dir\\x64\\a2"), "v");
        await page.getByRole("link", { name: "New key" }).click();
        await page.getByRole("textbox", { name: "Key", exact: true }).fill(name);
        await button(page, "Save").click();
        await page.getByText("A key with this name already exists.").waitFor();
        await page.getByLabel("Prefix").fill(name);
        await treeItem(page, name).waitFor();
    }));

test("a retry after a lost reply applies once, and so does a double click", () => {
    let losesReplies = false;
    const intercept = (response, next) => next(losesReplies ? () => response.writeHead(502).end() : undefined);
    return withProxy(here, "/v1/call/default?record=false", intercept, (address) =>
        withSession(address, async (page) => {
            await redis.rpush("once", "first");
            await openKey(page, "once");
            await cell(page, "first").waitFor();
            losesReplies = true;
            await submit(page, "Add element", { Value: "x" }, "Add");
            await dialog(page).getByText("Try again").waitFor();
            losesReplies = false;
            await button(dialog(page), "Add").click();
            await closed(page);
            assert.deepEqual(await redis.lrange("once", 0, -1), ["first", "x"]);
            await button(page, "Add element").click();
            await dialog(page).getByLabel("Value").fill("x");
            await button(dialog(page), "Add").evaluate((add) => {
                add.click();
                add.click();
            });
            await closed(page);
            assert.deepEqual(await redis.lrange("once", 0, -1), ["first", "x", "x"]);
        }),
    );
});

test("no value reaches the browser's storage", () =>
    withSession(here, async (page) => {
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByRole("link", { name: "New key" }).click();
        await page.getByLabel("Value").fill("secret");
        await page.getByRole("link", { name: "Close" }).click();
        assert.doesNotMatch(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /secret/);
        await page.getByRole("link", { name: "New key" }).click();
        assert.equal(await page.getByLabel("Value").inputValue(), "secret");
    }));

test("a link to an unknown keyspace opens no other one", () =>
    withSession(here, async (page) => {
        for (const route of ["keys/nosuch/counter", "cluster/disk/nosuch", "console/nosuch"]) {
            await page.goto(`${here}/#/links`);
            await page.getByLabel("Paste a link").waitFor();
            await page.goto(`${here}/#/${route}`);
            await page.getByText("No such keyspace: nosuch.").waitFor();
            assert.equal(await page.getByRole("main").getByRole("button").count(), 0);
        }
    }));

test("typed text survives Escape, Back, a rename and another client's deletion", () =>
    withSession(here, async (page) => {
        await redis.pipeline().hset("profile", "name", "Ada").set("before", "old").exec();
        await openKey(page, "before");
        await page.getByLabel("Value").fill("edited");
        await change(page, "Rename", { "New name": "after" }, "Rename");
        await page.getByRole("region", { name: "after" }).getByText("were restored").waitFor();
        await save(page, {});
        assert.deepEqual(await redis.mget("before", "after"), [null, "edited"]);

        await openKey(page, "profile");
        await button(page, "Edit name").click();
        await dialog(page).getByLabel("Value").fill("Ada L.");
        await page.keyboard.press("Escape");
        await button(page, "Edit name").click();
        assert.equal(await dialog(page).getByLabel("Value").inputValue(), "Ada L.");
        await page.goBack();
        await redis.del("profile");
        await page.getByRole("link", { name: "profile" }).click();
        await page.getByText("This key does not exist.").waitFor();
        await submit(page, "Edit field name", {}, "Save");
        await button(dialog(page), "Save mine").click();
        await cell(page, "Ada L.").waitFor();
    }));

test("the editor and Disk stop showing the keys that the page has deleted", () =>
    withSession(here, async (page) => {
        await redis.set("old:large", "x".repeat(5000));
        await openSection(page, "Disk");
        await page.getByRole("link", { name: "old:large" }).click();
        await submit(page, "Delete a prefix", { Prefix: "old:" }, "Count");
        await button(page, "Delete 1 key").click();
        await page.getByText("This key does not exist.").waitFor();
        await button(page, "Close").click();
        await openSection(page, "Disk");
        await page.getByText("Complete.").waitFor();
        await until(async () => (await page.getByText("old:").count()) === 0);
    }));
