// Links: threads, channels, search, newest, mute. Another user writes at the roaming peer.
import assert from "node:assert/strict";
import test from "node:test";
import { between } from "./between.mjs";
import { ask, button, nodes, token, until, withPage, withSession } from "./browser.mjs";

const [here] = nodes;
const there = nodes.at(-1);
const say = (fields) => ask(there, "POST", "/v1/annotations", fields);

const show = async (page, text) => {
    await page.getByLabel("Paste a link").fill(text);
    await button(page, "Show").click();
};

test("a thread has ratings and answers of others, first tentative and then stable", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/thread";
        const { annotation } = await say({ channel: "talks", link, text: "Too long.", rating: 3 });
        await show(page, `${link}?utm_source=x#part`);
        await page.getByText("Too long.").waitFor();
        const channel = page
            .getByRole("textbox", { name: "Channel" })
            .or(page.getByRole("combobox", { name: "Channel" }));
        assert.equal(await channel.inputValue(), "talks");
        await page.getByLabel("Your note").fill("Just right.");
        await page.getByLabel("4", { exact: true }).check();
        await button(page, "Write").click();
        await page.getByText("3.5 of 5, 2 votes").waitFor();
        await page.getByText("stable").nth(1).waitFor();
        const note = page.locator(`[id="${annotation.id}"]`);
        await button(note, "Answer").click();
        await note.getByLabel("Your answer").fill("Skip the middle.");
        await note.getByLabel("Your answer").press("Control+Enter");
        await page.getByRole("list", { name: "Answers" }).getByText("Skip the middle.").waitFor();
    }));

test("one's own notes are changed and deleted", () =>
    withSession(here, async (page) => {
        await show(page, "example.org/own");
        await page.getByLabel("Your note").fill("frist");
        await page.getByLabel("Tags").fill("a, b");
        await button(page, "Write").click();
        await button(page, "Change").click();
        await page.getByRole("form", { name: "Change your note" }).getByLabel("Your note").fill("first");
        await button(page, "Save").click();
        await page.getByText("first", { exact: true }).waitFor();
        assert.deepEqual(await page.getByRole("list", { name: "Tags" }).getByRole("listitem").allInnerTexts(), [
            "a",
            "b",
        ]);
        await button(page, "Delete").click();
        await button(page.getByRole("dialog"), "Delete").click();
        await page.getByText("Nobody has said anything of this link yet.").waitFor();
    }));

test("notes are found by channel, by their words and as the newest, page by page", () =>
    withSession(here, async (page) => {
        for (let i = 0; i < 35; i++)
            await say({ channel: "many", link: `https://example.org/${i}`, text: `number ${i}` });
        await until(async () => (await ask(here, "GET", "/v1/annotations?channel=many")).total === 35);
        await page.getByRole("link", { name: "many", exact: true }).first().click();
        await page.getByRole("heading", { name: "many" }).waitFor();
        const notes = page.getByRole("list", { name: "Notes" }).getByText(/^number \d+$/);
        await notes.nth(29).waitFor();
        assert.equal(await notes.count(), 30);
        await button(page, "Show more").click();
        await notes.nth(34).waitFor();
        await show(page, "number 17");
        await page.getByRole("heading", { name: "Notes with" }).waitFor();
        await notes.first().waitFor();
        assert.deepEqual(await notes.allInnerTexts(), ["number 17"]);
        await page.getByRole("link", { name: "Newest", exact: true }).click();
        await page.getByRole("heading", { name: "Newest notes" }).waitFor();
        await page.getByText("number 34").waitFor();
    }));

test("whom one mutes is not seen, until that is taken back", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/muted";
        await say({ channel: "talks", link, text: "Buy my pills." });
        await show(page, link);
        await button(page, "Mute").click();
        await page.getByText("1 note by people whom you muted.").waitFor();
        assert.equal(await page.getByText("Buy my pills.").count(), 0);
        await page.getByRole("link", { name: "Muted", exact: true }).click();
        await page.locator(".person").filter({ hasNotText: "(you)" }).click();
        await button(page, "Unmute").click();
        await button(page, "Mute").waitFor();
        await show(page, link);
        await page.getByText("Buy my pills.").waitFor();
    }));

test("what people wrote stays text, and only links for browsers and eMule are clickable", () =>
    withSession(here, async (page) => {
        const evil = '<img src="x" onerror="document.title=1">';
        const file = `ed2k://|file|${encodeURIComponent(evil)}.avi|1000|0123456789abcdef0123456789abcdef|/`;
        await say({ channel: "evil", link: file, text: evil, tags: [evil.slice(0, 60)] });
        await say({ channel: "evil", link: "javascript:alert(1)", text: "a script" });
        await show(page, file);
        await page.locator(".text").getByText(evil, { exact: true }).waitFor();
        assert.equal(await page.locator("main img").count(), 0);
        assert.match(await page.getByRole("heading", { level: 1 }).getByRole("link").getAttribute("href"), /^ed2k:/);
        await show(page, "javascript:alert(1)");
        await page.getByText("a script").waitFor();
        assert.equal(await page.getByRole("heading", { level: 1 }).getByRole("link").count(), 0);
    }));

test("who warns of a fake file is heard first", () =>
    withSession(here, async (page) => {
        const link = "ed2k://|file|film.avi|2000|00112233445566778899aabbccddeeff|/";
        await say({ channel: "films", link, text: "Great film.", rating: 5 });
        await say({ channel: "films", link, text: "Not what it says.", tags: ["fake"] });
        await show(page, link);
        await page.getByText("1 person says that this is fake or corrupt.").waitFor();
        await page.getByText("Great film.").waitFor();
        assert.equal(await page.locator(".text").first().innerText(), "Not what it says.");
    }));

test("the bookmarklet opens the thread of the page that one reads", () =>
    withSession(here, async (page, context) => {
        const script = await page.getByRole("link", { name: "What do they say?" }).getAttribute("href");
        await page.goto(`${there}/page/preact-is-not-here?a=b`);
        const [opened] = await Promise.all([
            context.waitForEvent("page"),
            page.evaluate(script.slice("javascript:".length)),
        ]);
        await opened.getByText("Nobody has said anything of this link yet.").waitFor();
        assert.match(await opened.locator(".address").innerText(), /preact-is-not-here\?a=b$/);
    }));

test("what others write while the page opens is not missed", () => {
    const held = [];
    const meddle = (_, next) => held.push(next);
    return between(here, "/v1/events", meddle, (address) =>
        withPage("about:blank", async (page) => {
            await page.addInitScript(() => delete window.SharedWorker);
            await page.goto(`${address}/#token=${token}`);
            await page.getByRole("heading", { level: 2 }).first().waitFor();
            await ask(here, "POST", "/v1/annotations", {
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

test("what others write is new until one has seen it, answers most of all", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/new";
        await page.getByText("Unread", { exact: true }).waitFor();
        const asked = await ask(here, "POST", "/v1/annotations", { channel: "talks", link, text: "Is it good?" });
        await page.getByRole("heading", { level: 2 }).getByText("example.org/new").waitFor();
        // The other user's node may not have the question yet.
        await say({ channel: "talks", link, text: "It is.", replies_to: asked.annotation.id });
        await page.getByRole("link", { name: "Unread (1)" }).click();
        await page.getByRole("heading", { name: "New to you" }).waitFor();
        await page.getByRole("listitem").filter({ hasText: "It is." }).getByText("an answer").waitFor();
        await page.getByRole("link", { name: "Answers to you (1)" }).click();
        await page.getByRole("heading", { name: "Answers to you" }).waitFor();
        await page.getByRole("heading", { level: 2 }).getByRole("link", { name: "example.org/new" }).click();
        await page.getByRole("list", { name: "Answers" }).getByText("It is.").waitFor();
        await page.getByText("Unread", { exact: true }).waitFor();
        await page.getByText("Answers to you", { exact: true }).waitFor();
    }));

test("people have names, which they give themselves", () =>
    withSession(here, async (page) => {
        await ask(there, "PUT", "/v1/authors/name", { name: "Anna <i>" });
        const link = "https://example.org/names";
        await say({ channel: "talks", link, text: "by Anna" });
        await until(async () => {
            const { annotations } = await ask(here, "GET", `/v1/annotations?link=${link}`);
            return annotations[0]?.author_name === "Anna <i>";
        });
        await show(page, link);
        await page.getByRole("link", { name: "Anna <i>" }).waitFor();
        await page.getByRole("link", { name: "Give yourself a name" }).click();
        await page.getByLabel("Your name").fill("Bruno");
        await button(page, "Save").click();
        await page.getByRole("heading", { level: 1 }).getByText("Bruno").waitFor();
        await show(page, "https://example.org/names");
        await page.getByLabel("Your note").fill("by Bruno");
        await button(page, "Write").click();
        await page.getByRole("list", { name: "Notes" }).getByRole("link", { name: "Bruno" }).waitFor();
    }));

test("a channel, a link, an author and answers each have a feed that needs no session", () =>
    withSession(here, async (page) => {
        const link = "https://example.org/fed";
        const { annotation } = await ask(here, "POST", "/v1/annotations", { channel: "fed", link, text: "to be fed" });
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
    }));

test("a time grows older while one looks at it", () =>
    withSession(here, async (page) => {
        await page.clock.install();
        await page.reload();
        await ask(here, "POST", "/v1/annotations", {
            channel: "talks",
            link: "https://example.org/aged",
            text: "Old.",
        });
        const note = page.getByRole("listitem").filter({ hasText: "Old." });
        await note.getByText("just now").waitFor();
        await page.clock.fastForward("10:00");
        await note.getByText("10 minutes ago").waitFor();
    }));
