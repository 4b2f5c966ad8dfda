// A phone loses nothing when its proxy, its browser or its server fails, or when the page is upgraded.
//
// BRUSIO_SPARE is the directory of an empty cluster of two nodes, into which the last test restores a backup.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import test from "node:test";
import { isDeepStrictEqual, promisify } from "node:util";
import { button, nodes, POST, request, until, withPage } from "./browser.mjs";
import { edit, noteWith, openThread, post, remove, storedIn } from "./people_steps.mjs";
import { withProxy } from "./proxy.mjs";
import { PHONE } from "./usable.mjs";

const [node] = nodes;
const { BRUSIO_FILES: DIRECTORY, BRUSIO_SPARE: SPARE, BRUSIO_PROGRAM: DAEMON } = process.env;
const LINK = "https://example.org/film";
const LAZY_VIEWS = [
    "people/people",
    "people/accept",
    "people/devices",
    "people/moderation",
    "files/import",
    "files/export",
];
const run = promisify(execFile);
const brusio = (directory, ...words) => run(join(DAEMON, "../brusio"), [...words, "--dir", directory]);

/** A person's connection. While `status` is set, the proxy responds in place of the node. */
class Network {
    target = new URL(node);
    status = null;
    losesCreation = false;
    isSilent = false;
    ignored = [];
    requested = [];
    open = new Set();

    intercept = (response, next) => {
        this.requested.push(response.req.url);
        if (this.isSilent) return this.ignored.push(response.req.url);
        if (this.status) return response.writeHead(this.status).end("{}");
        this.open.add(response);
        return this.losesCreation && response.req.url === "/v1/annotations" ? next(() => this.fail(502)) : next();
    };

    fail(status) {
        Object.assign(this, { status, losesCreation: false });
        for (const response of this.open) response.destroy();
    }
}

/** Adds a person to a new channel, and opens the person's page. */
async function withPhone(channel, use, options) {
    const { token, person } = await request(node, "POST", "/v1/people", { name: "Anna", channels: [channel] });
    const network = new Network();
    const headers = { Authorization: `Bearer ${token}`, Connection: "close" };
    const send = (method, path, fields) =>
        fetch(new URL(`/v1/annotations${path}`, network.target), { method, headers, body: JSON.stringify(fields) });
    const notes = async () => (await (await send("GET", "")).json()).annotations;
    const removeElsewhere = async (text) => send("DELETE", `/${(await notes()).find((note) => note.text === text).id}`);
    const visit = async (page, address) => {
        const expectEverywhere = async (...texts) => {
            await until(async () => isDeepStrictEqual(await storedIn(page), { texts, unsent: 0 }));
            assert.deepEqual((await notes()).map((note) => note.text).sort(), texts);
        };
        await openThread(page, LINK);
        await use({ page, address, network, person, send, notes, removeElsewhere, expectEverywhere });
    };
    await withProxy(network.target, null, network.intercept, (address) =>
        withPage(`${address}/#token=${token}`, (page) => visit(page, address), { ...PHONE, ...options }),
    );
}

async function postOffline(page, text) {
    await page.getByLabel("Your note").fill(text);
    await button(page, POST).click();
    await noteWith(page, text).getByText("unsent").waitFor();
}

async function loseCacheAndServer({ page, network, expectEverywhere }) {
    await post(page, "regret");
    await page.evaluate(async () => {
        await navigator.serviceWorker.ready;
        for (const name of await caches.keys()) await caches.delete(name);
    });
    await page.reload();
    await until(() => page.evaluate(() => caches.match("/page/main.js", { ignoreVary: true }).then(Boolean)));
    network.fail(404);
    await remove(page, "regret");
    await postOffline(page, "fresh");
    for (const status of [404, 200]) {
        network.fail(status);
        await page.reload();
        await page.getByText(/^Offline\./).waitFor();
        await page.getByRole("link", { name: "2 unsent changes" }).waitFor();
    }
    network.status = null;
    await expectEverywhere("fresh");
}

test("a lost cache is refilled, and a proxy's responses count as offline", () =>
    withPhone("proxied", loseCacheAndServer, { serviceWorkers: "allow" }));

test("a draft survives its tab, and is posted after the browser has closed the database", () =>
    withPhone("drafts", async ({ page, expectEverywhere }) => {
        await page.getByLabel("Your note").fill("a long review");
        await page.reload();
        await page.getByLabel("Your note").waitFor();
        await page.evaluate(async () => {
            const { transact } = await import("/page/offline/database.js");
            await transact("readonly", (store) => store.transaction.db.close());
        });
        await button(page, POST).click();
        await expectEverywhere("a long review");
    }));

test("a retry does not revive a note, and a new invitation does not strand one", () =>
    withPhone("retries", async ({ page, address, network, removeElsewhere, expectEverywhere }) => {
        network.losesCreation = true;
        await postOffline(page, "regret");
        await until(() => network.status);
        await removeElsewhere("regret");
        network.status = null;
        await expectEverywhere();

        network.fail(502);
        await postOffline(page, "from the holiday");
        await page.context().clearCookies();
        network.status = null;
        await page.getByRole("heading", { name: "Sign in to Brusio" }).waitFor();
        const { fragment } = await request(node, "POST", "/v1/invitations", { channels: ["retries"], name: "Anna" });
        await page.goto(`${address}/#${fragment}`);
        await button(page, "Accept invitation").click();
        await page.getByRole("link", { name: "Continue" }).click();
        await page.getByRole("link", { name: "1 change could not be sent" }).click();
        await button(page, "Post it as Anna").click();
        await expectEverywhere("from the holiday");
    }));

test("the page catches up when new connections work, although the old ones stay silent", () =>
    withPhone("tunnel", async ({ page, network, send, expectEverywhere }) => {
        // Files that are still being fetched in advance would occupy the connections of the requests below.
        await until(() => network.requested.includes("/page/people/accept.js"));
        await page.evaluate((names) => Promise.all(names.map((name) => import(`/page/${name}.js`))), LAZY_VIEWS);
        assert.ok(!network.requested.includes("/page/cluster/cluster.js"), "a guest fetches the operator's views");
        network.isSilent = true;
        await page.evaluate(() => document.dispatchEvent(new Event("visibilitychange")));
        await postOffline(page, "from the train");
        await until(() => ["/v1/events", "/v1/annotation-changes"].every((path) => network.ignored.includes(path)));
        network.isSilent = false;
        await send("POST", "", { channel: "tunnel", link: LINK, text: "news" });
        await noteWith(page, "news").waitFor({ timeout: 30000 });
        await expectEverywhere("from the train", "news");
    }));

test("the focus returns to the button that opened a form", () =>
    withPhone("focus", async ({ page }) => {
        await post(page, "draft");
        await edit(page, "draft", "question");
        await page.locator("[name=edit]:focus").waitFor();
        await button(page, "Reply").click();
        await page.getByLabel("Your reply").fill("answer");
        await button(page, /^Post reply/).click();
        await noteWith(page, "question").locator("[name=reply]:focus").waitFor();
    }));

test("a request that gets no response is repeated after its deadline", () =>
    withPhone("silent", async ({ page, expectEverywhere }) => {
        let attempts = 0;
        await page.clock.install();
        await page.route("**/v1/annotations", (route) => ++attempts > 1 && route.continue());
        await postOffline(page, "patient");
        await until(() => attempts === 1);
        await page.clock.fastForward("01:00");
        await expectEverywhere("patient");
    }));

test("two tabs share one outbox", () =>
    withPhone("tabs", async ({ page, address, network, expectEverywhere }) => {
        const other = await page.context().newPage();
        await other.goto(address);
        await openThread(other, LINK);
        network.fail(502);
        await postOffline(page, "left");
        await postOffline(other, "right");
        await noteWith(page, "right").waitFor();
        network.status = null;
        await expectEverywhere("left", "right");
    }));

test("a full device shows new notes, and keeps the text that it cannot save", () =>
    withPhone("full", async ({ page, send }) => {
        await page.evaluate(() => {
            IDBObjectStore.prototype.put = () => {
                throw new DOMException("", "QuotaExceededError");
            };
        });
        await send("POST", "", { channel: "full", link: LINK, text: "from the laptop" });
        await noteWith(page, "from the laptop").waitFor();
        await page.getByLabel("Your note").fill("a long review");
        await button(page, POST).click();
        await page.getByText("Free some space and try again").waitFor();
        assert.equal(await page.getByLabel("Your note").inputValue(), "a long review");
    }));

// The fixture has the IndexedDB records of a page of 0.2.0 that deleted, edited and added a note while offline.
test("the copy and the unsent changes of 0.2.0 are taken over", () =>
    withPhone("films", async ({ page, address, person, send, expectEverywhere }) => {
        const fixture = readFileSync(new URL("offline-0.2.0.json", import.meta.url), "utf8");
        const records = JSON.parse(fixture.replaceAll(JSON.parse(fixture).copy.session.person.id, person.id));
        await page.goto(`${address}/livez`);
        for (const { id, channel, text } of records.copy.notes)
            await send("POST", "", { id, channel, text, link: LINK });
        await page.evaluate(async ({ copy, outbox }) => {
            const { transact } = await import("/page/offline/database.js");
            await transact("readwrite", (store) => {
                store.clear();
                store.put({ ...copy, remainder: BigInt(copy.remainder) }, "copy");
                store.put(outbox, "outbox");
            });
        }, records);
        await page.route("**/v1/**", (route) => route.abort());
        await page.goto(address);
        await openThread(page, LINK);
        assert.deepEqual(await page.locator(".text").allInnerTexts(), ["kept", "final", "fresh"]);
        await page.unroute("**/v1/**");
        await expectEverywhere("final", "fresh", "kept");
    }));

async function whileStopped(action) {
    await brusio(DIRECTORY, "cluster", "stop");
    await action();
    await brusio(DIRECTORY, "cluster", "start");
}

test("after a rollback, the phone gives back its notes, edits and deletions", () =>
    withPhone("rollback", async ({ page, network, notes, expectEverywhere }) => {
        const [data, snapshot] = ["node-1", "snapshot"].map((name) => join(DIRECTORY, name));
        const created = async () => (await notes()).map((note) => note.id + note.created).sort();
        for (const text of ["regret", "draft"]) await post(page, text);
        await whileStopped(() => run("cp", ["-a", data, snapshot]));
        await remove(page, "regret");
        await edit(page, "draft", "final");
        for (const text of ["lost", "typo"]) await post(page, text);
        const before = await created();
        network.fail(502);
        await edit(page, "typo", "mended");
        await whileStopped(() => {
            rmSync(data, { recursive: true });
            renameSync(snapshot, data);
        });
        network.status = null;
        await expectEverywhere("final", "lost", "mended");
        assert.deepEqual(await created(), before);
    }));

const sparePort = (number) => JSON.parse(readFileSync(join(SPARE, "cluster.json"))).nodes[number - 1].http_port;

async function switchToLaggingMember({ page, network, notes, expectEverywhere }) {
    await brusio(SPARE, "cluster", "kill", "2");
    for (const text of ["mistake", "typo"]) await post(page, text);
    await expectEverywhere("kept", "mistake", "typo", "waiting");
    await brusio(SPARE, "cluster", "kill", "1");
    // The command waits for a quorum.
    const restarted = brusio(SPARE, "cluster", "restart", "2");
    network.target.port = sparePort(2);
    await remove(page, "mistake");
    await edit(page, "typo", "mended");
    await postOffline(page, "new");
    await until(async () => (await storedIn(page)).texts.includes("new"));
    await Promise.all([restarted, brusio(SPARE, "cluster", "restart", "1")]);
    await expectEverywhere("kept", "mended", "new", "waiting");
    assert.ok((await notes()).every((note) => !note.conflicts?.length));
}

test("neither a restore nor a lagging member erases the phone's copy or revives a note", () =>
    withPhone("restore", async (phone) => {
        const { page, network, removeElsewhere, expectEverywhere } = phone;
        const backup = join(SPARE, "backup");
        for (const text of ["kept", "regret"]) await post(page, text);
        network.fail(502);
        await removeElsewhere("regret");
        await brusio(DIRECTORY, "backup", backup);
        await postOffline(page, "waiting");
        network.target.port = sparePort(1);
        network.status = null;
        await page.getByText("This device still has its copy").waitFor();
        assert.deepEqual(await storedIn(page), { texts: ["kept", "regret"], unsent: 1 });
        await brusio(SPARE, "restore", backup);
        await expectEverywhere("kept", "waiting");
        await switchToLaggingMember(phone);
    }));
