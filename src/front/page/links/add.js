// The form for adding a link, which the Add button and the phone's share menu open.
import { getJson, withQuery } from "../base/api.js";
import { Form, fieldOf } from "../base/components.js";
import { html, useRef } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { findLink, isInvalidLink } from "./address.js";
import { useLinksContext } from "./context.js";
import { NewNoteFields, useNoteWriter } from "./write.js";

const CHECK_TIMEOUT_MS = 3000;

/** Turns the query string with which the share menu opens the page (manifest.webmanifest) into the form's route. */
export function routeSharedLink() {
    const { url, title = "", text = "" } = Object.fromEntries(new URLSearchParams(location.search));
    if (!url && !text) return;
    // Android has no field for a link, so applications put the link into the text.
    const link = url || findLink(text);
    const rest = (link ? text.replace(` (${link})`, "").replace(link, "") : text).trim();
    history.replaceState(null, "", location.pathname + hrefOf("links", "add", link, title, rest === title ? "" : rest));
}

/**
 * Throws if `link` is invalid. Without a connection, the node checks the link when it gets the note.
 * @param {string} link
 */
async function checkLink(link) {
    if (!/[.:]/.test(link)) throw new Error("Enter a link, such as https://example.org/page.");
    await getJson(withQuery("/v1/link", { link }), undefined, CHECK_TIMEOUT_MS).catch(
        (error) => isInvalidLink(error) && Promise.reject(error),
    );
}

/** @param {{link?: string, title?: string, text?: string, channel?: string}} props */
export function Add({ link = "", title, text, channel }) {
    const { canPost } = useLinksContext();
    const writeNote = useNoteWriter();
    // The form stays until the browser has opened the thread.
    const isPosted = useRef(false);
    const draftId = channel ? `add-to ${channel}` : `add ${link}`;
    if (!canPost) return html`<h1>Add a link</h1><p>You do not have write access to any channel.</p>`;
    /** @param {FormData} data */
    const submit = async (data) => {
        const entered = fieldOf(data, "link").trim();
        if (isPosted.current) return;
        await checkLink(entered);
        await writeNote(entered, data);
        isPosted.current = true;
        location.replace(hrefOf("links", "thread", entered));
    };
    return html`<h1>Add a link</h1>
        <${Form} class="card" draftId=${draftId} submit=${submit} aria-label="New link">
            <label>Link <input name="link" required inputmode="url" autocapitalize="none" autocomplete="off" autofocus=${!link} defaultValue=${link} /></label>
            <${NewNoteFields} draftId=${draftId} title=${title ?? ""} text=${text} channel=${channel} />
        <//>`;
}
