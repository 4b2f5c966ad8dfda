// A link to an Atom feed. The feed's URL contains a secret that grants read access to that feed only.
/** @import {Resource} from "../base/api.js" */
import { useResource, withQuery } from "../base/api.js";
import { CopyField, Dialog } from "../base/components.js";
import { html, useState } from "../base/library.js";
import { urlOf } from "../base/url.js";

/**
 * `filter` selects the feed's notes by one of the fields `channel`, `link`, `author` and `answers_to`.
 * @param {{filter: Query}} props
 */
export function Feed({ filter }) {
    /** @type {Resource<{address: string}>} */
    const { value } = useResource(withQuery("/v1/atom", filter));
    const [isOpen, setOpen] = useState(false);
    if (!value) return null;
    const address = urlOf(value.address);
    // A browser shows a feed as XML source, and an installed app has no address bar to copy it from.
    /** @param {Event} event */
    const open = (event) => {
        event.preventDefault();
        setOpen(true);
    };
    /** @param {() => void} close */
    const content = (
        close,
    ) => html`<p>Add this address to your feed reader. Anyone who has it can read these notes, so keep it private.</p>
        <${CopyField} label="Feed address" value=${address} />
        <p class="row end"><button type="button" onClick=${close}>Close</button></p>`;
    return html`<p><a class="quiet" href=${address} type="application/atom+xml" onClick=${open}>Atom feed</a></p>
        ${isOpen && html`<${Dialog} title="Atom feed" content=${content} onClose=${() => setOpen(false)} />`}`;
}
