// Downloads a channel as a file.
import { FILE_TIMEOUT_MS, getJson, request, withQuery } from "../base/api.js";
import { Form, fieldOf, Select } from "../base/components.js";
import { html } from "../base/library.js";
import { collectionOf, itemsOf } from "./collection.js";

/** The keys are file extensions. */
const FORMATS = {
    json: "Web Annotations (JSON): complete, with signatures",
    html: "Bookmarks for a browser (HTML): without the structure of threads",
    csv: "Table (CSV): everything except signatures",
    emulecollection: "eMule collection: only ed2k links, at most 1,024",
};

const DOWNLOAD_START_MS = 60000;

/** @param {string} channel */
async function fetchDocument(channel) {
    const pages = [];
    /** @type {string | undefined} */
    let path = withQuery("/v1/annotations/export", { channel });
    while (path) {
        /** @type {AnnotationDocument} */
        const page = await getJson(path);
        pages.push(itemsOf(page) ?? []);
        path = page.next;
    }
    return new Blob([JSON.stringify(collectionOf(`urn:brusio:channel:${channel}`, pages.flat()), null, 2)]);
}

/**
 * @param {string} channel
 * @param {string} extension
 */
async function fetchFile(channel, extension) {
    if (extension === "json") return fetchDocument(channel);
    const format = extension === "html" ? "bookmarks" : extension;
    return (
        await request("GET", withQuery("/v1/annotation-files", { channel, format }), { timeoutMs: FILE_TIMEOUT_MS })
    ).blob();
}

/** @param {{channel: string}} props */
export function Export({ channel }) {
    /** @param {FormData} data */
    const submit = async (data) => {
        const extension = fieldOf(data, "format");
        const href = URL.createObjectURL(await fetchFile(channel, extension));
        Object.assign(document.createElement("a"), { href, download: `${channel}.${extension}` }).click();
        setTimeout(() => URL.revokeObjectURL(href), DOWNLOAD_START_MS);
    };
    return html`<h1>Export ${channel}</h1>
        <${Form} class="card" submit=${submit}>
            <${Select} label="Format" name="format" options=${FORMATS} />
            <p><button class="primary">Download</button></p>
        <//>`;
}
