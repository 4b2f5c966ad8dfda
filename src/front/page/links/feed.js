// A link to an Atom feed. The feed's URL contains a secret that grants read access to that feed only.
/** @import {Resource} from "../base/api.js" */
import { useResource, withQuery } from "../base/api.js";
import { html } from "../base/library.js";
import { urlOf } from "../base/url.js";

/**
 * `filter` selects the feed's notes by one of the fields `channel`, `link`, `author` and `answers_to`.
 * @param {{filter: Query}} props
 */
export function Feed({ filter }) {
    /** @type {Resource<{address: string}>} */
    const { value } = useResource(withQuery("/v1/atom", filter));
    if (!value) return null;
    return html`<p><a class="quiet" href=${urlOf(value.address)} type="application/atom+xml">Atom feed</a></p>`;
}
