// What happens, for whichever part of the page wants to know.
import { useEffect, useRef } from "./library.js";
import { follow } from "./stream.js";
import { urlOf } from "./url.js";

const listeners = new Map();
let begun = false;

function tell(type, data) {
    for (const listener of listeners.get(type) ?? []) listener(data);
}

/** Some browsers, on telephones most of all, have no workers that tabs share: then each tab has a stream. */
function begin() {
    if (begun) return;
    begun = true;
    if (!("SharedWorker" in window)) {
        follow(tell);
        return;
    }
    const { port } = new SharedWorker(urlOf("/page/base/live-worker.js"), { type: "module", name: "brusio" });
    port.addEventListener("message", ({ data }) => tell(data.type, data.data));
    port.start();
    addEventListener("pagehide", () => port.postMessage("bye"));
    addEventListener("pageshow", (event) => event.persisted && location.reload());
}

/** Calls the newest `listener` for each event of a type, as long as it is shown. */
export function useEvent(type, listener) {
    const newest = useRef(listener);
    newest.current = listener;
    useEffect(() => {
        const call = (data) => newest.current(data);
        if (!listeners.has(type)) listeners.set(type, new Set());
        listeners.get(type).add(call);
        begin();
        return () => listeners.get(type).delete(call);
    }, [type]);
}
