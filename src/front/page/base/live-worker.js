// A shared worker that gives all tabs one event stream, because a browser opens at most six connections to a host.
import { openEventStream } from "./stream.js";

/** @type {Set<MessagePort>} */
const ports = new Set();

/**
 * The latest "cluster" and "connection" events, which are sent to each tab that connects.
 * @type {Map<string, unknown>}
 */
const latest = new Map();

const reconnect = openEventStream((type, data) => {
    if (type === "cluster" || type === "connection") latest.set(type, data);
    for (const port of ports) port.postMessage({ type, data });
});

self.addEventListener("connect", (event) => {
    const [port] = /** @type {MessageEvent} */ (event).ports;
    ports.add(port);
    port.addEventListener("message", ({ data }) => {
        if (data === "close") {
            ports.delete(port);
        } else {
            latest.clear();
            reconnect();
        }
    });
    port.start();
    for (const [type, data] of latest) port.postMessage({ type, data });
    // "lagged" makes the tab fetch its data again, because it may have missed events before it connected.
    port.postMessage({ type: "lagged", data: {} });
});
