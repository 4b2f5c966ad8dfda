// Routing by URL fragment. The fragment "#/links/thread/https%3A..." is the route ["links", "thread", "https:..."].
import { useEffect, useState } from "./library.js";

/**
 * Percent-decodes a segment. A malformed segment is returned unchanged.
 * @param {string} segment
 */
export function decodeSegment(segment) {
    try {
        return decodeURIComponent(segment);
    } catch {
        return segment;
    }
}

// A sign-in URL's fragment is not a route. session.js removes it without an event.
function currentRoute() {
    return location.hash
        .replace(/^#(token=.*|\/)?/, "")
        .split("/")
        .map(decodeSegment);
}

/** @param {string[]} route */
export function hrefOf(...route) {
    return `#/${route.map(encodeURIComponent).join("/")}`;
}

/** @param {string[]} route */
export function navigate(...route) {
    location.hash = hrefOf(...route);
}

export function useRoute() {
    const [route, setRoute] = useState(currentRoute);
    useEffect(() => {
        const update = () => setRoute(currentRoute());
        // Unlike `hashchange`, this event fires during the navigation, so no input reaches the previous view.
        addEventListener("popstate", update);
        update(); // The fragment may have changed before the listener was added.
        return () => removeEventListener("popstate", update);
    }, []);
    return route;
}
