// The entry point. Renders the sign-in form, or the header and the view that the URL selects.
import { lazy } from "./base/lazy.js";
import { html, render, useEffect, useRef } from "./base/library.js";
import { OfflineBanner } from "./base/offline.js";
import { hrefOf, useRoute } from "./base/route.js";
import { Connecting, SignIn, useSession } from "./base/session.js";
import { Links } from "./links/links.js";

const VIEWS = [
    { name: "links", title: "Links", View: Links },
    { name: "cluster", title: "Cluster", View: lazy(async () => (await import("./cluster/cluster.js")).Cluster) },
    { name: "keys", title: "Keys", View: lazy(async () => (await import("./keys/keys.js")).Keys) },
];

function Page() {
    const route = useRoute();
    const session = useSession();
    const view = VIEWS.find((each) => each.name === route[0]) ?? VIEWS[0];
    useEffect(() => {
        document.title = `${view.title} · Brusio`;
    }, [view]);
    useScrollReset(route, session.signedIn);
    if (session.signedIn === null) return html`<${Connecting} error=${session.error} />`;
    if (!session.signedIn) return html`<${SignIn} onSignedIn=${session.onSignedIn} />`;
    const tabs = VIEWS.map(
        ({ name, title }) =>
            html`<a href=${hrefOf(name)} aria-current=${name === view.name ? "page" : undefined}>${title}</a>`,
    );
    return html`
        <a class="skip" href="#content" onClick=${skipToContent}>Skip to content</a>
        <header>
            <strong class="brand">Brusio</strong>
            <nav aria-label="Main">${tabs}</nav>
            <button type="button" class="plain" onClick=${session.signOut}>Sign out</button>
        </header>
        <${OfflineBanner} />
        <main id="content" tabindex="-1"><${view.View} route=${route.slice(1)} /></main>`;
}

/**
 * Moves the scroll position and the focus to the top after navigation. Selecting a key does not count as navigation,
 * because the editor opens beside the list.
 * @param {string[]} route
 * @param {boolean | null} signedIn
 */
function useScrollReset(route, signedIn) {
    const name = route[0] === "keys" ? "keys" : route.join("/");
    const previous = useRef(/** @type {string | null} */ (null));
    useEffect(() => {
        if (signedIn && previous.current !== null && previous.current !== name) {
            scrollTo(0, 0);
            document.getElementById("content")?.focus({ preventScroll: true });
        }
        if (signedIn) previous.current = name;
    }, [name, signedIn]);
}

/**
 * The URL fragment holds the route, so the skip link moves the focus without changing the fragment.
 * @param {Event} event
 */
function skipToContent(event) {
    event.preventDefault();
    document.getElementById("content")?.focus();
}

render(html`<${Page} />`, document.body);
