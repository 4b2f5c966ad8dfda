// Delivers server-sent events to the components that subscribe to them.
import { useEffect, useRef } from "./library.js";
import { openEventStream } from "./stream.js";
import { urlOf } from "./url.js";

/** @type {Set<ServerEventListener>} */
const listeners = new Set();
let isConnected = false;

/** @type {ServerEventListener} */
const dispatch = (type, data) => {
    for (const listener of listeners) listener(type, data);
};

/** Connects to the shared worker. In a browser without shared workers, each tab opens its own event stream. */
function connect() {
    if (isConnected) return;
    isConnected = true;
    if (!("SharedWorker" in window)) {
        openEventStream(dispatch);
        return;
    }
    const { port } = new SharedWorker(urlOf("/page/base/live-worker.js"), { type: "module", name: "brusio" });
    port.addEventListener("message", ({ data }) => dispatch(data.type, data.data));
    port.start();
    addEventListener("pagehide", () => port.postMessage("close"));
    addEventListener("pageshow", (event) => event.persisted && location.reload());
}

/**
 * Calls `listener` for each event of a type while the component is mounted.
 * @template {keyof ServerEvents} Type
 * @param {Type} type
 * @param {(data: ServerEvents[Type]) => void} listener
 */
export function useEvent(type, listener) {
    const latest = useRef(listener);
    latest.current = listener;
    useEffect(() => {
        /** @type {ServerEventListener} */
        const filter = (received, data) => {
            if (received === type) latest.current(/** @type {ServerEvents[Type]} */ (data));
        };
        listeners.add(filter);
        connect();
        return () => {
            listeners.delete(filter);
        };
    }, [type]);
}
