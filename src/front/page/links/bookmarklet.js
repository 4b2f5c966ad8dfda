// A bookmarklet that opens Brusio's annotations about the web page that the user is reading.
import { html } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { urlOf } from "../base/url.js";

const THREAD_PREFIX = hrefOf("links", "thread", "");

export function Bookmarklet() {
    const script = `javascript:void open(${JSON.stringify(urlOf(`/${THREAD_PREFIX}`))}+encodeURIComponent(location.href))`;
    return html`<p class="quiet bookmark">Drag this button to your bookmarks bar: <a class="button" href=${script} onClick=${(event) => event.preventDefault()}>View in Brusio</a>
        It opens the annotations on the page that you are reading.</p>`;
}
