// A shared worker that gives all tabs one event stream, because a browser opens at most six connections to a host.
import { openEventStream } from "./stream.js";

/** @type {Set<MessagePort>} */
const ports = new Set();

/**
 * The latest cluster state, which is sent to each tab that connects.
 * @type {unknown}
 */
let cluster = null;

openEventStream((type, data) => {
    if (type === "cluster") cluster = data;
    for (const port of ports) port.postMessage({ type, data });
});

self.addEventListener("connect", (event) => {
    const [port] = /** @type {MessageEvent} */ (event).ports;
    ports.add(port);
    port.addEventListener("message", () => ports.delete(port)); // A tab sends a message only when it closes.
    port.start();
    if (cluster) port.postMessage({ type: "cluster", data: cluster });
    // "lagged" makes the tab fetch its data again, because it may have missed events before it connected.
    port.postMessage({ type: "lagged", data: {} });
});
