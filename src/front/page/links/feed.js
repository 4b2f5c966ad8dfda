// An Atom feed for feed readers: its address has a key that reads this feed and nothing else.
import { useAnswer, withArguments } from "../base/api.js";
import { html } from "../base/library.js";
import { urlOf } from "../base/url.js";

/** `of` names a channel, a link, an author, or whom the answers are for. */
export function Feed({ of }) {
    const { value } = useAnswer(withArguments("/v1/atom", of));
    if (!value) return null;
    return html`<p><a class="quiet" href=${urlOf(value.address)} type="application/atom+xml">Atom feed</a></p>`;
}
