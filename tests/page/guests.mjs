// Two guests with their own nodes: invite, join, write offline, sync without a member, ban and revoke.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import { button, confirm, nodes, request, until, withPage, withSession } from "./browser.mjs";
import { invite, moderate, noteWith, openModeration, openThread, post } from "./people_steps.mjs";

const [member] = nodes;
const LINK = "https://example.org/film";

const brusio = (...words) => promisify(execFile)(join(dirname(process.env.BRUSIO_PROGRAM), "brusio"), words);

/** Runs `brusio join`, and calls `use` with the new node's page, open at the thread. */
async function withGuest(admin, name, use) {
    const directory = process.env[`BRUSIO_GUEST_${name.toUpperCase()}`];
    const link = await invite(admin, "films", name);
    const { stdout } = await brusio("join", link, "--dir", directory, "--json");
    const token = (await readFile(join(directory, "token"), "utf8")).trim();
    await withPage(`${JSON.parse(stdout).url}#token=${token}`, async (page) => {
        await openThread(page, LINK);
        await noteWith(page, "Seen it?").waitFor();
        await use(page);
    });
}

async function whileMembersAreStopped(task) {
    await brusio("cluster", "stop", "--dir", process.env.BRUSIO_FILES);
    await task();
    await brusio("cluster", "start", "--dir", process.env.BRUSIO_FILES);
}

async function knowsOtherGuest(page) {
    const metrics = await page.evaluate(async () => (await fetch("/metrics")).text());
    return metrics.includes("\nbrusio_guest_contacts 1\n");
}

/**
 * Waits until every member and the guest `page` have received all moderation decisions made so far. Decisions spread by
 * gossip, oldest first, so this function makes one more that is visible: it hides the first note.
 */
async function awaitDecisions(page) {
    const findFirstNote = async (node) => {
        const { annotations } = await request(node, "GET", "/v1/annotations?channel=films");
        return annotations.find((note) => note.text === "Seen it?");
    };
    await request(member, "PUT", `/v1/moderation/films/hidden/${(await findFirstNote(member)).id}`);
    await Promise.all(nodes.map((node) => until(async () => (await findFirstNote(node)) === undefined)));
    await noteWith(page, "Seen it?").waitFor({ state: "detached" });
}

async function story(admin, ada, bob) {
    assert.deepEqual(await ada.getByRole("navigation", { name: "Main" }).getByRole("link").allInnerTexts(), ["Links"]);
    await ada.getByRole("banner").getByText("Ada (guest)").waitFor();
    assert.equal(await ada.getByText("Not for guests.").count(), 0);
    await post(bob, "Hello from Bob.");
    await noteWith(ada, "Hello from Bob.").getByRole("link", { name: "Bob" }).waitFor();

    await until(async () => (await knowsOtherGuest(ada)) && knowsOtherGuest(bob));
    await whileMembersAreStopped(async () => {
        await post(ada, "Written on the train.");
        await post(bob, "Buy my pills.");
        await noteWith(bob, "Written on the train.").getByText("unconfirmed").waitFor();
        await noteWith(ada, "Buy my pills.").waitFor();
        await ada.getByText("This computer is not connected").waitFor();
    });
    await openThread(admin, LINK);
    await noteWith(admin, "Written on the train.").getByRole("link", { name: "Ada" }).waitFor();

    await moderate(admin, "Buy my pills.", "Ban");
    await noteWith(ada, "Hello from Bob.").waitFor({ state: "detached" });
    await openModeration(admin, "films");
    await button(admin, "Lift ban").click();
    await noteWith(ada, "Hello from Bob.").waitFor();

    await bob.getByLabel("Your note").fill("An unsent draft.");
    await admin.getByRole("link", { name: "People" }).click();
    await confirm(admin, "Revoke Bob", "Revoke", /will lose access on all devices/);
    await admin.getByText("revoked", { exact: true }).waitFor();
    await awaitDecisions(ada);
    await openThread(admin, LINK);
    await admin.getByLabel("Channel", { exact: true }).fill("films");
    await post(admin, "Bob has left.");
    await noteWith(ada, "Bob has left.").waitFor();
    await bob.getByText("You do not have write access").waitFor();
    await bob.getByText("Your access has ended").waitFor();
    assert.equal(await bob.getByLabel("Your note").inputValue(), "An unsent draft.");
    assert.equal(await noteWith(bob, "Bob has left.").count(), 0);

    await ada.getByRole("navigation", { name: "Lists" }).getByRole("link", { name: "(you)" }).click();
    await ada.getByLabel("Your display name").fill("Ada L.");
    await button(ada, "Save").click();
    await ada.getByRole("banner").getByText("Ada L. (guest)").waitFor();
    await noteWith(admin, "Written on the train.").getByRole("link", { name: "Ada L." }).waitFor();
}

test("two guests join, sync while the members are down, and are moderated", () =>
    withSession(member, async (admin) => {
        await request(member, "POST", "/v1/annotations", { channel: "films", link: LINK, text: "Seen it?" });
        await request(member, "POST", "/v1/annotations", { channel: "staff", link: LINK, text: "Not for guests." });
        await withGuest(admin, "Ada", (ada) => withGuest(admin, "Bob", (bob) => story(admin, ada, bob)));
    }));
