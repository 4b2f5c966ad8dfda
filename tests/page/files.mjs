// Importing, searching and exporting annotations.
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import test from "node:test";
import { button, nodes, withSession } from "./browser.mjs";

const [here] = nodes;
const TABLE = `url,title,date,mood
https://example.org/Paxos%20Made%20Simple.pdf,A short paper,01/02/2026,happy
,No link,,
`;

async function importFile(page, name, contents) {
    await page.getByLabel("File", { exact: true }).setInputFiles({ name, mimeType: "text/plain", buffer: contents });
    await button(page, /^Import into/).click();
}

async function exportFile(page, format) {
    await page.getByLabel("Format").selectOption(format);
    const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Download").click()]);
    assert.equal(download.suggestedFilename(), `papers.${format}`);
    return readFile(await download.path());
}

test("a table is imported, found by its file name, exported and imported again", () =>
    withSession(here, async (page) => {
        await page.getByRole("link", { name: "Import a file" }).click();
        await page.getByLabel("Channel", { exact: true }).fill("papers");
        await importFile(page, "papers.csv", Buffer.from(TABLE));
        await page.getByText("Choose the order of day and month").waitFor();
        await page.getByText("Options", { exact: true }).click();
        await page.getByLabel("Dates such as").selectOption("day-first");
        await button(page, /^Import into/).click();
        await page.getByText("Nothing was imported").waitFor();
        await page.getByText('these fields are not imported: "mood"').waitFor();
        await button(page, "Accept the losses").click();
        await page.getByText("1 new, 0 updated, 0 unchanged").waitFor();
        await page.getByText("1 item could not be imported").waitFor();
        await page.getByText("Fields that were not imported: mood").waitFor();

        await page.getByLabel("Paste a link").fill("simple.pdf");
        await button(page, "Search").click();
        await page.getByRole("link", { name: "Show the notes that contain" }).click();
        await page.getByText("A short paper").waitFor();

        await page.getByRole("navigation", { name: "Channels" }).getByRole("link", { name: "papers" }).click();
        await page.getByRole("link", { name: "Export" }).click();
        const files = { json: await exportFile(page, "json"), csv: await exportFile(page, "csv") };
        assert.match(String(await exportFile(page, "html")), /<A HREF="https:\/\/example.org\/Paxos/);
        await page.goto(`${here}/#/links/import/papers`);
        for (const [format, contents] of Object.entries(files)) {
            await page.reload();
            await importFile(page, `papers.${format}`, contents);
            await page.getByText("0 new, 0 updated, 1 unchanged").waitFor();
        }
    }));

test("a table that is not UTF-8 needs its character set", () =>
    withSession(here, async (page) => {
        await page.goto(`${here}/#/links/import/cities`);
        await importFile(page, "cities.csv", Buffer.from("url,note\nhttps://example.org/,\xa3\xf3d\x9f\n", "latin1"));
        await page.getByText("line 2 is not valid UTF-8; name the character set of the file under Options").waitFor();
        await page.getByText("Options", { exact: true }).click();
        await page.getByLabel("Character set").selectOption("windows-1250");
        await button(page, /^Import into/).click();
        await page.getByRole("status").getByRole("link", { name: "cities" }).click();
        await page.getByText("\u0141\u00f3d\u017a").waitFor();
    }));
