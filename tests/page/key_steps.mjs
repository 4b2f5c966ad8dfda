// Steps that the tests of Redis data share.
import { button } from "./browser.mjs";

export const cell = (page, name) => page.getByRole("cell", { name, exact: true });

/** Opens a key of the keyspace "default" in the editor. */
export async function openKey(page, key) {
    await page.goto(new URL(`#/keys/default/${encodeURIComponent(encodeURIComponent(key))}`, page.url()).href);
    await page.getByRole("region", { name: key, exact: true }).getByRole("button").first().waitFor();
}

/** Returns the texts of the cells in each row of a table's body. */
export const rowsOf = (page, name) =>
    page
        .getByLabel(name, { exact: true })
        .locator("tbody tr")
        .evaluateAll((rows) => rows.map((row) => Array.from(row.cells, (each) => each.textContent)));

/** Opens a dialog, fills in its fields and submits it. */
export async function submit(page, opener, fields, verb) {
    await button(page, opener).click();
    const dialog = page.getByRole("dialog");
    for (const [label, text] of Object.entries(fields)) await dialog.getByLabel(label).fill(text);
    await button(dialog, verb).click();
}

export async function change(page, opener, fields, verb) {
    await submit(page, opener, fields, verb);
    await page.getByRole("dialog").waitFor({ state: "detached" });
}

export async function enter(field, text) {
    await field.fill(text);
    await field.press("Enter");
}
