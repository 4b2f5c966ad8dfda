// Serves the page and its only route, POST /sync. The backend has no state, and its token never reaches a phone.

import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { extname } from "node:path";
import { Bookings, isId } from "./bookings.mjs";
import { EDITS_PER_REQUEST_MAX } from "./public/rules.mjs";

const REQUEST_BYTES_MAX = 64 * 1024;
const PUBLIC = new URL("public/", import.meta.url);
const DEXIE = new URL("../../tools/npm/node_modules/dexie/dist/modern/dexie.min.mjs", import.meta.url);
const FILES = new Map(readdirSync(PUBLIC).map((name) => [`/${name}`, new URL(name, PUBLIC)]));
FILES.set("/", new URL("index.html", PUBLIC)).set("/dexie.mjs", DEXIE);
/** @type {Record<string, string>} */
const TYPES = { ".html": "text/html", ".css": "text/css", ".mjs": "text/javascript" };

/** @typedef {import("node:http").IncomingMessage} Incoming */
/** @typedef {{status: number, type?: string, body: string | Buffer}} Reply */

/**
 * The phone shows only this field, so that it can tell the backend's messages from a proxy's page.
 * @param {number} status
 * @param {string} problem
 * @returns {Reply}
 */
const failure = (status, problem) => ({ status, type: "application/json", body: JSON.stringify({ problem }) });

/**
 * Throws if the request is malformed.
 * @param {Incoming} request
 * @returns {Promise<SyncRequest>}
 */
async function parse(request) {
    // A page of another site cannot send this type.
    if (request.headers["content-type"] !== "application/json") throw new Error("it must be application/json");
    if (Number(request.headers["content-length"] ?? Infinity) > REQUEST_BYTES_MAX) {
        throw new Error(`it needs a Content-Length of at most ${REQUEST_BYTES_MAX}`);
    }
    let text = "";
    for await (const chunk of request.setEncoding("utf8")) text += chunk;
    const { phone, cursor = "", edits } = JSON.parse(text);
    if (!isId(phone) || typeof cursor !== "string") throw new Error("its phone or cursor is invalid");
    if (!Array.isArray(edits) || edits.length > EDITS_PER_REQUEST_MAX || !edits.every((edit) => isId(edit?.id))) {
        throw new Error(`it needs a list of at most ${EDITS_PER_REQUEST_MAX} edits with ids`);
    }
    return { phone, cursor: cursor || undefined, edits };
}

/**
 * @param {Bookings} bookings
 * @param {Incoming} request
 * @returns {Promise<Reply>}
 */
async function route(bookings, request) {
    const [path] = String(request.url).split("?");
    const file = request.method === "GET" && FILES.get(path);
    if (file) return { status: 200, type: TYPES[extname(file.pathname)], body: readFileSync(file) };
    if (request.method !== "POST" || path !== "/sync") return { status: 404, body: "There is no such page." };
    return parse(request).then(
        async (sync) => ({ status: 200, type: "application/json", body: JSON.stringify(await bookings.sync(sync)) }),
        (error) => failure(400, `The request is malformed: ${error.message}.`),
    );
}

/**
 * Listens on the loopback interface. Port 0 selects a free port.
 * @param {{port: number, urls: string[], token: string}} options
 */
export async function serve({ port, urls, token }) {
    const bookings = new Bookings(urls, token);
    const server = createServer(async (request, response) => {
        /** @type {Reply} */
        const reply = await route(bookings, request).catch((error) => failure(503, error.message));
        response.writeHead(reply.status, {
            "Content-Type": `${reply.type ?? "text/plain"}; charset=utf-8`,
            "X-Seat-Map": "1",
        });
        response.end(reply.body);
    });
    await once(server.listen(port, "127.0.0.1"), "listening");
    const address = /** @type {import("node:net").AddressInfo} */ (server.address());
    return { server, url: `http://127.0.0.1:${address.port}` };
}
