// A bookmarklet that opens Brusio's notes about the web page that the user is reading.
import { html } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { urlOf } from "../base/url.js";

const ROUTE_PREFIX = hrefOf("links", "page", "");

export function Bookmarklet() {
    const script = `javascript:void open(${JSON.stringify(urlOf(`/${ROUTE_PREFIX}`))}+[location.href,document.title].map(encodeURIComponent).join("/"))`;
    return html`<p class="quiet bookmark">Drag this button to your bookmarks bar: <a class="button" href=${script} onClick=${(event) => event.preventDefault()}>View in Brusio</a>
        It opens the notes on the page that you are reading.</p>`;
}
