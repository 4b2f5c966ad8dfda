// The Cluster view: health, drills, placement, metrics, and adding and removing a node.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import test from "node:test";
import { button, confirm, nodes, openSection, request, until, withSession } from "./browser.mjs";
import { withProxy } from "./proxy.mjs";

const [here] = nodes;

const open = (use) =>
    withSession(here, async (page) => {
        await openSection(page, "Nodes");
        await page.getByRole("heading", { name: "Node 1" }).waitFor();
        await use(page);
    });

const card = (page, name) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
const waitForEvent = (page, text) => page.getByRole("list", { name: "Events" }).getByText(text).first().waitFor();

test("a drill and a recovery appear on the cards and in the event log", () =>
    open(async (page) => {
        await page.getByText("All 3 nodes are up. The cluster can tolerate 1 node failure.").waitFor();
        await confirm(page, "Start drill on node 2", "Start drill", /Node 2 will take its replicas offline/);
        await card(page, "Node 2").getByText("drilled", { exact: true }).waitFor();
        await card(page, "default").getByText("2 of 3 copies in sync").waitFor();
        await card(page, "default").getByText("cannot tolerate a node failure").first().waitFor();
        // Only a keyspace that accepts writes on one copy gains from the drilled node's vote.
        await request(here, "PATCH", "/v1/keyspaces/default", { min_in_sync: 1 });
        const notice = card(page, "default").getByText("this keyspace would tolerate 0 more failures");
        await notice.waitFor();
        await waitForEvent(page, /Node 2/);
        await confirm(page, "Recover node 2", "Recover", /Node 2/);
        await card(page, "Node 2").getByText("up", { exact: true }).waitFor();
        await card(page, "default").getByText("3 of 3 copies in sync").waitFor();
        assert.equal(await notice.count(), 0);
        await request(here, "PATCH", "/v1/keyspaces/default", { min_in_sync: "auto" });
        assert.ok((await page.getByRole("list", { name: "Events" }).locator("time").count()) > 1);
    }));

/** Delays the page's effects until `paint()` is called, as on a busy machine. */
function paintLate() {
    const late = [];
    window.requestAnimationFrame = () => 0;
    window.setTimeout = (act) => late.push(act);
    window.paint = () => {
        for (const act of late) act();
    };
}

test("a view is shown if its module arrives before the placeholder is painted", () => {
    const held = [];
    const intercept = (_, next) => held.push(next);
    return withProxy(here, "/page/cluster/cluster.js", intercept, (address) =>
        withSession(address, async (page) => {
            await page.getByRole("heading", { name: "Newest links" }).waitFor();
            await until(() => held.length > 0);
            const prompt = await page.evaluateHandle(() => ({ requestAnimationFrame, setTimeout }));
            await page.evaluate(paintLate);
            await page.getByRole("link", { name: "Cluster" }).click();
            await page.getByText("Loading…").waitFor();
            for (const next of held) next();
            await page.evaluate(() => import("/page/cluster/cluster.js"));
            await page.evaluate((usual) => Object.assign(window, usual).paint(), prompt);
            await page.getByRole("heading", { name: "History" }).waitFor();
        }),
    );
});

test("a keyspace can be handed over and back", () =>
    open(async (page) => {
        for (const node of ["Node 3", "Node 1"]) {
            await button(page, "Hand over default").click();
            await page.getByRole("dialog").getByLabel(node).check();
            await button(page.getByRole("dialog"), "Hand over").click();
            await card(page, node).getByRole("definition").filter({ hasText: "default" }).waitFor();
        }
    }));

test("the placement can be changed and changed back", () =>
    open(async (page) => {
        await request(here, "POST", "/v1/call/default", { commands: [["SINTER", "a", "b"]] });
        await button(page, "Change placement of default").click();
        const dialog = page.getByRole("dialog");
        await dialog.getByLabel("Consistent hashing").check();
        await dialog.getByLabel("Replication factor").clear();
        await dialog.getByLabel("Replication factor").pressSequentially("2");
        await dialog.getByText("Commands such as MSET and RENAME").waitFor();
        await dialog.getByText("each key has 2 copies").waitFor();
        await dialog.getByText(/will fail: .*SINTER \(1\)/).waitFor();
        await button(dialog, "Apply").click();
        await dialog.getByLabel("Shard the keyspace anyway").check();
        await button(dialog, "Apply").click();
        await card(page, "default").getByText("2 of 2 copies in sync").waitFor();
        await openSection(page, "Overview");
        await page.getByText("estimated", { exact: true }).waitFor();
        await openSection(page, "Nodes");
        await button(page, "Change placement of default").click();
        await dialog.getByLabel("Full:").check();
        await dialog.getByText("each key has 3 copies").waitFor();
        await button(dialog, "Apply").click();
        await card(page, "default").getByText("3 of 3 copies in sync").waitFor();
    }));

test("a size limit can be set and removed", () =>
    open(async (page) => {
        const dialog = page.getByRole("dialog");
        for (const [megabytes, policy, text] of [
            ["500", "evicts only keys with a TTL", "of 500.0 MB. When full, it evicts only keys with a TTL."],
            ["0", "refuses writes", "with no limit."],
        ]) {
            await button(page, "Change limit of default").click();
            await dialog.getByLabel("Limit in MB").fill(megabytes);
            await dialog.getByLabel(policy).check();
            await button(dialog, "Apply").click();
            await card(page, "default").getByText(text).waitFor();
        }
    }));

/** Dismisses the open dialog, and clicks `opener` before the browser can deliver the dialog's `close` event. */
async function reopenAtOnce(opener, isEscape) {
    const dialog = document.querySelector("dialog");
    const closed = new Promise((resolve) => dialog.addEventListener("close", resolve));
    if (isEscape) dialog.requestClose();
    else dialog.querySelector("button[type=button]").click();
    await null; // lets the page render
    opener.click();
    await closed;
}

test("a dialog can be opened again right after it was dismissed", () =>
    open(async (page) => {
        const opener = button(page, "Change limit of default");
        const limit = page.getByRole("dialog").getByLabel("Limit in MB");
        const element = await opener.elementHandle();
        await opener.click();
        for (const isEscape of [false, true]) {
            await limit.fill("7");
            await element.evaluate(reopenAtOnce, isEscape);
            await limit.waitFor();
            assert.equal(await limit.inputValue(), "0");
        }
        await page.keyboard.press("Escape");
        await limit.waitFor({ state: "detached" });
    }));

/** Returns a history with one read per second for half an hour, followed by half an hour without samples. */
function hourWithGap(steps) {
    const half = (value) => Array.from({ length: steps }, (_, at) => (at < steps / 2 ? value : null));
    const series = {
        reads_per_second: half(1),
        writes_per_second: half(null),
        failures_per_second: half(0),
        read_seconds: half(0.002),
        write_seconds: half(null),
        room_bytes: half(5e9),
        rumors: half(7),
    };
    const history = { time: new Date().toISOString(), step_seconds: 3600 / steps, series };
    return { status: "success", nodes: [{ node_id: 1, history }], missing: [] };
}

/** Returns where a chart's first line starts and ends, as fractions of the chart's width. */
const extentOf = (chart) =>
    chart.locator("canvas").evaluate((canvas) => {
        const { width, height } = canvas;
        const { data } = canvas.getContext("2d").getImageData(0, 0, width, height);
        const name = getComputedStyle(canvas).getPropertyValue("--accent");
        const line = [1, 3, 5].map((at) => Number.parseInt(name.slice(at, at + 2), 16));
        const places = [];
        for (let at = 0; at < data.length; at += 4)
            if (line.every((value, i) => data[at + i] === value)) places.push(((at / 4) % width) / width);
        return [Math.min(...places), Math.max(...places)];
    });

const drawHour = (address) =>
    withSession(address, async (page) => {
        await openSection(page, "Overview");
        const chart = page.getByRole("figure").filter({ hasText: "Storage space" });
        await chart.getByText("free –").waitFor();
        const [from, to] = await extentOf(chart);
        assert.ok(from < 0.3 && to > 0.5 && to < 0.7, `the line goes from ${from} to ${to}`);
        await chart.locator(".plot").hover({ position: { x: 100, y: 50 } });
        await chart.getByText("free 5.0 GB").waitFor();
        await page.getByText("Show as a table").click();
        const rows = page.getByRole("row");
        assert.equal(await rows.count(), 13);
        assert.match(await rows.nth(1).innerText(), /(\s+–){10}$/);
        assert.match(await rows.nth(12).innerText(), /1\s+–\s+0\s+2 ms(\s+–){4}\s+5.0 GB\s+7$/);
    });

test("the charts and the table have a gap where the node was down", () => {
    const intercept = (response) => response.setHeader("X-Brusio-Page", "1").end(JSON.stringify(hourWithGap(240)));
    return withProxy(here, "/v1/cluster/history", intercept, drawHour);
});

test("a banner links to the other nodes while the node does not respond", () =>
    open(async (page) => {
        await page.route("**/livez", (route) => route.abort());
        const banner = page.getByRole("alert");
        await banner.getByText(/^This node is not responding. The page shows data from /).waitFor();
        assert.equal(
            await banner.getByRole("link", { name: "Node 2" }).getAttribute("href"),
            `${nodes[1]}/#/cluster/nodes`,
        );
        assert.equal(await banner.getByRole("link", { name: "Node 1" }).count(), 0);
        await page.unroute("**/livez");
        await banner.waitFor({ state: "detached" });
    }));

async function isFree(port) {
    const server = createServer();
    const result = once(server, "listening").then(
        () => true,
        () => false,
    );
    server.listen(port, "127.0.0.1");
    const free = await result;
    if (free) await new Promise((done) => server.close(done));
    return free;
}

/** Returns a free peer port for which the HTTP port that the page derives is also free. */
async function freePort() {
    let port = 21000;
    while (!((await isFree(port)) && (await isFree(port - 100)))) port++;
    return port;
}

test("a node joins and restarts with the suggested command, and can be removed", () =>
    open(async (page) => {
        await page.getByText("Add a node").click();
        await page.getByText("--http new-machine:5000 --listen new-machine:5100").waitFor();
        await page.getByText("Other machines cannot join this cluster").waitFor();
        await page.getByLabel("Peer address").fill(`127.0.0.1:${await freePort()}`);
        const command = (await page.getByText(/^brusiod --data/).innerText()).replaceAll("\\\n", " ").split(/\s+/);
        // The Redis options follow, and their ports may be in use.
        const words = command.slice(1, command.indexOf("--join") + 2);
        const start = () =>
            spawn(process.env.BRUSIO_PROGRAM, words, { cwd: process.env.BRUSIO_FILES, stdio: "ignore" });
        let node = start();
        try {
            await page.getByText("All 4 nodes are up.").waitFor();
            const added = page.getByRole("button", { name: /^Remove node/ }).last();
            const id = (await added.getAttribute("aria-label")).slice("Remove node ".length);
            await card(page, `Node ${id}`).getByText("up", { exact: true }).waitFor();
            node.kill("SIGKILL");
            await card(page, `Node ${id}`).getByText("Restart the node").waitFor();
            node = start();
            await card(page, `Node ${id}`).getByText("up", { exact: true }).waitFor();
            const ended = once(node, "exit");
            await confirm(page, `Remove node ${id}`, "Remove", /leave the cluster/);
            await page.getByText("All 3 nodes are up.").waitFor();
            await ended;
        } finally {
            node.kill("SIGKILL");
        }
    }));
