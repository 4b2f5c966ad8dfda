// The list of tags, and the form field that completes them.
import { html, useMemo, useRef, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { listTags, select } from "../offline/query.js";
import { fold } from "../offline/search.js";
import { useLinksContext } from "./context.js";

const SIDEBAR_TAGS_MAX = 20;
const LISTED_TAGS_MAX = 1000;
const SUGGESTIONS_MAX = 6;

/** @param {string | null} [channel] */
function useTags(channel) {
    const { notes } = useLinksContext();
    return useMemo(() => listTags(select(notes, { channel })), [notes, channel]);
}

/** @param {{tags: Tag[], channel?: string | null}} props */
function TagCloud({ tags, channel }) {
    const sorted = [...tags].sort((a, b) => a.name.localeCompare(b.name));
    return html`<ul class="tags">${sorted.map(
        ({ name, annotations }) =>
            html`<li key=${name}><a href=${hrefOf("links", "tag", name, ...(channel ? [channel] : []))}>${name}</a> <small>${annotations}</small></li>`,
    )}</ul>`;
}

/** @param {{channel: string | null}} props */
export function FrequentTags({ channel }) {
    const tags = useTags(channel);
    if (tags.length === 0) return null;
    return html`<section class="frequent"><h2>Tags</h2>
        <${TagCloud} tags=${tags.slice(0, SIDEBAR_TAGS_MAX)} channel=${channel} /></section>`;
}

export function Tags() {
    const tags = useTags().slice(0, LISTED_TAGS_MAX);
    return html`<h1>Tags</h1>
        ${tags.length === 0 ? html`<p>No note has a tag yet.</p>` : html`<${TagCloud} tags=${tags} />`}`;
}

/**
 * A field for comma-separated tags. It suggests the most frequent tags that start like the last one.
 * @param {{tags: string[]}} props
 */
export function TagsField({ tags }) {
    const known = useTags();
    const field = useRef(/** @type {HTMLInputElement | null} */ (null));
    const [text, setText] = useState("");
    // Resetting the form changes the field without an input event.
    const entered = (field.current?.value === text ? text : "").split(",").map((tag) => tag.trim());
    const start = fold(entered.at(-1) ?? "").replace(/^#/, "");
    const suggestions = known.filter(({ name }) => start && fold(name).startsWith(start) && !entered.includes(name));
    /** @param {string} name */
    const complete = (name) => {
        if (!field.current) return;
        field.current.value = [...entered.slice(0, -1), name, ""].join(", ");
        field.current.dispatchEvent(new Event("input", { bubbles: true }));
        field.current.focus();
    };
    const buttons = suggestions
        .slice(0, SUGGESTIONS_MAX)
        .map(({ name }) => html`<button key=${name} type="button" onClick=${() => complete(name)}>${name}</button>`);
    return html`<label>Tags <input name="tags" ref=${field} placeholder="Separate tags with commas" autocapitalize="none" autocomplete="off" defaultValue=${tags.join(", ")} onInput=${(event) => setText(event.currentTarget.value)} /></label>
        ${buttons.length > 0 && html`<div class="row suggestions" role="group" aria-label="Suggestions">${buttons}</div>`}`;
}
