// A bookmark that opens the thread of the page that one is reading.
import { html } from "../base/library.js";
import { placeOf } from "../base/place.js";
import { urlOf } from "../base/url.js";

const START = placeOf("links", "thread", "");

export function Bookmarklet() {
    const script = `javascript:void open(${JSON.stringify(urlOf(`/${START}`))}+encodeURIComponent(location.href))`;
    const stay = (event) => event.preventDefault();
    return html`<p class="quiet bookmark">Drag this to your bookmarks: <a class="button" href=${script} onClick=${stay}>What do they say?</a>
        On any page, it opens what people say of it.</p>`;
}
