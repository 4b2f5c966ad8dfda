// Drives Debian's Chromium with Playwright. The browser can reach only the nodes under test.
//
// A Python test starts the nodes and then runs these scripts. BRUSIO_PAGES lists the nodes' addresses, with the roaming
// peers last, and BRUSIO_TOKEN holds the root token.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { after } from "node:test";
import { setTimeout as pause } from "node:timers/promises";

const { chromium } = createRequire(new URL("../../tools/npm/", import.meta.url))("playwright-core");

export const nodes = process.env.BRUSIO_PAGES.split(" ");
export const token = process.env.BRUSIO_TOKEN;

// The timeout allows for an overloaded machine. A passing test never waits this long.
const WAIT_MS = 40000;
const POLL_MS = 100;
const DUMP_MS = 5000;
/** A name for the loopback address on which the browser does not offer the features that require HTTPS. */
export const INSECURE_HOST = "insecure.test";
const HOST_RULES = `MAP ${INSECURE_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`;
const LAUNCH = {
    executablePath: process.env.BRUSIO_CHROMIUM,
    args: ["--disable-gpu", "--disable-quic", `--host-resolver-rules=${HOST_RULES}`],
};

/** Tracks a page's requests. Returns a function that describes the pending and failed ones. */
function trackRequests(page) {
    const open = new Set();
    const failed = [];
    page.on("request", (request) => open.add(request.url()));
    page.on("requestfinished", (request) => open.delete(request.url()));
    page.on("requestfailed", (request) => {
        open.delete(request.url());
        failed.push(`${request.url()} (${request.failure()?.errorText})`);
    });
    return () => `pending requests: ${[...open].join(", ") || "none"}; failed requests: ${failed.join(", ") || "none"}`;
}

/** Describes the state of the page for a failure message. */
async function describe(page, requests) {
    const shown = await page.locator("body").innerText({ timeout: DUMP_MS }).catch(String);
    return `the page at ${page.url()} shows:\n${shown}\n${requests()}`;
}

// Starting Chromium is slow, so the tests of one script share it. Each page has its own cookies, storage and workers.
const browser = await chromium.launch(LAUNCH);
after(() => browser.close());

/** Opens `address`, calls `use` and closes `context`. Fails if the page throws or sends a request to another host. */
async function visit(context, address, use) {
    try {
        context.setDefaultTimeout(WAIT_MS);
        const page = context.pages()[0] ?? (await context.newPage());
        const requests = trackRequests(page);
        const faults = [];
        page.on("request", (request) => {
            const { hostname } = new URL(request.url());
            if (!["127.0.0.1", INSECURE_HOST, ""].includes(hostname)) faults.push(`requested ${request.url()}`);
        });
        page.on("pageerror", (error) => faults.push(String(error.stack)));
        page.on("console", (message) => {
            if (/Content Security Policy/.test(message.text())) faults.push(message.text());
        });
        await page.goto(address);
        await use(page, context).catch(async (error) => {
            error.message += `\n${await describe(page, requests)}`;
            throw error;
        });
        assert.deepEqual(faults, []);
    } finally {
        await context.close();
    }
}

/** Visits `address` in a new profile. Caching the page takes time, so service workers are off by default. */
export async function withPage(address, use, options = {}) {
    await visit(await browser.newContext({ serviceWorkers: "block", ...options }), address, use);
}

/** Starts a browser of its own with the profile in `directory`, visits `address`, and exits the browser. */
export async function withProfile(directory, address, use, options) {
    await visit(await chromium.launchPersistentContext(directory, { ...LAUNCH, ...options }), address, use);
}

/** Like `withPage`, but signs in and opens the links first. */
export function withSession(address, use, options) {
    const useLinks = async (page, context) => {
        await page.goto(`${address}/#/links`);
        await use(page, context);
    };
    return withPage(`${address}/#token=${token}`, useLinks, options);
}

/** Sends an API request directly to a node, as another client would. */
export async function request(node, method, path, fields) {
    const headers = { Authorization: `Bearer ${token}` };
    const response = await fetch(node + path, { method, headers, body: fields && JSON.stringify(fields) });
    assert.ok(response.ok, `${method} ${path}: ${response.status}`);
    const body = await response.text();
    return body === "" ? null : JSON.parse(body);
}

/** Polls for a condition that is not visible on the page. */
export async function until(condition) {
    const deadline = Date.now() + WAIT_MS;
    while (!(await condition())) {
        assert.ok(Date.now() < deadline, `timed out waiting for ${condition}`);
        await pause(POLL_MS);
    }
}

/** The button that posts a new note, and names its channel. */
export const POST = /^Post( to \S+)?$/;

export const button = (scope, name) => scope.getByRole("button", { name, exact: true });

/** Finds a key or a folder in the tree of the Keys view by its label. */
export const treeItem = (page, label) =>
    page.getByRole("treeitem").filter({ has: page.locator("bdi").and(page.getByText(label, { exact: true })) });

/** Opens a section of the Cluster view. */
export async function openSection(page, name) {
    await page.getByRole("link", { name: "Cluster" }).click();
    await page.getByRole("navigation", { name: "Sections" }).getByRole("link", { name }).click();
}

/** Clicks the button `opener`, waits for `text` in the dialog, and confirms with the button `verb`. */
export async function confirm(page, opener, verb, text) {
    await button(page, opener).click();
    const dialog = page.getByRole("dialog");
    await dialog.getByText(text).waitFor();
    await button(dialog, verb).click();
}
