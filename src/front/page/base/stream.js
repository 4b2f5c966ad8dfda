// What happens, as the node tells it: one stream of events, opened again whenever it ends.
import { urlOf } from "./url.js";

const ADDRESS = urlOf("/v1/events");
const RETRY_MS = 3000;
const TYPES = ["annotation", "cluster", "event", "lagged"];

/** Calls `tell(type, data)` for each event, for good. What came before a stream was open was missed: "lagged". */
export function follow(tell) {
    const open = () => {
        const source = new EventSource(ADDRESS);
        for (const type of TYPES) source.addEventListener(type, (event) => tell(type, JSON.parse(event.data)));
        source.addEventListener("open", () => tell("lagged", {}));
        // A browser comes back by itself, unless the node refused: then nobody was signed in, or it had just begun.
        source.addEventListener("error", () => {
            if (source.readyState === EventSource.CLOSED) setTimeout(open, RETRY_MS);
        });
    };
    open();
}
