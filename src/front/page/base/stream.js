// The node's stream of server-sent events.
import { urlOf } from "./url.js";

const PATH = "/v1/events";
const RETRY_MS = 3000;

/** @type {(keyof ServerEvents)[]} */
const TYPES = ["annotation", "cluster", "event", "lagged"];

/**
 * Calls `listener` for each event, and reconnects whenever the stream ends. The node does not replay missed events, so
 * each connection begins with a "lagged" event, which tells components to fetch their data again.
 * @param {ServerEventListener} listener
 */
export function openEventStream(listener) {
    const source = new EventSource(urlOf(PATH));
    for (const type of TYPES) source.addEventListener(type, (event) => listener(type, JSON.parse(event.data)));
    source.addEventListener("open", () => listener("lagged", {}));
    // The browser reconnects after a network error, but not after an error status. A node returns an error status while
    // it is starting or if the user is not signed in.
    source.addEventListener("error", () => {
        if (source.readyState === EventSource.CLOSED) setTimeout(() => openEventStream(listener), RETRY_MS);
    });
}
