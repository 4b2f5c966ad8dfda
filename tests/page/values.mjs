// What a key holds, and how an operator repairs it: the viewer, TTLs, new keys, renaming, prefixes and the console.
import assert from "node:assert/strict";
import test from "node:test";
import { gzipSync } from "node:zlib";
import { button, nodes, treeItem, until, withSession } from "./browser.mjs";
import { cell, change, enter, openKey, rowsOf, submit } from "./key_steps.mjs";
import { connect } from "./redis.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [here] = nodes;
const redis = connect(2);

/** The map {"id": 2^64 - 1, "tags": ["<b>"]}. */
const PACKED = Buffer.from("82a26964cfffffffffffffffffa47461677391a33c623e", "hex");
const UNPACKED = '{\n  "id": 18446744073709551615,\n  "tags": [\n    "<b>"\n  ]\n}';

const awaitValue = (scope, text) => until(async () => (await scope.getByLabel("Value").inputValue()) === text);
const firstColumn = async (page) => String((await rowsOf(page, "Items")).map(([name]) => name));

test("strings and elements have the same viewer for each format", () =>
    withSession(here, async (page) => {
        for (const [name, bytes, format, text] of [
            ["json", '{"a":[1]}', "JSON", '{\n  "a": [\n    1\n  ]\n}'],
            ["response", "HTTP/1.1 200 OK\r\n\r\nhello", "Escaped", "HTTP/1.1 200 OK\\r\n\\r\nhello"],
            ["packed", PACKED, "MessagePack", UNPACKED],
            ["zipped", gzipSync(PACKED), "gzip", UNPACKED],
            ["binary", Buffer.from([0, 255, 65]), "Hexadecimal", `${"00 ff 41".padEnd(48)}|..A|`],
        ]) {
            await redis.pipeline().set(name, bytes).hset(`${name}-hash`, "field", bytes).exec();
            await openKey(page, name);
            await awaitValue(page, text);
            assert.ok(await page.getByLabel(format, { exact: true }).isChecked(), name);
            await button(page, "Save").click();
            await page.getByText("There were no changes to save.").waitFor();
            assert.deepEqual(await redis.getBuffer(name), Buffer.from(bytes), `saving has changed ${name}`);

            await openKey(page, `${name}-hash`);
            if (format !== "Hexadecimal") await until(async () => (await rowsOf(page, "Items"))[0][1].endsWith(text));
            await button(page, "View field").click();
            await awaitValue(page.getByRole("dialog"), text);
            await page.keyboard.press("Escape");
        }
        await openKey(page, "response");
        await page.getByLabel("Value").fill("a\\r\n\\x00é");
        await button(page, "Save").click();
        await until(async () => (await redis.get("response")) === "a\r\n\0é");
    }));

test("the viewer limits decompression, and survives damaged values", () =>
    withSession(here, async (page) => {
        await redis.set("bomb", gzipSync(Buffer.alloc(50e6, "a line of text\n")));
        await openKey(page, "bomb");
        await page.getByText("Decompression stopped at the limit of 1.0 MB").waitFor();
        assert.equal((await page.getByLabel("Value").inputValue()).length, 1e6);
        await redis.set("cut", gzipSync("some text").subarray(0, 14));
        await openKey(page, "cut");
        await page.getByText("This value starts like gzip, but is not valid.").waitFor();
        await redis.set("members", Buffer.concat([gzipSync("one, "), gzipSync("two")]));
        await openKey(page, "members");
        await awaitValue(page, "one, two");
        await redis.set("similar-keys", Buffer.from("820102a13103", "hex"));
        await openKey(page, "similar-keys");
        await awaitValue(page, '{\n  1: 2,\n  "1": 3\n}');
        await redis.set("huge-array", Buffer.from("ddffffffff", "hex"));
        await openKey(page, "huge-array");
        assert.ok(await page.getByLabel("Hexadecimal").isChecked());
    }));

test("a sorted set descends and filters by score, and an equal score is no conflict", () =>
    withSession(here, async (page) => {
        await redis.zadd("board", ...Array.from({ length: 250 }, (_, score) => [score, `p${score}`]).flat());
        await openKey(page, "board");
        await change(page, "Edit p1", { Score: "1.0" }, "Save");
        await page.getByLabel("Order").selectOption("Highest first");
        await until(async () => (await firstColumn(page)).startsWith("p249,p248,"));
        await enter(page.getByLabel("Minimum"), "(7");
        await enter(page.getByLabel("Maximum"), "10");
        await until(async () => (await firstColumn(page)) === "p10,p9,p8");
    }));

test("a stream shows dates, groups and pending entries, and a hash the TTLs of its fields", () =>
    withSession(
        here,
        async (page) => {
            const time = Date.UTC(2024, 4, 6, 12);
            for (let number = 0; number < 5; number++) await redis.xadd("events", `${time}-${number}`, "n", number);
            await redis.xgroup("CREATE", "events", "audit", 0);
            await redis.xreadgroup("GROUP", "audit", "<i>worker</i>", "COUNT", 2, "STREAMS", "events", ">");
            await openKey(page, "events");
            await page.getByText("5/6/2024, 12:00:00 PM").first().waitFor();
            await cell(page, "audit").waitFor();
            assert.deepEqual(await rowsOf(page, "Consumer groups"), [["audit", "1", "3", "2", `${time}-1`]]);
            await expectUsable(page);
            await button(page, "2 pending in audit").click();
            await until(async () => (await cell(page, "<i>worker</i>").count()) === 2);
            await expectUsable(page);
            await page.keyboard.press("Escape");

            await redis.hset("user", "name", "Ada", "code", "4711");
            await redis.call("HEXPIRE", "user", 36000, "FIELDS", 1, "code");
            await openKey(page, "user");
            await cell(page, "10 h").waitFor();
            await change(page, "Edit code", { Value: "4712" }, "Save");
            assert.ok((await redis.call("HTTL", "user", "FIELDS", 1, "code"))[0] > 0);
        },
        { ...PHONE, colorScheme: "dark", locale: "en-US", timezoneId: "UTC" },
    ));

test("the TTL field is prefilled, and saving it untouched keeps the TTL", () =>
    withSession(here, async (page) => {
        await redis.pipeline().hset("session", "user", 1).expire("session", 9000).exec();
        const expiry = await redis.pexpiretime("session");
        await openKey(page, "session");
        await button(page, "Set TTL").click();
        const dialog = page.getByRole("dialog");
        assert.match(await dialog.getByLabel("TTL").inputValue(), /^2h (30|2\d)m/);
        await button(dialog, "Save").click();
        await dialog.waitFor({ state: "detached" });
        assert.equal(await redis.pexpiretime("session"), expiry);
        await submit(page, "Set TTL", { TTL: "0" }, "Save");
        await page.getByText("The TTL is not valid.").waitFor();
        await page.keyboard.press("Escape");
        await change(page, "Set TTL", { TTL: "" }, "Save");
        assert.equal(await redis.ttl("session"), -1);
    }));

test("a key of any type can be created and renamed, but replaces no other key", () =>
    withSession(here, async (page) => {
        const create = async (key, type, fields) => {
            await page.getByRole("link", { name: "New key" }).click();
            const form = page.getByRole("region", { name: "New key" });
            await form.getByLabel("Type").selectOption(type);
            for (const [name, text] of Object.entries({ Key: key, ...fields, TTL: "1d" }))
                await form.getByRole("textbox", { name }).fill(text);
            await button(form, "Save").click();
        };
        await page.getByRole("link", { name: "Keys" }).click();
        for (const [type, fields] of Object.entries({
            string: { Value: "v" },
            list: { Value: "v" },
            set: { Member: "m" },
            zset: { Member: "m", Score: "2" },
            hash: { Field: "f", Value: "v" },
            stream: { Field: "f", Value: "v" },
        })) {
            await create(`new:${type}`, type, fields);
            await page.getByRole("heading", { name: `new:${type}` }).waitFor();
            await change(page, "Rename", { "New name": `renamed:${type}` }, "Rename");
            await page.getByRole("heading", { name: `renamed:${type}` }).waitFor();
            assert.equal(await redis.type(`renamed:${type}`), type);
            assert.ok((await redis.ttl(`renamed:${type}`)) > 80000);
        }
        await submit(page, "Rename", { "New name": "renamed:list" }, "Rename");
        await page.getByText("A key with this name already exists.").waitFor();
        await page.keyboard.press("Escape");
        await create("renamed:list", "list", { Value: "more" });
        await page.getByText("A key with this name already exists.").waitFor();
        assert.deepEqual(await redis.lrange("renamed:list", 0, -1), ["v"]);
    }));

test("the page does not scroll to the previous key when the form for a new key opens", () =>
    withSession(here, async (page) => {
        await redis.mset(Array.from({ length: 40 }, (_, number) => [`row${number}`, "x"]).flat());
        await openKey(page, "row9");
        await treeItem(page, "row9").waitFor();
        await page.getByRole("link", { name: "New key" }).click();
        await page.getByRole("heading", { name: "New key" }).waitFor();
        assert.equal(await page.evaluate(() => scrollY), 0);
    }));

test("a prefix is deleted after a count and a confirmation, and its wildcards are plain text", () =>
    withSession(here, async (page) => {
        await redis.mset(Array.from({ length: 1200 }, (_, number) => [`cart[4]*:${number}`, "x"]).flat());
        await redis.pipeline().rpush("cart[4]*:list", "x").set("cart4:kept", "x").set("cart[42]", "x").exec();
        const before = await redis.dbsize();
        await page.getByRole("link", { name: "Keys" }).click();
        await submit(page, "Delete a prefix", { Prefix: "cart[4]*:" }, "Count");
        await button(page, "Delete 1,201 keys").waitFor();
        await expectUsable(page);
        assert.equal(await redis.dbsize(), before);
        await button(page, "Delete 1,201 keys").click();
        await page.getByText("Deleted 1,201 keys.").waitFor();
        assert.equal(await redis.dbsize(), before - 1201);
        assert.equal(await redis.exists("cart4:kept"), 1);
        await button(page, "Close").click();
        await enter(page.getByLabel("Pattern"), "cart[42]");
        await treeItem(page, "json").waitFor({ state: "detached" });
        await treeItem(page, "cart[42]").waitFor();
    }));

test("the console completes commands, and keeps its history only in memory", () =>
    withSession(here, async (page) => {
        const prompt = page.getByLabel("Redis command");
        await page.getByRole("link", { name: "Console" }).click();
        await prompt.fill("xinf");
        await button(page, "XINFO").waitFor();
        await prompt.press("Tab");
        await prompt.pressSequentially("g");
        await prompt.press("Tab");
        assert.equal(await prompt.inputValue(), "XINFO GROUPS ");
        await page.getByText("XINFO GROUPS key").waitFor();
        await expectUsable(page);
        await enter(prompt, "ECHO remembered");
        await page.getByText("remembered", { exact: true }).waitFor();
        await page.getByRole("link", { name: "Keys" }).click();
        await page.getByRole("tree").waitFor();
        await page.getByRole("link", { name: "Console" }).click();
        await page.getByText("remembered", { exact: true }).waitFor();
        await until(async () => {
            await prompt.press("ArrowUp");
            return (await prompt.inputValue()) === "ECHO remembered";
        });
        assert.doesNotMatch(await page.evaluate(() => JSON.stringify([sessionStorage, localStorage])), /remembered/);
        await enter(prompt, `ECHO "(nil)"\nECHO "a\\r\\nb"\nMGET${" k".repeat(30)}`);
        await page.getByText('"(nil)"', { exact: true }).waitFor();
        await page.getByText("a\\x0d b", { exact: true }).waitFor();
        await prompt.fill("x");
        await until(async () => (await button(page, "XADD").boundingBox()).y < page.viewportSize().height - 20);
        await enter(prompt, "DEL kept");
        await button(page.getByRole("dialog"), "Cancel").click();
        await page.locator("form[aria-busy=false]").waitFor();
        assert.equal(await prompt.inputValue(), "DEL kept");
    }));
