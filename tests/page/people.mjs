// A guest without a node of their own: invitation, access, moderation, a second device, and deletion of a channel.
import assert from "node:assert/strict";
import test from "node:test";
import { button, confirm, nodes, POST, request, withPage, withSession } from "./browser.mjs";
import { invite, moderate, noteWith, openModeration, openThread, post } from "./people_steps.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [here] = nodes;
const LINK = "https://example.org/novel";

async function accept(guest) {
    await button(guest, "Accept invitation").click();
    assert.match(await guest.getByLabel("Your token").inputValue(), /^brusio_person_/);
    await expectUsable(guest);
    await guest.getByRole("link", { name: "Continue" }).click();
    await guest.getByRole("banner").getByText("Ada (guest)").waitFor();
}

async function hideAndShow(admin, guest) {
    await openThread(admin, LINK);
    await moderate(admin, "Spoiler", "Hide");
    await noteWith(guest, "Spoiler").waitFor({ state: "detached" });
    await openModeration(admin, "books");
    await admin.getByRole("list", { name: "Hidden notes" }).getByText("Spoiler").waitFor();
    await expectUsable(admin);
    await button(admin, "Show again").click();
    await noteWith(guest, "Spoiler").waitFor();
}

async function banAndLift(admin, guest) {
    await openThread(admin, LINK);
    await moderate(admin, "Spoiler", "Ban");
    await noteWith(guest, "A fine book.").waitFor({ state: "detached" });
    await guest.getByText("A moderator has banned you from the channel books.").waitFor();
    const thread = guest.url();
    await guest.goto(await invite(admin, "books", "Ada again"));
    await button(guest, "Accept invitation").click();
    await guest.getByRole("alert").getByText("A moderator has banned you").waitFor();
    await guest.goto(thread);
    await button(admin, "Cancel invitation").click();
    await openModeration(admin, "books");
    await button(admin, "Lift ban").click();
    await noteWith(guest, "A fine book.").waitFor();
}

async function useSecondDevice(admin) {
    await admin.getByRole("link", { name: "People" }).click();
    await button(admin, "Manage Ada").click();
    await button(admin, "Create a link for another device").click();
    const link = await admin.getByRole("list", { name: "Guests" }).getByLabel("Invitation link").inputValue();
    await expectUsable(admin);
    await withPage(link, async (device) => {
        await accept(device);
        await openThread(device, LINK);
        await button(noteWith(device, "Spoiler"), "Edit").waitFor();
    });
}

async function visitAsGuest(admin, guest) {
    await guest.getByRole("heading", { name: "You are invited to books" }).waitFor();
    await expectUsable(guest);
    await accept(guest);
    const linksIn = (name) => guest.getByRole("navigation", { name }).getByRole("link");
    await guest.getByText("A fine book.").waitFor();
    assert.deepEqual(await linksIn("Main").allInnerTexts(), ["Links"]);
    assert.deepEqual(await linksIn("Channels").allInnerTexts(), ["books", "Import a file"]);
    assert.ok((await linksIn("Channels").first().boundingBox()).y < PHONE.viewport.height / 2);
    assert.ok((await guest.getByText("A fine book.").boundingBox()).y < PHONE.viewport.height / 2);
    await openThread(guest, LINK);
    await post(guest, "Spoiler: it ends.");
    assert.equal(await guest.getByText(/^(Hide|Ban|Not for guests\.)$/).count(), 0);
    await expectUsable(guest);

    await hideAndShow(admin, guest);
    await banAndLift(admin, guest);
    await useSecondDevice(admin);

    await admin.getByLabel("New access").selectOption("read");
    await button(admin, "Change access").click();
    await button(guest, POST).waitFor({ state: "detached" });
    await admin.getByText("books (read)").waitFor();
    assert.equal(await admin.getByLabel("New access").inputValue(), "read");
    await confirm(admin, "Revoke Ada", "Revoke", /will lose access on all devices/);
    await admin.getByText("revoked", { exact: true }).waitFor();
    await guest.getByRole("heading", { name: "Sign in to Brusio" }).waitFor();
    await guest.getByText("An administrator has revoked your access").waitFor();

    await button(admin, "Readmit Ada").click();
    await button(admin, "Invite again").click();
    const guests = admin.getByRole("list", { name: "Guests" });
    await guest.goto(await guests.getByLabel("Invitation link").inputValue());
    await accept(guest);
    await openThread(guest, LINK);
    await button(noteWith(guest, "Spoiler"), "Edit").waitFor();
}

test("a guest accepts an invitation in the browser, and an administrator moderates the channel", () =>
    withSession(here, async (admin) => {
        await request(here, "POST", "/v1/annotations", { channel: "books", link: LINK, text: "A fine book." });
        await request(here, "POST", "/v1/annotations", { channel: "staff", link: LINK, text: "Not for guests." });
        const cancelled = await invite(admin, "books", "Nobody");
        await button(admin, "Cancel invitation").click();
        await admin.getByText("Unused invitations").waitFor({ state: "detached" });
        const link = await invite(admin, "books", "Ada");
        await withPage(link, (guest) => visitAsGuest(admin, guest), PHONE);
        for (const invalid of [cancelled, link, link.slice(0, link.indexOf("=") + 9)])
            await withPage(invalid, (page) => page.getByText("This invitation is not valid").waitFor());

        await admin.goto(`${here}/#/links/channel/books`);
        await confirm(admin, "Delete channel", "Delete", /cannot be undone/);
        const channels = admin.getByRole("navigation", { name: "Channels" });
        await channels.getByRole("link", { name: "books" }).waitFor({ state: "detached" });
    }));
