// The list of tags, with the number of notes that have each tag.
/** @import {Resource} from "../base/api.js" */
import { useResource, withQuery } from "../base/api.js";
import { Pending } from "../base/components.js";
import { html } from "../base/library.js";
import { useAnnotationChanges } from "../base/live.js";
import { hrefOf } from "../base/route.js";

const SIDEBAR_TAGS_MAX = 20;

/** @typedef {{name: string, annotations: number}} Tag */

/** @param {string | null} [channel] */
function useTags(channel) {
    /** @type {Resource<{tags: Tag[]}>} */
    const resource = useResource(withQuery("/v1/tags", { channel }));
    useAnnotationChanges(resource.reload);
    return resource;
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
    const { value } = useTags(channel);
    if (!value?.tags.length) return null;
    return html`<section class="frequent"><h2>Tags</h2>
        <${TagCloud} tags=${value.tags.slice(0, SIDEBAR_TAGS_MAX)} channel=${channel} /></section>`;
}

export function Tags() {
    const { value, error, reload } = useTags();
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`<h1>Tags</h1>
        ${value.tags.length === 0 ? html`<p>No note has a tag yet.</p>` : html`<${TagCloud} tags=${value.tags} />`}`;
}
