// A guest's phone: it accepts an invitation, works offline across browser restarts, and sends its changes exactly once.
import assert from "node:assert/strict";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import test from "node:test";
import { button, INSECURE_HOST, nodes, POST, request, until, withPage, withProfile, withSession } from "./browser.mjs";
import { edit, noteWith, openThread, post, remove, storedIn } from "./people_steps.mjs";
import { withProxy } from "./proxy.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [node] = nodes;
const LINK = "https://example.org/film";
const SHARED = "https://example.org/shared";
const PROFILE = join(process.env.BRUSIO_FILES, "phone");

/** The phone's connection, which a proxy provides. */
const network = { isUp: true, losesResponses: false, lost: new Set(), isUpgraded: false, paths: [], open: new Set() };

function intercept(response, next) {
    const { method, url, headers } = response.req;
    if (!network.isUp) return response.destroy();
    network.paths.push(url);
    network.open.add(response);
    if (network.losesResponses && method !== "GET" && url.startsWith("/v1/annotations") && !network.lost.has(method))
        return next(() => {
            network.lost.add(method);
            response.destroy();
        });
    if (!network.isUpgraded || url !== "/service-worker.js") return next();
    delete headers["accept-encoding"];
    delete headers["if-none-match"];
    return next(async (answer) => {
        const script = (await textOf(answer)).replace(/(?<=CACHE_PREFIX\})[0-9a-f]{64}/, "next");
        response.writeHead(200, { "Content-Type": "text/javascript" }).end(script);
    });
}

function disconnect() {
    network.isUp = false;
    for (const response of network.open) response.destroy();
}

const annotate = (fields) => request(node, "POST", "/v1/annotations", { channel: "films", ...fields });

async function textsOnNode(link) {
    const { annotations } = await request(node, "GET", `/v1/annotations?link=${link}`);
    return annotations.map((note) => note.text).sort();
}

const awaitCopy = (page, condition) => until(async () => condition((await storedIn(page)).texts));

async function accept(page) {
    await button(page, "Accept invitation").click();
    await page.getByRole("link", { name: "Continue" }).click();
    await page.getByRole("banner").getByText("Ada (guest)").waitFor();
}

/** Returns the link for a second device. */
async function prepare(phone, context) {
    await accept(phone);
    await openThread(phone, LINK);
    for (const text of ["To be edited.", "To be deleted.", "To be disputed."]) await post(phone, text);
    await phone.getByRole("link", { name: "Devices" }).click();
    await phone.getByText("Brusio works offline on this device. It has 44 notes").waitFor();
    const devtools = await context.newCDPSession(phone);
    assert.deepEqual((await devtools.send("Page.getInstallabilityErrors")).installabilityErrors, []);

    // A new note needs no listing, and the deletion of an old note is noticed too.
    network.paths.length = 0;
    await annotate({ link: "https://example.org/news", text: "News." });
    await awaitCopy(phone, (texts) => texts.includes("News."));
    assert.ok(
        !network.paths.some((path) => /^\/v1\/(annotations|links|tags|channels)/.test(path)),
        network.paths.join("\n"),
    );
    const { annotations } = await request(node, "GET", "/v1/annotations?order=asc&limit=1");
    await request(node, "DELETE", `/v1/annotations/${annotations[0].id}`);
    await awaitCopy(phone, (texts) => !texts.includes(annotations[0].text));

    await button(phone, "Show a QR code").click();
    await phone.getByRole("img", { name: "QR code" }).waitFor();
    await expectUsable(phone);
    return phone.getByLabel("Invitation link").inputValue();
}

async function writeOffline(phone, address) {
    await phone.getByText(/^Offline\./).waitFor();
    await button(phone, "Show more").click();
    await phone.getByText("Old note 1.", { exact: true }).waitFor();
    await phone.getByLabel("Paste a link").fill("SEEN it");
    await button(phone, "Search").click();
    await phone.getByRole("heading", { name: "Results for" }).waitFor();
    await phone.getByRole("link", { name: "A film" }).click();
    await edit(phone, "To be edited.", "Edited offline.");
    await edit(phone, "To be disputed.", "Said on the phone.");
    await remove(phone, "To be deleted.");

    await phone.goto(`${address}/?${new URLSearchParams({ title: "A shared page", text: `Look ${SHARED}` })}`);
    assert.equal(await phone.getByLabel("Link", { exact: true }).inputValue(), SHARED);
    await expectUsable(phone);
    await button(phone, POST).click();
    await phone.getByRole("heading", { level: 1, name: "A shared page" }).waitFor();
    await edit(phone, "Look", "Written on the train.");
    await noteWith(phone, "Written on the train.").getByText("unsent").waitFor();
}

async function reconnect(phone, laptop) {
    await phone.getByRole("link", { name: "4 unsent changes" }).click();
    await phone.getByRole("list", { name: "Unsent changes" }).getByText("Written on the train.").waitFor();
    await expectUsable(phone);
    Object.assign(network, { isUp: true, losesResponses: true });
    await phone.getByRole("link", { name: "1 change could not be sent" }).waitFor();
    await until(async () => (await storedIn(phone)).unsent === 1);
    assert.deepEqual([...network.lost].sort(), ["DELETE", "PATCH", "POST"]);
    network.losesResponses = false;
    assert.deepEqual(await textsOnNode(SHARED), ["A shared page\n\nWritten on the train."]);
    assert.deepEqual(await textsOnNode(LINK), ["A film\n\nSeen it?", "Edited offline.", "Said on the laptop."]);
    await openThread(laptop, SHARED);
    await noteWith(laptop, "Written on the train.").waitFor();
    assert.equal(await laptop.getByRole("article").count(), 1);

    await openThread(phone, LINK);
    await noteWith(phone, "Said on the phone.").getByText("Said on the laptop.").waitFor();
    await expectUsable(phone);
    await button(phone.locator("li.card", { hasText: "Said on the phone." }), "Keep my version").click();
    await until(async () => (await textsOnNode(LINK)).includes("Said on the phone."));
}

async function upgrade(phone) {
    const reloaded = phone.waitForEvent("load");
    disconnect();
    Object.assign(network, { isUp: true, isUpgraded: true });
    await reloaded;
    await until(async () => /^[^,]* next$/.test(String(await phone.evaluate(() => caches.keys()))));
}

async function getRefusedAndSignOut(phone) {
    await noteWith(phone, "Said on the phone.").waitFor();
    disconnect();
    await phone.getByLabel("Your note").fill("Too late.");
    await button(phone, POST).click();
    const [ada] = (await request(node, "GET", "/v1/people")).people;
    await request(node, "PUT", `/v1/moderation/films/bans/${ada.id}`);
    network.isUp = true;
    await noteWith(phone, "Too late.").getByText("A moderator has banned you").waitFor();
    await awaitCopy(phone, (texts) => texts.length === 0);

    disconnect();
    phone.once("dialog", (dialog) => dialog.accept());
    await button(phone, "Sign out").click();
    await phone.getByText("You are signed out.").waitFor();
    assert.deepEqual(await storedIn(phone), { texts: [], unsent: 0 });
    network.isUp = true;
    await phone.reload();
    await phone.getByRole("heading", { name: "Sign in to Brusio" }).waitFor();
}

test("a phone works offline, and another device sees each change once", () =>
    withProxy(node, null, intercept, async (address) => {
        for (let i = 0; i < 40; i++) await annotate({ link: `https://example.org/${i}`, text: `Old note ${i}.` });
        await annotate({ link: LINK, text: "A film\n\nSeen it?", has_title: true });
        const { fragment } = await request(node, "POST", "/v1/invitations", { channels: ["films"], name: "Ada" });
        const withPhone = (path, use) => withProfile(PROFILE, address + path, use, PHONE);
        let secondDevice;
        await withPhone(`/#${fragment}`, async (phone, context) => {
            secondDevice = (await prepare(phone, context)).replace(address, node);
        });
        disconnect();
        await withPhone("/", (phone) => writeOffline(phone, address));
        await withPage(secondDevice, async (laptop) => {
            await accept(laptop);
            await openThread(laptop, LINK);
            await edit(laptop, "To be disputed.", "Said on the laptop.");
            await until(async () => (await textsOnNode(LINK)).includes("Said on the laptop."));
            await withPhone("/", async (phone) => {
                await reconnect(phone, laptop);
                await upgrade(phone);
                await getRefusedAndSignOut(phone);
            });
        });
    }));

test("without HTTPS, the page writes directly and explains why it needs a connection", () =>
    withSession(node.replace("127.0.0.1", INSECURE_HOST), async (page) => {
        await openThread(page, "https://example.org/insecure");
        await post(page, "Sent at once.");
        await edit(page, "Sent at once.", "Edited at once.");
        assert.deepEqual(await textsOnNode("https://example.org/insecure"), ["Edited at once."]);
        await page.getByRole("link", { name: "Devices" }).click();
        await page.getByText("only on HTTPS or on localhost").waitFor();
    }));
