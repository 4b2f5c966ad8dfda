// The channel list: the channels that this node stores, followed by those that only its peers store.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ActionButton, Form, fieldOf } from "../base/components.js";
import { html, useEffect, useRef } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { useLinksContext } from "./context.js";

/** The attributes that validate a channel name in an input field. */
export const CHANNEL_NAME = {
    required: true,
    maxlength: 64,
    pattern: "[a-z0-9]([a-z0-9_.\\-]*[a-z0-9])?",
    title: "Use lowercase letters, digits, and the characters _ . - and start and end with a letter or a digit.",
};

/** @param {{selected: string | null}} props */
export function Channels({ selected }) {
    const { channels, nearby, canPost, reload } = useLinksContext();
    const { canAddChannels } = useAccess();
    const list = useRef(/** @type {HTMLElement | null} */ (null));
    // On a phone, the list scrolls sideways.
    useEffect(() => {
        list.current?.querySelector("li:has([aria-current])")?.scrollIntoView({ block: "nearest", inline: "center" });
    }, [selected]);
    /** @param {string} name */
    const subscribe = (name) => request("POST", "/v1/channels", { json: { name } }).then(reload);
    /** @param {FormData} data */
    const submit = (data) => subscribe(fieldOf(data, "name"));
    const sorted = [...channels].sort((a, b) => a.name.localeCompare(b.name));
    return html`<nav aria-labelledby="channels">
        <h2 id="channels">Channels</h2>
        <ul ref=${list}>
            ${sorted.map(
                ({ name, annotations }) => html`<li key=${name}>
                <a href=${hrefOf("links", "channel", name)} aria-current=${selected === name ? "page" : undefined}>${name}</a>
                <small>${annotations}</small></li>`,
            )}
            ${(canAddChannels ? nearby : []).map(
                (name) => html`<li key=${name}>${name}
                <${ActionButton} class="plain" action=${() => subscribe(name)}>Subscribe<//></li>`,
            )}
        </ul>
        ${canPost && html`<p><a href=${hrefOf("links", "import")}>Import a file</a></p>`}
        ${
            canAddChannels &&
            html`<details><summary>New channel</summary>
            <${Form} submit=${submit}>
                <label>Name <input name="name" ...${CHANNEL_NAME} /></label>
                <p><button>Create</button></p>
            <//>
        </details>`
        }
    </nav>`;
}
