// The node's stream of server-sent events.
import { urlOf } from "./url.js";

const PATH = "/v1/events";
const RETRY_MS = 3000;

/** @type {(keyof ServerEvents)[]} */
const TYPES = ["annotation", "author", "cluster", "event", "lagged", "moderation"];

/**
 * Calls `listener` for each event, and reconnects whenever the stream ends. The node does not replay missed events, so
 * each connection begins with a "lagged" event, which tells components to fetch their data again. A "connection" event
 * reports whether the stream is open. Returns a function that reconnects at once.
 * @param {ServerEventListener} listener
 */
export function openEventStream(listener) {
    /** @type {EventSource | undefined} */
    let source;
    let timer = 0;
    const connect = () => {
        clearTimeout(timer);
        source?.close();
        source = new EventSource(urlOf(PATH));
        for (const type of TYPES) source.addEventListener(type, (event) => listener(type, JSON.parse(event.data)));
        source.addEventListener("open", () => {
            listener("connection", { isOpen: true });
            listener("lagged", {});
        });
        // The browser reconnects after a network error, but not after an error status. A node returns an error status
        // while it is starting or if the user is not signed in.
        source.addEventListener("error", () => {
            listener("connection", { isOpen: false });
            if (source?.readyState === EventSource.CLOSED) timer = setTimeout(connect, RETRY_MS);
        });
    };
    connect();
    return connect;
}
