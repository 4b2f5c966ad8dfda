// The Links view: threads, channels, search, muting and drafts. A second user writes on the roaming peer.
import assert from "node:assert/strict";
import test from "node:test";
import { button, nodes, POST, request, token, until, withPage, withSession } from "./browser.mjs";
import { withProxy } from "./proxy.mjs";

const [here] = nodes;
const there = nodes.at(-1);
const annotate = (fields) => request(there, "POST", "/v1/annotations", fields);

const show = async (page, text) => {
    await page.getByLabel("Paste a link").fill(text);
    await button(page, "Search").click();
};

test("a thread shows ratings and replies, and does not mark confirmed notes", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/thread";
        const { annotation } = await annotate({ channel: "talks", link, text: "Too long.", rating: 3 });
        await page.getByText("Too long.").waitFor();
        await show(page, `${link}?utm_source=x#part`);
        await page.getByText("Too long.").waitFor();
        const channel = page
            .getByRole("textbox", { name: "Channel" })
            .or(page.getByRole("combobox", { name: "Channel" }));
        assert.equal(await channel.inputValue(), "talks");
        await page.getByLabel("Your note").fill("Just right.");
        await page.getByLabel("4", { exact: true }).check();
        await button(page, POST).click();
        await page.getByText("3.5 out of 5, 2 ratings").waitFor();
        await page.locator("article .state").last().waitFor({ state: "detached" });
        const note = page.locator(`[id="${annotation.id}"]`);
        await button(note, "Reply").click();
        await note.getByLabel("Your reply").fill("Skip the middle.");
        await note.getByLabel("Your reply").press("Control+Enter");
        await page.getByRole("list", { name: "Replies" }).getByText("Skip the middle.").waitFor();
    }));

test("users can edit and delete their own annotations", () =>
    withSession(here, async (page) => {
        await show(page, "example.org/own");
        await page.getByLabel("Your note").fill("frist");
        await page.getByRole("textbox", { name: "Tags" }).fill("a, b");
        await button(page, POST).click();
        await button(page, "Edit").click();
        await page.getByRole("form", { name: "Edit note" }).getByLabel("Your note").fill("first");
        await button(page, "Save").click();
        await page.getByText("first", { exact: true }).waitFor();
        assert.deepEqual(await page.getByRole("list", { name: "Tags" }).getByRole("listitem").allInnerTexts(), [
            "a",
            "b",
        ]);
        await button(page, "Delete").click();
        await button(page.getByRole("dialog"), "Delete").click();
        await page.getByText("This link has no notes yet.").waitFor();
    }));

test("annotations are listed by channel, by search text and by time, with pagination", () =>
    withSession(here, async (page) => {
        for (let i = 0; i < 35; i++)
            await annotate({ channel: "many", link: `https://example.org/${i}`, text: `number ${i}` });
        await until(async () => (await request(here, "GET", "/v1/annotations?channel=many")).total === 35);
        await page.getByRole("link", { name: "many", exact: true }).first().click();
        await page.getByRole("heading", { name: "many" }).waitFor();
        const notes = page.getByRole("list", { name: "Links" }).getByText(/^number \d+$/);
        await notes.nth(29).waitFor();
        assert.equal(await notes.count(), 30);
        await button(page, "Show more").click();
        await notes.nth(34).waitFor();
        await annotate({ channel: "many", link: "https://example.org/35", text: "number 35" });
        await notes.nth(35).waitFor();
        await show(page, "number 17");
        await page.getByRole("heading", { name: "Results for" }).waitFor();
        await notes.first().waitFor();
        assert.deepEqual(await notes.allInnerTexts(), ["number 17"]);
        await page.getByRole("link", { name: "Newest", exact: true }).click();
        await page.getByRole("heading", { name: "Newest links" }).waitFor();
        await page.getByText("number 34").waitFor();
    }));

test("a link is added with a title, and is listed once with its rating and a shortened note", () =>
    withSession(here, async (page) => {
        const link = "https://www.example.net/long";
        await page.getByRole("link", { name: "Add", exact: true }).click();
        await page.getByLabel("Link", { exact: true }).fill("not a link");
        await page.getByLabel("Title").fill("A long read");
        await page.getByLabel("5", { exact: true }).check();
        await button(page, POST).click();
        await page.getByRole("alert").getByText("Enter a link").waitFor();
        await page.getByLabel("Link", { exact: true }).fill(link);
        await button(page, POST).click();
        await page.getByRole("heading", { level: 1, name: "A long read" }).waitFor();
        await annotate({ channel: "talks", link, text: `${"x\n".repeat(2000)}end`, rating: 2, tags: ["tall"] });
        await page.getByRole("link", { name: "Tags", exact: true }).click();
        await page.getByRole("heading", { level: 1, name: "Tags" }).waitFor();
        await page.getByRole("link", { name: "tall" }).click();
        const entry = page.getByRole("list", { name: "Links" }).locator(".note").filter({ hasText: "A long read" });
        await entry.getByText("2 notes").waitFor();
        assert.match(await entry.innerText(), /example\.net\s+★ 3\.5/);
        assert.ok((await entry.boundingBox()).height < 300);
        await button(entry, "Show all").click();
        await entry.getByText(/end$/).waitFor();
    }));

test("a reply leaves a link's description in the list, and tags are found and completed in any case", () =>
    withSession(here, async (page) => {
        const fields = { channel: "talks", link: "https://youtube.com/watch?v=abcdefghijk" };
        const { annotation } = await annotate({ ...fields, text: "Perché l'Europa?", tags: ["Travel"] });
        await annotate({ ...fields, text: "ok then", replies_to: annotation.id });
        const entry = page.locator(".note", { hasText: "Perché" });
        await entry.getByText("ok then").waitFor();
        await entry.getByRole("link", { name: "Travel" }).waitFor();
        await show(page, "#travel perche l’europa");
        await page.getByRole("heading", { name: "Results for" }).waitFor();
        await entry.waitFor();
        await show(page, "https://youtu.be/abcdefghijk");
        await page.getByRole("article").getByText("ok then").waitFor();
        await page.getByRole("textbox", { name: "Tags" }).fill("new, tr");
        await button(page, "Travel").click();
        assert.equal(await page.getByRole("textbox", { name: "Tags" }).inputValue(), "new, Travel, ");
    }));

test("the share menu finds the link in a text", () =>
    withSession(here, async (page) => {
        await page.getByRole("heading", { name: "Newest links" }).waitFor();
        for (const link of [`ed2k://|file|The City (1939).avi|500|${"a".repeat(32)}|/`, "https://example.org/A_(b)"]) {
            await page.goto(`${here}/?${new URLSearchParams({ text: `See this (${link}).` })}`);
            assert.equal(await page.getByLabel("Link", { exact: true }).inputValue(), link);
            assert.equal(await page.getByLabel("Your note").inputValue(), "See this.");
        }
    }));

test("a muted author is hidden until unmuted", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/muted";
        await annotate({ channel: "talks", link, text: "Buy my pills." });
        await show(page, link);
        await page.locator("article .author").click();
        await button(page, "Mute").click();
        await button(page, "Unmute").waitFor();
        await show(page, link);
        await page.getByText("1 note by muted authors is hidden.").waitFor();
        assert.equal(await page.getByText("Buy my pills.").count(), 0);
        await page.getByRole("link", { name: "Muted", exact: true }).click();
        await button(page, "Unmute").click();
        await page.getByText("You have not muted anyone.").waitFor();
        await show(page, link);
        await page.getByText("Buy my pills.").waitFor();
    }));

test("user content stays text, and only allowed schemes are clickable", () =>
    withSession(here, async (page) => {
        const evil = '<img src="x" onerror="document.title=1">';
        const file = `ed2k://|file|${encodeURIComponent(evil)}.avi|1000|0123456789abcdef0123456789abcdef|/`;
        await annotate({ channel: "evil", link: file, text: evil, tags: [evil.slice(0, 60)] });
        await annotate({ channel: "evil", link: "javascript:alert(1)", text: "a script" });
        await page.getByText("a script").waitFor();
        await show(page, file);
        await page.locator(".text").getByText(evil, { exact: true }).waitFor();
        assert.equal(await page.locator("main img").count(), 0);
        assert.match(await page.getByRole("heading", { level: 1 }).getByRole("link").getAttribute("href"), /^ed2k:/);
        await annotate({ channel: "evil", link: "https://example.org/%E2%80%AEgpj.exe", text: "see \u202egpj.exe" });
        await show(page, "https://example.org/%E2%80%AEgpj.exe");
        await page.getByText("see [U+202E]gpj.exe").waitFor();
        await page.getByRole("heading", { name: "example.org/[U+202E]gpj.exe" }).waitFor();
        await show(page, "javascript:alert(1)");
        await page.getByRole("article").getByText("a script").waitFor();
        assert.equal(await page.getByRole("heading", { level: 1 }).getByRole("link").count(), 0);
    }));

test("a warning about a fake file comes first", () =>
    withSession(here, async (page) => {
        const link = "ed2k://|file|film.avi|2000|00112233445566778899aabbccddeeff|/";
        await annotate({ channel: "films", link, text: "Great film.", rating: 5 });
        await annotate({ channel: "films", link, text: "Not what it says.", tags: ["fake"] });
        await show(page, link);
        await page.getByText("1 author reported this as fake or corrupt.").waitFor();
        await page.getByText("Great film.").waitFor();
        assert.equal(await page.locator(".text").first().innerText(), "Not what it says.");
    }));

test("the bookmarklet opens the thread of the current page", () =>
    withSession(here, async (page, context) => {
        const script = await page.getByRole("link", { name: "View in Brusio" }).getAttribute("href");
        await page.goto(`${there}/page/preact-is-not-here?a=b`);
        await page.evaluate('document.title = "A/B title"');
        const [opened] = await Promise.all([
            context.waitForEvent("page"),
            page.evaluate(script.slice("javascript:".length)),
        ]);
        await opened.getByText("This link has no notes yet.").waitFor();
        assert.match(await opened.locator(".address").innerText(), /preact-is-not-here\?a=b$/);
        assert.equal(await opened.getByLabel("Title").inputValue(), "A/B title");
    }));

test("an annotation written before the event stream opens is not missed", () => {
    const held = [];
    const intercept = (_, next) => held.push(next);
    return withProxy(here, "/v1/events", intercept, (address) =>
        withPage("about:blank", async (page) => {
            await page.addInitScript(() => delete window.SharedWorker);
            await page.goto(`${address}/#token=${token}`);
            await page.getByRole("heading", { level: 2 }).first().waitFor();
            await request(here, "POST", "/v1/annotations", {
                channel: "talks",
                link: "https://example.org/early",
                text: "Early.",
            });
            await until(() => held.length > 0);
            for (const next of held) next();
            await page.getByRole("heading", { level: 2 }).getByText("example.org/early").waitFor();
        }),
    );
});

test("annotations and replies are unread until they have been displayed", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/new";
        await page.getByText("Unread", { exact: true }).waitFor();
        const asked = await request(here, "POST", "/v1/annotations", { channel: "talks", link, text: "Is it good?" });
        await page.getByRole("heading", { level: 2 }).getByText("example.org/new").waitFor();
        // The other user's node may not have the question yet.
        await annotate({ channel: "talks", link, text: "It is.", replies_to: asked.annotation.id });
        await page.getByRole("link", { name: "Unread (1)" }).click();
        await page.getByRole("heading", { name: "Unread notes" }).waitFor();
        await page.getByRole("listitem").filter({ hasText: "It is." }).getByText("reply", { exact: true }).waitFor();
        await page.getByRole("link", { name: "Replies (1)" }).click();
        await page.getByRole("heading", { name: "Replies to you" }).waitFor();
        await page.getByRole("heading", { level: 2 }).getByRole("link", { name: "example.org/new" }).click();
        await page.getByRole("list", { name: "Replies" }).getByText("It is.").waitFor();
        await page.getByText("Unread", { exact: true }).waitFor();
        await page.getByText("Replies", { exact: true }).waitFor();
    }));

test("drafts survive a visit to the display name form", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/draft";
        await annotate({ channel: "talks", link, text: "A question." });
        await show(page, link);
        await button(page, "Reply").click();
        await page.getByLabel("Your reply").fill("Half a reply");
        await page.getByLabel("Your note").fill("Half a thought");
        await page.getByLabel("4", { exact: true }).check();
        const leaveAndReturn = async () => {
            await page.getByRole("link", { name: "Set a display name" }).click();
            await page.getByLabel("Your display name").waitFor();
            await page.goBack();
            await page.getByLabel("Your note").waitFor();
        };
        await leaveAndReturn();
        assert.equal(await page.getByLabel("Your reply").inputValue(), "Half a reply");
        assert.equal(await page.getByLabel("Your note").inputValue(), "Half a thought");
        await button(page, "Cancel").click();
        await button(page, POST).click();
        await page.getByText("4 out of 5, 1 rating").waitFor();
        await leaveAndReturn();
        assert.equal(await page.getByLabel("Your note").inputValue(), "");
        assert.equal(await page.getByLabel("Your reply").count(), 0);
    }));

test("tags and the HTTP URLs in a text are clickable", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/clickable";
        const urls = ["https://example.org/a?b=c", "http://example.org/Raft_(algorithm)"];
        const text = `See ${urls[0]}, (or ${urls[1]}). Not javascript:alert(1) or https://.`;
        await annotate({ channel: "talks", link, text, tags: ["c/c++"] });
        await show(page, link);
        await page.getByRole("heading", { level: 1, name: "example.org/clickable" }).waitFor();
        const content = page.locator(".text");
        assert.equal(await content.innerText(), text);
        assert.deepEqual(await content.getByRole("link").evaluateAll((links) => links.map((a) => a.href)), urls);
        await page.getByRole("list", { name: "Tags" }).getByRole("link", { name: "c/c++" }).click();
        await page.getByRole("heading", { name: "Tagged “c/c++”" }).waitFor();
        await page.getByRole("heading", { level: 2, name: "example.org/clickable" }).waitFor();
    }));

test("authors can set a display name", () =>
    withSession(here, async (page) => {
        await request(there, "PUT", "/v1/authors/name", { name: "Anna <i>" });
        const link = "https://example.org/names";
        await annotate({ channel: "talks", link, text: "by Anna" });
        await until(async () => {
            const { annotations } = await request(here, "GET", `/v1/annotations?link=${link}`);
            return annotations[0]?.author_name === "Anna <i>";
        });
        await show(page, link);
        await page.getByRole("link", { name: "Anna <i>" }).waitFor();
        await page.getByRole("link", { name: "Set a display name" }).click();
        await page.getByLabel("Your display name").fill("Bruno");
        await button(page, "Save").click();
        await page.getByRole("heading", { level: 1 }).getByText("Bruno").waitFor();
        await show(page, "https://example.org/names");
        await page.getByLabel("Your note").fill("by Bruno");
        await button(page, POST).click();
        await page.getByRole("list", { name: "Notes" }).getByRole("link", { name: "Bruno" }).waitFor();
    }));

test("channels, links, authors and replies have feeds that need no session", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/fed";
        const { annotation } = await request(here, "POST", "/v1/annotations", {
            channel: "fed",
            link,
            text: "to be fed",
        });
        const places = {
            channel: "channel/fed",
            link: `thread/${encodeURIComponent(link)}`,
            author: `author/${annotation.author}`,
            answers_to: "answers",
        };
        for (const [kind, place] of Object.entries(places)) {
            await page.goto(`${here}/#/links/${place}`);
            const feed = await page.locator(`a[href*="?${kind}="]`).getAttribute("href");
            const answer = await fetch(feed);
            assert.match(answer.headers.get("content-type"), /atom/);
            assert.equal((await answer.text()).includes("to be fed"), kind !== "answers_to");
        }

        // On a phone, the dialog opens inside a row that does not wrap its text.
        await page.setViewportSize({ width: 360, height: 700 });
        await page.goto(`${here}/#/links/channel/fed`);
        await page.locator('a[href*="?channel="]').click();
        assert.match(await page.getByLabel("Feed address").inputValue(), /atom\?channel=fed/);
        assert.ok(await page.getByRole("dialog").evaluate((dialog) => dialog.scrollWidth <= dialog.clientWidth));
        await button(page, "Close").click();
        await page.getByRole("dialog").waitFor({ state: "detached" });
    }));

// Input that follows a navigation must not reach the previous view.
test("a link and a search replace the view before any further event", () =>
    withSession(here, async (page) => {
        await page.getByRole("heading", { name: "Newest links" }).waitFor();
        const headingAfterClick = async (element) => {
            element.click();
            await Promise.resolve(); // The page renders in a microtask.
            return document.querySelector("h1").textContent;
        };
        const muted = page.getByRole("link", { name: "Muted", exact: true });
        assert.equal(await muted.evaluate(headingAfterClick), "Muted authors");
        await page.getByLabel("Paste a link").fill("words");
        assert.equal(await button(page, "Search").evaluate(headingAfterClick), "Results for “words”");
    }));

test("relative times are refreshed", () =>
    withSession(here, async (page) => {
        await page.clock.install();
        await page.reload();
        await request(here, "POST", "/v1/annotations", {
            channel: "talks",
            link: "https://example.org/aged",
            text: "Old.",
        });
        const note = page.getByRole("listitem").filter({ hasText: "Old." });
        await note.getByText("just now").waitFor();
        await page.clock.fastForward("10:00");
        await note.getByText("10 minutes ago").waitFor();
    }));
