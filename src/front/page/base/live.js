// Delivers server-sent events to the components that subscribe to them.
import { useEffect, useRef } from "./library.js";
import { openEventStream } from "./stream.js";
import { urlOf } from "./url.js";

/** @type {Set<ServerEventListener>} */
const listeners = new Set();

/** @type {(() => void) | null} */
let reconnect = null;

/** @type {ClusterNode[]} */
let nodes = [];

/** The nodes in the last "cluster" event. The first one can arrive before any component has subscribed. */
export const latestNodes = () => nodes;

/** @type {ServerEventListener} */
const dispatch = (type, data) => {
    if (type === "cluster") nodes = /** @type {ClusterState} */ (data).nodes;
    for (const listener of listeners) listener(type, data);
};

/**
 * Connects to the shared worker. In a browser without shared workers, each tab opens its own event stream. Returns a
 * function that reopens the stream.
 */
function connect() {
    if (!("SharedWorker" in window)) return openEventStream(dispatch);
    const { port } = new SharedWorker(urlOf("/page/base/live-worker.js"), { type: "module", name: "brusio" });
    port.addEventListener("message", ({ data }) => dispatch(data.type, data.data));
    port.start();
    addEventListener("pagehide", () => port.postMessage("close"));
    addEventListener("pageshow", (event) => event.persisted && location.reload());
    return () => port.postMessage("reconnect");
}

/**
 * Delivers an event that this tab has caused to its components, without waiting for the node.
 * @template {keyof ServerEvents} Type
 * @param {Type} type
 * @param {ServerEvents[Type]} data
 */
export const announce = (type, data) => dispatch(type, data);

/** Call this after signing in or out. The node filters a stream by the session in which the stream was opened. */
export function restartEvents() {
    reconnect ??= connect();
    reconnect();
}

/**
 * Calls `listener` for each event of a type. Returns a function that ends the subscription.
 * @template {keyof ServerEvents} Type
 * @param {Type} type
 * @param {(data: ServerEvents[Type]) => void} listener
 */
export function onEvent(type, listener) {
    /** @type {ServerEventListener} */
    const filter = (received, data) => {
        if (received === type) listener(/** @type {ServerEvents[Type]} */ (data));
    };
    listeners.add(filter);
    return () => {
        listeners.delete(filter);
    };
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
        reconnect ??= connect();
        return onEvent(type, (data) => latest.current(data));
    }, [type]);
}

/**
 * Calls `listener` whenever the set of visible annotations or their authors' names may have changed.
 * @param {() => void} listener
 */
export function useAnnotationChanges(listener) {
    useEvent("annotation", listener);
    useEvent("author", listener);
    useEvent("moderation", listener);
    useEvent("lagged", listener);
}
