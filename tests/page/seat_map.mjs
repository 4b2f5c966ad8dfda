// Tests examples/seat-map. Each test uses its own seats. The last one restores the cluster into a spare one.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import { test } from "node:test";
import { promisify } from "node:util";
import { serve } from "../../examples/seat-map/backend.mjs";
import { button, nodes, request, until, withPage } from "./browser.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const { BRUSIO_COMMAND, BRUSIO_FILES, BRUSIO_SPARE_FILES, BRUSIO_SPARE_PAGE, BRUSIO_TOKEN: _, ...env } = process.env;

const commandLine =
    (directory) =>
    async (...words) =>
        (await promisify(execFile)(BRUSIO_COMMAND, ["--dir", directory, ...words], { env })).stdout.trim();
const brusio = commandLine(BRUSIO_FILES);
const spare = commandLine(BRUSIO_SPARE_FILES);
const createToken = (name) => brusio("tokens", "create", name, "--role", "write", "--keyspace", "seats");
const holderOf = async (seat, cluster = brusio) =>
    JSON.parse(await cluster("get", "--keyspace", "seats", "--stable", `seat/${seat}`)).name;

await brusio("keyspaces", "create", "seats", "--mode", "optimistic", "--first-wins");
const backendToken = await createToken("backend");

/** Runs a backend until the test ends. `start` replaces it with another one at the same address. */
async function startBackend(context, options) {
    let server;
    const backend = {
        stop() {
            server?.close().closeAllConnections();
        },
        async start(changes) {
            backend.stop();
            const port = backend.url ? Number(new URL(backend.url).port) : 0;
            const settings = { port, urls: [nodes[0]], token: backendToken, ...options, ...changes };
            ({ server, url: backend.url } = await serve(settings));
        },
    };
    context.after(backend.stop);
    await backend.start();
    return backend;
}

function withPhone(backend, name, use, options) {
    const prepare = async (page) => {
        await expectStatus(page, "Connected");
        await page.getByLabel("Name").fill(name);
        await use(page);
    };
    return withPage(backend.url, prepare, { ...PHONE, ...options });
}

const withPhones = ([first, second], use, options) =>
    withPhone(first, "Anna", (anna) => withPhone(second, "Bruno", (bruno) => use(anna, bruno), options), options);

const row = (page, title) => page.getByRole("listitem").filter({ hasText: title });
const expectEdit = (page, title, text) => row(page, title).getByText(text, { exact: true }).waitFor();
const expectStatus = (page, text) => page.getByRole("status").getByText(text).waitFor();
const post = (backend, fields, type = "application/json") =>
    fetch(`${backend.url}/sync`, { method: "POST", headers: { "Content-Type": type }, body: JSON.stringify(fields) });

async function tap(page, ...labels) {
    for (const label of labels) await button(page, label).click();
}

async function expectSeats(page, ...labels) {
    for (const label of labels) await button(page, label).waitFor();
}

async function disconnect(page) {
    await page.context().setOffline(true);
    await expectStatus(page, "There is no connection");
}

const reconnect = (page) => page.context().setOffline(false);

test("two offline phones book one seat, reload and reconnect, and exactly one wins", async (context) => {
    const backends = await Promise.all(nodes.map((node) => startBackend(context, { urls: [node] })));
    const race = async (...phones) => {
        for (const [index, page] of phones.entries()) {
            await page.evaluate(() => navigator.serviceWorker.ready);
            backends[index].stop(); // The browser's offline mode does not cover service workers.
            await tap(page, "A1 free");
            await expectSeats(page, "A1 waiting");
            await page.reload();
            await expectStatus(page, "There is no connection");
            await expectEdit(page, "Book A1", "waiting");
        }
        await expectUsable(phones[0]);
        await Promise.all(backends.map((backend) => backend.start()));
        const states = await Promise.all(phones.map((page) => page.locator(".badge:not(.waiting)").innerText()));
        assert.deepEqual([...states].sort(), ["final", "rejected"]);
        const winner = states.indexOf("final");
        await expectSeats(phones[winner], "A1 final");
        await expectSeats(phones[1 - winner], "A1 taken");
        assert.equal(await holderOf("A1"), ["Anna", "Bruno"][winner]);
        await phones[1 - winner].emulateMedia({ colorScheme: "dark" });
        await expectUsable(phones[1 - winner]);
    };
    await withPhones(backends, race, { serviceWorkers: "allow" });
});

test("a double tap books once, and a portal's page does not replace the application", async (context) => {
    const backend = await startBackend(context);
    const use = async (page) => {
        await button(page, "F8 free").evaluate((seat) => {
            seat.click();
            seat.click();
        });
        await expectSeats(page, "F8 final");
        assert.equal(await row(page, "Book F8").count(), 1);

        await page.evaluate(() => navigator.serviceWorker.ready);
        backend.stop();
        let refreshes = 0;
        const portal = createServer((request, response) => {
            refreshes += request.url === "/app.mjs";
            response.setHeader("Content-Type", "text/html").end("Accept our terms.");
        }).listen(Number(new URL(backend.url).port), "127.0.0.1");
        context.after(() => portal.close().closeAllConnections());
        for (let visit = 1; visit <= 3; visit++) {
            await page.reload();
            await expectSeats(page, "F8 final");
            await until(() => refreshes >= visit);
        }
    };
    await withPhone(backend, "Anna", use, { serviceWorkers: "allow" });
});

test("two tabs share their bookings, ignore a late response, and continue alone", async (context) => {
    const backend = await startBackend(context);
    await withPhone(backend, "Anna", async (first) => {
        const second = await first.context().newPage();
        await second.goto(backend.url);
        await first.getByLabel("Work offline").click();
        await expectStatus(second, "working offline");
        await tap(first, "B1 free");
        await expectSeats(second, "B1 waiting");

        const held = new Map([
            [first, []],
            [second, []],
        ]);
        for (const [tab, routes] of held) await tab.route("**/sync", (route) => routes.push(route));
        await second.getByLabel("Work offline").click();
        await until(() => [...held.values()].every((routes) => routes.length === 1));
        const [late] = held.get(second);
        const response = await late.fetch();
        await first.route("**/sync", (route) => route.continue());
        await held.get(first)[0].continue();
        await tap(second, "B1 final", "B2 free");
        await expectSeats(second, "B1 free", "B2 final");

        await first.close();
        await late.fulfill({ response });
        await until(() => held.get(second).length === 2);
        await expectSeats(second, "B1 free", "B2 final");
        await second.route("**/sync", (route) => route.continue());
        await held.get(second)[1].continue();
        await tap(second, "B2 final", "Cancel booking");
        await expectEdit(second, "Cancel B2", "final");
    });
});

test("ten edits need one request, and a lost response changes no outcome", async (context) => {
    await withPhone(await startBackend(context), "Anna", async (page) => {
        await disconnect(page);
        await tap(page, ...[..."1234567"].map((number) => `C${number} free`));
        await tap(page, "C1 waiting", "C8 free", "C1 free", "C2 waiting", "Cancel booking");
        await expectEdit(page, "Cancel C2", "waiting");
        let deliver = (route) => {
            if (route.request().postDataJSON().edits.length < 10) return route.abort();
            deliver = (next) => next.abort();
            return route.fetch().then(() => route.abort());
        };
        await page.route("**/sync", (route) => deliver(route));
        await reconnect(page);
        await until(async () => {
            const { changes } = await request(nodes[0], "GET", "/v1/changes/seats?prefix=seat/C&outcomes=false");
            const final = changes.filter(({ event, state }) => event === "put" && state === "stable");
            return (
                final
                    .map(({ key }) => key.at(-1))
                    .sort()
                    .join("") === "1345678"
            );
        });
        deliver = (route) => route.continue();
        await page.locator(".badge.final").nth(9).waitFor();
        await expectSeats(page, "C1 final", "C2 free", "C8 final");
    });
});

test("an invalid edit blocks no other, and a revoked token rejects none", async (context) => {
    const backend = await startBackend(context, { token: await createToken("revoked") });
    await withPhone(backend, "<b>Anna", async (page) => {
        await brusio("tokens", "revoke", "revoked");
        await expectStatus(page, "401 unauthorized");
        // An older version of the page could have offered this seat.
        await page.evaluate(async () => (await import("./outbox.mjs")).add({ name: "Anna", to: "Z9" }));
        await tap(page, "D1 free");
        await page.waitForResponse((response) => response.request().postData()?.includes('"D1"'));
        await expectEdit(page, "Book D1 for <b>Anna", "waiting");
        await backend.start({ token: backendToken });
        await expectEdit(page, "Book D1", "final");
        await expectEdit(page, "Book Z9", "The hall has no such seat.");
        assert.deepEqual((await page.waitForRequest("**/sync")).postDataJSON().edits, []);
    });
});

test("a move or a cancellation applies although the seat that it leaves was taken", async (context) => {
    const backend = await startBackend(context);
    await withPhones([backend, backend], async (anna, bruno) => {
        await tap(anna, "B3 free", "B4 free");
        await expectSeats(anna, "B3 final", "B4 final");
        await disconnect(anna);
        await tap(anna, "D2 free", "D2 waiting", "D3 free");
        await tap(anna, "B3 final", "D4 free", "D4 waiting", "D5 free");
        await tap(anna, "B4 final", "D6 free", "D6 waiting", "Cancel booking");
        await tap(anna, "B3 free", "B4 free");
        await tap(bruno, "D2 free", "D4 free", "D6 free");
        await expectSeats(bruno, "D2 final", "D4 final", "D6 final");
        await reconnect(anna);
        await expectEdit(anna, "Book D2", "rejected");
        for (const title of ["Move D2 to D3", "Move D4 to D5", "Cancel D6"]) await expectEdit(anna, title, "final");
        await until(async () => (await anna.locator(".badge.final").count()) === 7);
        await expectSeats(anna, "D3 final", "D5 final", "B3 final", "B4 final", "D2 taken", "D4 taken", "D6 taken");
    });
});

test("the page of a proxy is not shown, whatever its status", async (context) => {
    await withPhone(await startBackend(context), "Anna", async (page) => {
        for (const status of [502, 200]) {
            const reply = { status, contentType: "text/html", body: "<h1>Bad Gateway</h1>" };
            await page.route("**/sync", (route) => route.fulfill(reply));
            await expectStatus(page, `The server cannot be reached (status ${status}). Bookings wait on this phone.`);
        }
    });
});

test("simultaneous requests through two nodes sell each seat once, and reveal no other phone's data", async (context) => {
    const seats = ["A3", "A4", "A5", "A6", "A7", "A8"];
    const buy = async (node) => {
        const backend = await startBackend(context, { urls: [node] });
        const phone = randomUUID();
        const all = seats.map((to) => ({ id: randomUUID(), booking: randomUUID(), name: node, to, after: [] }));
        const copy = new Map();
        const receipt = ({ id }) => copy.get(`receipt/${id}`);
        let cursor;
        await until(async () => {
            const edits = all.filter((edit) => !receipt(edit)?.value);
            const response = await (await post(backend, { phone, cursor, edits })).json();
            for (const change of response.changes) copy.set(change.key, change);
            cursor = response.cursor;
            return all.every((edit) => receipt(edit)?.value && receipt(edit).final);
        });
        const lost = all.filter((edit) => receipt(edit).value.refusal);
        for (const { to } of lost) assert.deepEqual(copy.get(`seat/${to}`).value, {});
        assert.equal([...copy.keys()].filter((key) => key.startsWith("receipt/")).length, all.length);
        return lost.map(({ to }) => to);
    };
    assert.deepEqual((await Promise.all(nodes.map(buy))).flat().sort(), seats);
});

test("the backend refuses malformed requests", async (context) => {
    const backend = await startBackend(context);
    const valid = { phone: randomUUID(), edits: [] };
    for (const defect of [{ phone: "" }, { edits: [null] }, { cursor: 1 }, { cursor: "x".repeat(70_000) }]) {
        assert.equal((await post(backend, { ...valid, ...defect })).status, 400);
    }
    assert.equal((await post(backend, valid, "text/plain")).status, 400);
    assert.equal((await fetch(`${backend.url}/backend.mjs`)).status, 404);
});

test("after a restore, phones repeat their final edits and report those that fail", async (context) => {
    const backend = await startBackend(context);
    await withPhones([backend, backend], async (anna, bruno) => {
        await tap(anna, "E1 free");
        await expectSeats(anna, "E1 final");
        const backup = `${BRUSIO_FILES}/seats.backup`;
        await brusio("backup", backup);
        await disconnect(anna);
        await tap(bruno, "F1 free", "F2 free");
        await expectSeats(bruno, "F1 final", "F2 final");
        await tap(anna, "E1 final", "F1 free", "E2 free", "E2 waiting", "E3 free");
        await reconnect(anna);
        await expectEdit(anna, "Move E1 to F1", "rejected");
        await expectSeats(anna, "E1 final", "E3 final");
        await disconnect(bruno);
        await tap(bruno, "F1 final", "F3 free");

        await spare("restore", backup);
        await backend.start({ urls: [BRUSIO_SPARE_PAGE] });
        await expectEdit(anna, "Move E2 to E3", "This was final, but the server has lost it.");
        await expectSeats(anna, "E1 final", "E3 waiting", "F1 free");
        await tap(anna, "F2 free");
        await spare("keyspaces", "resume", "seats", "--yes");
        await expectSeats(anna, "F2 final", "E1 final", "E2 free", "E3 final", "F1 free");

        await reconnect(bruno);
        await expectEdit(bruno, "Book F2", "This was final, but the server has lost it. F2 is already taken.");
        await expectSeats(bruno, "F3 final", "F1 free", "F2 taken");
        assert.deepEqual([await holderOf("F2", spare), await holderOf("F3", spare)], ["Anna", "Bruno"]);
    });
});
