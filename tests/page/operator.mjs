// The Cluster view answers an operator's questions about three nodes: whether they are well, why they are slow, and what
// fills their disks. The page is always on another node than the clients.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, openSection, request, until, withPage, withSession } from "./browser.mjs";
import { cell, enter, rowsOf } from "./key_steps.mjs";
import { brusio, connect, withJobs } from "./redis.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [here] = nodes;
const SESSIONS = 3000;

const figure = (page, name) => page.locator(".figures > div").filter({ has: page.getByText(name, { exact: true }) });
const numberIn = async (page, name) =>
    Number.parseFloat((await figure(page, name).locator("strong").innerText()).replaceAll(",", ""));
const column = async (page, table, at) => (await rowsOf(page, table)).map((row) => row[at]);

test("the overview adds up all nodes, and shows one node on request", () =>
    withJobs(2, () =>
        withSession(here, async (page) => {
            await openSection(page, "Overview");
            await until(async () => (await numberIn(page, "Requests")) > 0);
            await until(async () => (await numberIn(page, "Redis clients")) === 2);
            for (const name of ["Write latency", "Memory", "Disk"]) assert.ok((await numberIn(page, name)) > 0, name);
            assert.equal(await page.getByText("Optimistic writes").count(), 0);
            await page.getByLabel("Show").selectOption("Node 3");
            await until(async () => (await numberIn(page, "Redis clients")) === 0);

            await page.getByText("Show as a table").click();
            const rowSeconds = async () => {
                const [newest, next] = (await column(page, "Averages", 0)).map((time) =>
                    Date.parse(`2000-1-1 ${time}`),
                );
                return ((newest - next) / 1000 + 86400) % 86400;
            };
            assert.ok((await rowSeconds()) < 300, "the range fits a cluster that has just started");
            await page.getByLabel("Time range").selectOption("1 hour");
            await until(async () => (await rowSeconds()) === 300);
        }),
    ));

test("the slow log and the totals cover all nodes, and omit the page's own commands", async () => {
    const clients = [1, 2, 3].map((node) => connect(node, { connectionName: `<b>app${node}</b>` }));
    for (const client of clients) {
        await client.pipeline().config("SET", "slowlog-log-slower-than", 0).config("RESETSTAT").exec();
        await client.slowlog("RESET");
    }
    await withSession(here, async (page) => {
        await openSection(page, "Overview");
        await until(async () => (await numberIn(page, "Keys")) > 0);
        await openSection(page, "Disk");
        await page.getByText("Complete.").waitFor();
        await clients[1].eval("for i = 1, 20000000 do end", 0);
        for (const client of clients) await client.llen("<i>queue</i>");
        await openSection(page, "Commands");
        await cell(page, "EVAL").waitFor();
        const slow = await rowsOf(page, "Slow commands");
        const lengths = slow.filter((row) => row[2] === "llen <i>queue</i>").map((row) => [row[3], row[5]].join());
        assert.deepEqual(lengths.sort(), ["<b>app1</b>,1", "<b>app2</b>,2", "<b>app3</b>,3"]);
        assert.deepEqual(
            slow.filter((row) => !row[3].startsWith("<b>app")),
            [],
        );
        assert.match(slow[0][4], /^127\.0\.0\.1:\d+$/);
        await button(page, "Replied after").click();
        await until(async () => (await column(page, "Slow commands", 2))[0].startsWith("eval for"));
        const totals = await rowsOf(page, "Time by command");
        assert.equal(totals[0][0], "EVAL");
        assert.equal(totals.find(([name]) => name === "LLEN")[3], "3");
        assert.ok(!totals.some(([name]) => ["INFO", "SCAN", "TYPE"].includes(name)), String(totals));
    });
    for (const client of clients) await client.config("SET", "slowlog-log-slower-than", 10000);
});

test("the clients of all nodes can be sorted and filtered", async () => {
    const waiting = connect(3, { connectionName: "waiter" }).blpop("wake", 0);
    await withSession(here, async (page) => {
        await openSection(page, "Clients");
        await cell(page, "blocked").waitFor();
        const anonymous = connect(3, { password: undefined, protocol: 2, enableReadyCheck: false });
        await cell(page, "(not logged in)").waitFor();
        anonymous.disconnect();
        await page.getByLabel("Filter").fill("APP");
        await page.getByText(/^3 of \d+ Redis clients/).waitFor();
        for (const order of ["1,2,3", "3,2,1"]) {
            await button(page, "Name").press("Enter");
            await until(async () => String(await column(page, "Redis clients", 6)) === order);
        }
        await page.getByLabel("Filter").fill("blocked");
        await until(async () => String(await column(page, "Redis clients", 1)) === "waiter");
    });
    await request(here, "POST", "/v1/call/default", { commands: [["RPUSH", "wake", "up"]] });
    await waiting;
});

test("the disk report can be stopped as a sample, and ends with the numbers of `brusio usage`", async () => {
    const writes = connect(2).pipeline();
    for (let number = 0; number < SESSIONS; number++) writes.set(`session:${number}`, "x".repeat(50), "EX", 9000);
    await writes.rpush("shop:orders:open", "x".repeat(900000)).set("shop:name", "Ada's").exec();
    await withSession(here, async (page) => {
        await page.route(/\/v1\/usage\/.*cursor=[1-9]/, () => {});
        await openSection(page, "Disk");
        await page.getByText(/This is a sample of [1-9][\d.]*% of the hash slots/).waitFor();
        assert.ok((await page.getByRole("progressbar").evaluate((bar) => bar.value)) > 0);
        await button(page, "Stop").click();
        await page.getByText("Stopped.").waitFor();
        await page.unrouteAll();
        await button(page, "Continue").click();
        await page.getByText("Complete.").waitFor();
        assert.equal(await page.getByText("This is a sample").count(), 0);

        const { total } = JSON.parse(await brusio("usage", "--json"));
        const [keys, lasting] = [total.keys, total.keys_without_ttl].map((number) => number.toLocaleString("en"));
        await page.getByText(new RegExp(`^${keys} keys .*including ${lasting} `)).waitFor();
        const sessions = (await rowsOf(page, "By prefix")).find(([prefix]) => prefix === "session:");
        assert.deepEqual(sessions.slice(3), ["3,000", "0", "String"]);
        assert.deepEqual((await rowsOf(page, "Largest keys"))[0], ["shop:orders:open", "900.0 KB", "List", "no"]);
        await page.getByRole("link", { name: "shop:", exact: true }).click();
        await page.getByText(/^2 keys/).waitFor();
        assert.deepEqual(await column(page, "By type", 0), ["List", "String"]);
        await page.getByRole("link", { name: "shop:orders:open" }).click();
        await page.getByText("List · 1 element").waitFor();
    });
});

test("a scoped token sees only its own keys and clients, and no slow log", async () => {
    const { token } = await request(here, "POST", "/v1/tokens", { name: "shop", role: "read", prefix: "shop:" });
    await until(
        async () => (await fetch(`${nodes[2]}/v1/cluster`, { headers: { Authorization: `Bearer ${token}` } })).ok,
    );
    await connect(3, { password: token, connectionName: "own" }).ping();
    await withPage(`${here}/#token=${token}`, async (page) => {
        await openSection(page, "Clients");
        await cell(page, "own").waitFor();
        assert.deepEqual(await column(page, "Redis clients", 1), ["own"]);
        await page.getByText("A token with a scope sees only its own connections.").waitFor();
        const sections = await page.getByRole("navigation", { name: "Sections" }).getByRole("link").allInnerTexts();
        assert.deepEqual(sections, ["Overview", "Nodes", "Clients", "Disk"]);
        await openSection(page, "Disk");
        await page.getByText("Complete.").waitFor();
        assert.deepEqual(await column(page, "Largest keys", 0), ["shop:orders:open", "shop:name"]);
        await enter(page.getByRole("searchbox", { name: "Prefix" }), "session:");
        await page.getByRole("alert").waitFor();
        assert.equal(await page.getByRole("table").count(), 0);
    });
});

for (const [name, options] of Object.entries({ "in dark mode": { colorScheme: "dark" }, "on a phone": PHONE }))
    test(`the reports are usable ${name}`, () =>
        withSession(
            here,
            async (page) => {
                for (const [section, table] of [
                    ["Commands", "Slow commands"],
                    ["Clients", "Redis clients"],
                    ["Disk", "Largest keys"],
                ]) {
                    await openSection(page, section);
                    await page.getByRole("region", { name: table }).waitFor();
                    await expectUsable(page);
                }
                await openSection(page, "Overview");
                const { y } = await page.getByRole("figure").first().boundingBox();
                assert.ok(y < 900, `the charts start at ${y}`);
            },
            options,
        ));

test("after a failover, no page counts the dead node as well or as zero", () =>
    withSession(here, async (dead) => {
        await openSection(dead, "Overview");
        await dead.getByText("All 3 nodes are up.").waitFor();
        await withSession(nodes[1], async (page) => {
            await openSection(page, "Overview");
            await until(async () => (await numberIn(page, "Memory")) > 0);
            await page.evaluate(() => {
                const { fillText } = CanvasRenderingContext2D.prototype;
                window.labels = new Set();
                CanvasRenderingContext2D.prototype.fillText = function (text, ...place) {
                    window.labels.add(text);
                    fillText.call(this, text, ...place);
                };
            });
            await brusio("cluster", "kill", "1");
            await page.getByText("Node 1 does not answer").waitFor();
            await page.getByText(/Node [23] is now the primary of keyspace "default"/).waitFor();
            await page.waitForFunction(() => window.labels.has("new primary") || window.labels.has("node 1 down"));
            await figure(page, "Memory").getByText("2 of 3 nodes").waitFor();
            await page.getByText("Shaded periods cover only some nodes.").waitFor();
            await page.getByLabel("Show").selectOption("Node 1");
            await figure(page, "Requests").getByText("–", { exact: true }).waitFor();
            await openSection(page, "Clients");
            await page.getByText("Node 1 does not answer").waitFor();
        });
        await dead.getByText("The cluster's state is unknown").waitFor();
        assert.equal(await dead.getByText("All 3 nodes are up.").count(), 0);
    }));
