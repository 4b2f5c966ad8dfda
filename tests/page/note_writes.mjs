// A note goes to the channel that the user chose, replaces only the version that the user saw, and is never lost.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { button, INSECURE_HOST, nodes, POST, request, withSession } from "./browser.mjs";
import { noteWith, openThread, post } from "./people_steps.mjs";

const [here] = nodes;
const write = async (fields) => (await request(here, "POST", "/v1/annotations", fields)).annotation;
const notesOn = async (link) =>
    (await request(here, "GET", `/v1/annotations?link=${encodeURIComponent(link)}`)).annotations;
const channelOf = async (link, text) => (await notesOn(link)).find((note) => note.text.endsWith(text)).channel;

for (const name of ["films", "private", "shelf"]) await request(here, "POST", "/v1/channels", { name });
const friend = await request(here, "POST", "/v1/people", { name: "Bob", channels: ["films", "shelf"] });

async function writeAsFriend(fields) {
    const headers = { Authorization: `Bearer ${friend.token}` };
    const response = await fetch(`${here}/v1/annotations`, { method: "POST", headers, body: JSON.stringify(fields) });
    assert.ok(response.ok);
}

/** Waits until the page's copy has the note. */
async function openNote(page, { link, text }) {
    await page.getByText(text).waitFor();
    await openThread(page, link.original);
    await noteWith(page, text).waitFor();
}

test("a friend's note changes neither the channel nor the title of a note that is being written", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/diary";
        await openNote(page, await write({ channel: "private", link, text: "Seen twice." }));
        await page.getByLabel("Title").fill("My title");
        await page.getByLabel("Your note").fill("Only for me.");
        await writeAsFriend({ channel: "films", link, text: "Bob's title\n\nGreat.", has_title: true });
        await noteWith(page, "Great.").waitFor();
        const label = await button(page, POST).innerText();
        await post(page, "Only for me.");
        assert.equal(await channelOf(link, "My title\n\nOnly for me."), "private");
        assert.equal(label, "Post to private");
    }));

test("a draft for one channel does not appear in another, and an import assumes no channel", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/added";
        for (const channel of ["films", "private"]) {
            await page.getByRole("navigation", { name: "Channels" }).getByRole("link", { name: channel }).click();
            await page.getByRole("heading", { level: 1, name: channel }).waitFor();
            await page.getByRole("link", { name: "Add", exact: true }).click();
            await page.getByLabel("Your note").fill("x");
            await page.getByLabel("Your note").clear();
        }
        await page.getByLabel("Link", { exact: true }).fill(link);
        await post(page, "Added.");
        assert.equal(await channelOf(link, "Added."), "private");
        await page.getByRole("link", { name: "Import a file" }).click();
        await page.getByRole("heading", { name: "Import notes" }).waitFor();
        assert.equal(await page.getByLabel("Channel", { exact: true }).inputValue(), "");
    }));

const INSECURE = here.replace("127.0.0.1", INSECURE_HOST);
for (const [name, address] of Object.entries({ "with an outbox": here, "without an outbox": INSECURE }))
    test(`a restored draft conflicts with a newer version, ${name}`, () =>
        withSession(address, async (page) => {
            const link = `https://example.org/${encodeURIComponent(name)}`;
            const note = await write({ channel: "films", link, text: `First ${name}` });
            await openNote(page, note);
            await button(page, "Edit").click();
            await page.getByRole("form", { name: "Edit note" }).getByLabel("Your note").fill("Mine");
            await page.getByRole("link", { name: "Newest", exact: true }).click();
            await request(here, "PATCH", `/v1/annotations/${note.id}`, { text: "Theirs" });
            await page.getByText("Theirs").waitFor();
            await page.reload();
            await openThread(page, link);
            await button(page, "Save").click();
            await page.getByText("This note was changed on another device.").waitFor();
            assert.equal((await notesOn(link))[0].text, "Theirs");
            await button(page, "Keep my version").click();
            await button(noteWith(page, "Mine").filter({ hasNotText: /unsent|conflict/ }), "Edit").waitFor();
            assert.equal((await notesOn(link))[0].text, "Mine");
        }));

test("an exported bookmark file adds nothing to its own channel", () =>
    withSession(here, async (page) => {
        const fields = { channel: "shelf", link: "https://example.org/exported" };
        const { id } = await write({ ...fields, text: "Mine.", tags: ["Films, old"] });
        await writeAsFriend({ ...fields, text: "Bob's." });
        await writeAsFriend({ ...fields, text: "A reply.", replies_to: id });
        const before = await notesOn(fields.link);
        await page.goto(`${here}/#/links/export/shelf`);
        await page.getByLabel("Format").selectOption("html");
        const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Download").click()]);
        await page.goto(`${here}/#/links/import/shelf`);
        const file = { name: "shelf.html", mimeType: "text/html", buffer: await readFile(await download.path()) };
        await page.getByLabel("File", { exact: true }).setInputFiles(file);
        await button(page, /^Import/).click();
        await page.getByText("0 new, 0 updated, 3 unchanged").waitFor();
        const contents = (notes) => notes.map(({ version, tags }) => [version, tags]);
        assert.deepEqual(contents(await notesOn(fields.link)), contents(before));
    }));

test("a blank note or reply is not posted", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/blank";
        await openThread(page, link);
        await page.getByLabel("Channel", { exact: true }).fill("films");
        await post(page, "Once.");
        await page.getByLabel("Your note").press("Control+Enter");
        await page.getByText("A note needs a text, a rating or a tag.").waitFor();
        await button(page, "Reply").click();
        await page.getByLabel("Your reply").fill("  \n ");
        await button(page, /^Post reply/).click();
        await page.getByText("A reply needs a text.").waitFor();
        assert.equal((await notesOn(link)).length, 1);
    }));

test("a reply survives the deletion of its parent", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/orphan";
        const parent = await write({ channel: "films", link, text: "A question." });
        await openNote(page, parent);
        await button(page, "Reply").click();
        await page.getByLabel("Your reply").fill("An answer.");
        await request(here, "DELETE", `/v1/annotations/${parent.id}`);
        await page.getByText("The note for this reply has been deleted").waitFor();
        await button(page, "Post reply to films").click();
        await noteWith(page, "An answer.").filter({ hasNotText: "unsent" }).waitFor();
        assert.equal(await page.getByLabel("Your reply").count(), 0);
    }));

test("an author is told that a note is hidden, and keeps the edit of it", () =>
    withSession(here, async (page) => {
        const note = await write({ channel: "films", link: "https://example.org/hidden", text: "Rude." });
        await openNote(page, note);
        await button(page, "Edit").click();
        await page.getByRole("form", { name: "Edit note" }).getByLabel("Your note").fill("Polite.");
        await request(here, "PUT", `/v1/moderation/films/hidden/${note.id}`);
        await page.getByText("A moderator has hidden 1 note of yours in films").waitFor();
        await button(page, "Save").click();
        await page.getByText("A moderator has hidden this note.").waitFor();
        await request(here, "DELETE", `/v1/moderation/films/hidden/${note.id}`);
        await page.getByText("1 note of yours").waitFor({ state: "detached" });
        await button(page, "Try again").click();
        await noteWith(page, "Polite.")
            .filter({ hasNotText: /unsent|refused/ })
            .waitFor();
    }));

test("a link that was mistyped offline can be corrected, and a word with a colon is searched for", () =>
    withSession(here, async (page) => {
        await page.route("**/v1/link?*", (route) => route.abort());
        await page.goto(`${here}/#/links/add-to/films`);
        await page.getByLabel("Link", { exact: true }).fill("https://exa mple.org/");
        await page.getByLabel("Your note").fill("Like Re:Zero.");
        await button(page, POST).click();
        await button(noteWith(page, "refused"), "Edit").click();
        await page.getByLabel("Link", { exact: true }).fill("https://example.org/corrected");
        await button(page, "Save").click();
        await page.getByRole("heading", { name: "example.org/corrected" }).waitFor();
        await noteWith(page, "Like Re:Zero.")
            .filter({ hasNotText: /unsent|refused/ })
            .waitFor();
        await page.getByLabel("Paste a link").fill("Re:Zero");
        await button(page, "Search").click();
        await page.getByRole("list", { name: "Links" }).getByText("Like Re:Zero.").waitFor();
    }));
