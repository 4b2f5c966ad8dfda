// Checks every view with axe in light mode, in dark mode and on a phone, and tests keyboard-only use.
import test from "node:test";
import { nodes, openSection, request, token, withPage, withSession } from "./browser.mjs";
import { expectUsable, PHONE } from "./usable.mjs";

const [here] = nodes;
const LINK = "https://example.org/accessible";

for (const [name, options] of Object.entries({
    "in light mode": {},
    "in dark mode": { colorScheme: "dark" },
    "on a phone": PHONE,
}))
    test(`every view is usable ${name}`, async () => {
        await request(here, "POST", "/v1/annotations", {
            channel: "general",
            link: LINK,
            text: name,
            rating: 3,
            tags: ["tag"],
        });
        await withPage(
            here,
            async (page) => {
                await page.getByLabel("Token", { exact: true }).waitFor();
                await expectUsable(page);
            },
            options,
        );
        await withSession(
            here,
            async (page) => {
                await page.getByText(name, { exact: true }).first().waitFor();
                await expectUsable(page);
                await page.getByRole("link", { name: "example.org/accessible" }).first().click();
                await page.getByRole("button", { name: "Post" }).waitFor();
                await expectUsable(page);
                await page.getByRole("link", { name: "Cluster" }).click();
                await page.getByText("Show as a table").click();
                await expectUsable(page);
                await openSection(page, "Tokens");
                await page.getByText("Create a token").click();
                await expectUsable(page);
                await openSection(page, "Nodes");
                await page.getByRole("heading", { name: "Node 1" }).waitFor();
                await expectUsable(page);
                await page.getByRole("button", { name: "Start drill on node 1" }).click();
                await page.getByRole("dialog").getByText("Node 1 will close its Redis connections").waitFor();
                await expectUsable(page);
                await page.getByRole("button", { name: "Cancel" }).press("Enter");
                await page.waitForFunction(() => document.activeElement.ariaLabel === "Start drill on node 1");
                await page.getByRole("link", { name: "Keys" }).click();
                await page.getByRole("link", { name: "New key" }).click();
                await page.getByLabel("Value").waitFor();
                await expectUsable(page);
            },
            options,
        );
    });

test("an annotation can be written with only the keyboard", () =>
    withPage(here, async (page) => {
        await page.getByLabel("Token", { exact: true }).waitFor();
        await page.keyboard.type(token);
        await page.keyboard.press("Enter");
        await page.getByRole("heading", { name: "Newest links" }).waitFor();
        await page.keyboard.press("/");
        await page.keyboard.type("https://example.org/keyboard");
        await page.keyboard.press("Enter");
        await page.getByText("This link has no notes").waitFor();
        for (let i = 0; i < 20; i++) {
            if (
                await page.evaluate(
                    () =>
                        document.activeElement.getAttribute("name") === "text" &&
                        document.activeElement.tagName === "TEXTAREA",
                )
            )
                break;
            await page.keyboard.press("Tab");
        }
        await page.keyboard.type("without a mouse");
        await page.keyboard.press("Control+Enter");
        await page.getByRole("list", { name: "Notes" }).getByText("without a mouse").waitFor();
    }));
