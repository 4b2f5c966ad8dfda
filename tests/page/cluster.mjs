// Cluster: how it is, and what one does about it, each act after the page has said what will happen.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import test from "node:test";
import { between } from "./between.mjs";
import { button, confirm, nodes, until, withSession } from "./browser.mjs";

const [here] = nodes;

const open = (use, address = here) =>
    withSession(address, async (page) => {
        await page.getByRole("link", { name: "Cluster" }).click();
        await page.getByRole("heading", { name: "Node 1" }).waitFor();
        await use(page);
    });

const card = (page, name) => page.getByRole("listitem").filter({ has: page.getByRole("heading", { name }) });
const happened = (page, text) => page.getByRole("list", { name: "Events" }).getByText(text).first().waitFor();

test("a node fails and recovers, and both are told with their time", () =>
    open(async (page) => {
        await page.getByText("All 3 nodes are up. The cluster can tolerate 1 node failure.").waitFor();
        await confirm(page, "Fail node 2", "Fail", /Node 2 will take its replicas offline/);
        await card(page, "Node 2").getByText("failed", { exact: true }).waitFor();
        await card(page, "default").getByText("2 of 3 copies in sync").waitFor();
        await happened(page, /Node 2/);
        await confirm(page, "Recover node 2", "Recover", /Node 2/);
        await card(page, "Node 2").getByText("up", { exact: true }).waitFor();
        await card(page, "default").getByText("3 of 3 copies in sync").waitFor();
        assert.ok((await page.getByRole("list", { name: "Events" }).locator("time").count()) > 1);
    }));

/** Lets pages begin what they do after painting only when `paint()` is called, as if the machine were busy. */
function paintLate() {
    const late = [];
    window.requestAnimationFrame = () => 0;
    window.setTimeout = (act) => late.push(act);
    window.paint = () => {
        for (const act of late) act();
    };
}

test("a part that comes before its place was painted is shown", () => {
    const held = [];
    const meddle = (_, next) => held.push(next);
    return between(here, "/page/cluster/cluster.js", meddle, (address) =>
        withSession(address, async (page) => {
            await page.getByRole("heading", { name: "Newest notes" }).waitFor();
            await until(() => held.length > 0);
            const prompt = await page.evaluateHandle(() => ({ requestAnimationFrame, setTimeout }));
            await page.evaluate(paintLate);
            await page.getByRole("link", { name: "Cluster" }).click();
            await page.getByText("Reading…").waitFor();
            for (const next of held) next();
            await page.evaluate(() => import("/page/cluster/cluster.js"));
            await page.evaluate((usual) => Object.assign(window, usual).paint(), prompt);
            await page.getByRole("heading", { name: "Node 1" }).waitFor();
        }),
    );
});

test("copies move when the strategy changes, and back", () =>
    open(async (page) => {
        await button(page, "Change the copies of default").click();
        const dialog = page.getByRole("dialog");
        await dialog.getByLabel("on some nodes").check();
        await dialog.getByLabel("Copies of each key").fill("2");
        await dialog.getByText("each key has 2 copies").waitFor();
        await button(dialog, "Change").click();
        await card(page, "default").getByText("2 of 2 copies in sync").waitFor();
        await button(page, "Change the copies of default").click();
        await dialog.getByLabel("on every node").check();
        await dialog.getByText("each key has 3 copies").waitFor();
        await button(dialog, "Change").click();
        await card(page, "default").getByText("3 of 3 copies in sync").waitFor();
    }));

/** An hour of which the first half has one request a second, and the second half none and no node. */
function hourWithGap(steps) {
    const half = (value) => Array.from({ length: steps }, (_, at) => (at < steps / 2 ? value : null));
    const series = {
        reads_per_second: half(1),
        writes_per_second: half(null),
        failures_per_second: half(null),
        read_seconds: half(0.002),
        write_seconds: half(null),
        room_bytes: half(5e9),
        rumors: half(7),
    };
    return { status: "success", time: new Date().toISOString(), step_seconds: 3600 / steps, series };
}

/** Where, between 0 and 1, the line of a chart begins and ends. */
const extentOf = (chart) =>
    chart.locator("canvas").evaluate((canvas) => {
        const { width, height } = canvas;
        const { data } = canvas.getContext("2d").getImageData(0, 0, width, height);
        const name = getComputedStyle(canvas).getPropertyValue("--strong");
        const line = [1, 3, 5].map((at) => Number.parseInt(name.slice(at, at + 2), 16));
        const places = [];
        for (let at = 0; at < data.length; at += 4)
            if (line.every((value, i) => data[at + i] === value)) places.push(((at / 4) % width) / width);
        return [Math.min(...places), Math.max(...places)];
    });

const drawHour = (address) =>
    open(async (page) => {
        const chart = page.getByRole("figure").filter({ hasText: "Room for data" });
        await chart.getByText("free –").waitFor();
        const [from, to] = await extentOf(chart);
        assert.ok(from < 0.3 && to > 0.5 && to < 0.7, `the line goes from ${from} to ${to}`);
        await chart.locator(".drawing").hover({ position: { x: 100, y: 50 } });
        await chart.getByText("free 5.0 GB").waitFor();
        await page.getByText("The same in numbers").click();
        const rows = page.getByRole("row");
        assert.equal(await rows.count(), 13);
        assert.match(await rows.nth(1).innerText(), /–\s+–\s+–\s+–\s+–\s+–\s+–$/);
        assert.match(await rows.nth(12).innerText(), /1\s+–\s+–\s+2 ms\s+–\s+5.0 GB\s+7$/);
    }, address);

test("the last hour is drawn and told in numbers, with a gap where the node was down", () => {
    const meddle = (response) => response.end(JSON.stringify(hourWithGap(240)));
    return between(here, "/v1/history", meddle, drawHour);
});

test("what the node measures is in the last hour soon", () =>
    open((page) =>
        page
            .getByRole("figure")
            .getByText(/^free [\d.]+ [MGT]B$/)
            .waitFor(),
    ));

test("a page whose node does not answer any more says so, and where to go on", () =>
    open(async (page) => {
        await page.route("**/livez", (route) => route.abort());
        const said = page.getByRole("alert");
        await said.getByText(/^This node does not answer. What you see is as it was at /).waitFor();
        assert.equal(await said.getByRole("link", { name: "Node 2" }).getAttribute("href"), `${nodes[1]}/#/cluster`);
        assert.equal(await said.getByRole("link", { name: "Node 1" }).count(), 0);
        await page.unroute("**/livez");
        await said.waitFor({ state: "detached" });
    }));

async function isFree(port) {
    const server = createServer();
    const result = Promise.race([once(server, "listening").then(() => true), once(server, "error").then(() => false)]);
    server.listen(port, "127.0.0.1");
    const free = await result;
    if (free) await new Promise((done) => server.close(done));
    return free;
}

/** A port for other nodes, where that for HTTP, which the page derives from it, is free too. */
async function freePort() {
    let port = 21000;
    while (!((await isFree(port)) && (await isFree(port - 1000)))) port++;
    return port;
}

test("a node joins by the command that the page shows, comes back by it, and is removed", () =>
    open(async (page) => {
        await page.getByText("Add a node").click();
        await page.getByLabel("On another machine").fill(`127.0.0.1:${await freePort()}`);
        const command = (await page.getByText(/^brusiod --data/).innerText()).replaceAll("\\\n", " ").split(/\s+/);
        const start = () =>
            spawn(process.env.BRUSIO_PROGRAM, command.slice(1), { cwd: process.env.BRUSIO_FILES, stdio: "ignore" });
        let node = start();
        try {
            await page.getByText("All 4 nodes are up.").waitFor();
            const added = page.getByRole("button", { name: /^Remove node/ }).last();
            const id = (await added.getAttribute("aria-label")).slice("Remove node ".length);
            await card(page, `Node ${id}`).getByText("up", { exact: true }).waitFor();
            node.kill("SIGKILL");
            await card(page, `Node ${id}`).getByText("Start it again where it runs").waitFor();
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
