// Checks that the current view passes the accessibility rules of axe and fits the window.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const axe = readFileSync(new URL("../../tools/npm/node_modules/axe-core/axe.min.js", import.meta.url), "utf8");

export const PHONE = { viewport: { width: 360, height: 700 }, isMobile: true, hasTouch: true };

export async function expectUsable(page) {
    await page.evaluate(axe);
    const { violations } = await page.evaluate(() => window.axe.run());
    const found = violations.map(
        ({ id, help, nodes: places }) => `${id}: ${help}: ${places.map((place) => place.html).join("\n")}`,
    );
    assert.deepEqual(found, [], page.url());
    const tooWide = await page.evaluate(
        () => document.documentElement.scrollWidth > document.documentElement.clientWidth,
    );
    assert.equal(tooWide, false, `${page.url()} is wider than the window`);
}
