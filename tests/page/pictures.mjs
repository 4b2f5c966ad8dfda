// Takes the manual's pictures of the page, and writes them to BRUSIO_PICTURES. tools/page-pictures runs this script.
import assert from "node:assert/strict";
import { join } from "node:path";
import test from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { button, nodes, openSection, POST, request, until, withPage, withSession } from "./browser.mjs";
import { openKey } from "./key_steps.mjs";
import { noteWith, openThread, storedIn } from "./people_steps.mjs";
import { withProxy } from "./proxy.mjs";
import { brusio, connect, withJobs } from "./redis.mjs";

const [, here] = nodes;
const DESKTOP = { viewport: { width: 1280, height: 980 }, locale: "en-GB" };
const PHONE = { viewport: { width: 390, height: 760 }, isMobile: true, serviceWorkers: "allow" };
const BEFORE_FAILOVER_MS = 110000;
const AFTER_FAILOVER_MS = 80000;
const BOOK = "https://www.gutenberg.org/ebooks/1342";

const shoot = (page, name) => page.screenshot({ path: join(process.env.BRUSIO_PICTURES, `page-${name}.png`) });

async function fillCache(redis) {
    const writes = redis.pipeline();
    for (let number = 1; number <= 4000; number++) {
        writes.set(`session:${number}`, JSON.stringify({ user: number, cart: ["A-17", "B-2"] }), "EX", 86400);
        writes.zadd("ranking:weekly", (number * 37) % 1000, `player${number}`);
    }
    for (let number = 1; number <= 60; number++) writes.set(`cache:page:${number}`, "<p>".repeat(300 * number));
    await writes.exec();
}

async function shootOperations(page) {
    await openSection(page, "Overview");
    await page.getByRole("heading", { name: "Recent outages" }).waitFor();
    await shoot(page, "cluster");
    await openSection(page, "Disk");
    await page.getByText("Complete.").waitFor();
    await shoot(page, "disk");
    await openKey(page, "bull:emails:10");
    await page.getByText("customer10@example.org").first().waitFor();
    await page.getByRole("treeitem", { selected: true }).getByText("items").waitFor();
    await shoot(page, "keys");
}

test("a cluster that runs BullMQ, some minutes after a failover", () =>
    withJobs(2, async () => {
        await fillCache(connect(3));
        await pause(BEFORE_FAILOVER_MS);
        await brusio("cluster", "kill", "1");
        await brusio("cluster", "restart", "1");
        await pause(AFTER_FAILOVER_MS);
        await withSession(here, shootOperations, DESKTOP);
    }));

async function post(path, fields, token) {
    const headers = token ? { Authorization: `Bearer ${token}` } : {};
    const response = await fetch(here + path, { method: "POST", headers, body: JSON.stringify(fields) });
    assert.ok(response.ok, `${path}: ${response.status}`);
    return response.json();
}

/** Returns the token of a new person. */
async function invite(name) {
    const { fragment } = await request(here, "POST", "/v1/invitations", {
        channels: ["books", "films", "talks"],
        name,
    });
    return (await post("/v1/invitation/accept", { secret: new URLSearchParams(fragment).get("invite") })).token;
}

test("the links of three friends, and a phone without a network", async () => {
    const [ada, bruno, marta] = [await invite("Ada"), await invite("Bruno"), await invite("Marta")];
    const share = (token, channel, link, text, rating, tags) =>
        post("/v1/annotations", { channel, link, text, rating, tags, has_title: true }, token);
    const film = "Metropolis (1927)\n\nThe restored version makes the plot make sense. Film night on Friday?";
    const talk = "The Raft Consensus Algorithm\n\nStart with the visualization, then read the paper.";
    await share(bruno, "films", "https://archive.org/details/metropolis", film, 5, ["silent", "classic"]);
    await share(marta, "talks", "https://raft.github.io/", talk, 4, ["databases"]);
    const book = "Pride and Prejudice\n\nOur book for January.";
    const { annotation } = await share(ada, "books", BOOK, book, 5, ["book club", "classic"]);
    const reply = { channel: "books", link: BOOK, text: "Funnier than I remembered.", replies_to: annotation.id };
    await post("/v1/annotations", reply, bruno);

    const shootLinks = async (page) => {
        await page.getByText(reply.text).waitFor();
        await shoot(page, "links");
    };
    await withPage(`${here}/#token=${marta}`, shootLinks, { viewport: { width: 1100, height: 760 } });

    let isOffline = false;
    const responses = [];
    const intercept = (response, next) => {
        responses.push(response);
        if (isOffline) response.destroy();
        else next();
    };
    const shootPhone = async (page) => {
        await until(async () => (await storedIn(page)).texts.length === 4);
        await openThread(page, BOOK);
        isOffline = true;
        for (const response of responses) response.destroy(); // ends the event stream
        await page.getByText(/^Offline\./).waitFor();
        await page.getByLabel("Your note").fill("Read chapter two on the train.");
        await button(page, POST).click();
        await noteWith(page, "on the train").getByText("unsent").waitFor();
        await page.getByRole("link", { name: "Links" }).click();
        await page.getByRole("link", { name: "The Raft" }).waitFor();
        await page.evaluate(() => scrollTo(0, 0));
        await shoot(page, "phone");
    };
    await withProxy(here, null, intercept, (address) => withPage(`${address}/#token=${ada}`, shootPhone, PHONE));
});
