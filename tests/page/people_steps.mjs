// Steps that the tests of guests share.
import { button, POST } from "./browser.mjs";

/** Creates an invitation on an administrator's page, and returns its link. */
export async function invite(page, channel, name, role = "write") {
    await page.getByRole("link", { name: "Links" }).click();
    await page.getByRole("navigation", { name: "Channels" }).getByRole("link", { name: channel }).click();
    await page.getByRole("link", { name: "Invite" }).click();
    await page.getByLabel("Guest's name").fill(name);
    await page.getByLabel("Access").selectOption(role);
    await button(page, "Create link").click();
    return page.getByLabel("Invitation link").inputValue();
}

export async function openThread(page, link) {
    await page.getByRole("link", { name: "Links" }).click();
    await page.getByLabel("Paste a link").fill(link);
    await button(page, "Search").click();
    await page.locator(".thread").waitFor();
}

export const noteWith = (page, text) => page.getByRole("article").filter({ hasText: text });

/** Posts a note in the open thread, and waits until the node has it. */
export async function post(page, text) {
    await page.getByLabel("Your note").fill(text);
    await button(page, POST).click();
    await noteWith(page, text).filter({ hasNotText: "unsent" }).waitFor();
}

/** Presses the button `verb` ("Hide" or "Ban") of the annotation with this text, and waits until it disappears. */
export async function moderate(page, text, verb) {
    await button(noteWith(page, text), verb).click();
    await button(page.getByRole("dialog"), verb).click();
    await noteWith(page, text).waitFor({ state: "detached" });
}

export async function openModeration(page, channel) {
    await page.getByRole("link", { name: "Links" }).click();
    await page.getByRole("navigation", { name: "Channels" }).getByRole("link", { name: channel }).click();
    await page.getByRole("link", { name: "Moderation" }).click();
    await page.getByRole("heading", { name: "Banned authors" }).waitFor();
}

export async function edit(page, before, after) {
    await button(noteWith(page, before), "Edit").click();
    await page.getByRole("form", { name: "Edit note" }).getByLabel("Your note").fill(after);
    await button(page, "Save").click();
    await noteWith(page, after).getByRole("button", { name: "Edit" }).waitFor();
}

export async function remove(page, text) {
    await button(noteWith(page, text), "Delete").click();
    await button(page.getByRole("dialog"), "Delete").click();
    await noteWith(page, text).waitFor({ state: "detached" });
}

/** Returns what the page has stored in IndexedDB. */
export const storedIn = (page) =>
    page.evaluate(async () => {
        const { stored, reread } = await import("/page/offline/storage.js");
        await reread();
        return { texts: [...stored.notes.values()].map((note) => note.text).sort(), unsent: stored.outbox.length };
    });
