// The entry point. Renders the sign-in form, or the header and the view that the URL selects.
/** @import {Access} from "./base/access.js" */
import { AccessContext, accessOf } from "./base/access.js";
import { NotFound } from "./base/components.js";
import { lazy } from "./base/lazy.js";
import { html, render, useEffect, useRef } from "./base/library.js";
import { DisconnectedBanner, OfflineBanner } from "./base/offline.js";
import { hrefOf, useRoute } from "./base/route.js";
import { Connecting, RejectedLinkBanner, SignIn, useSession } from "./base/session.js";
import { forgetTabState } from "./base/tab.js";
import { routeSharedLink } from "./links/add.js";
import { Links } from "./links/links.js";
import { UnsentBanner } from "./links/unsent.js";
import { useCopyUpdates } from "./offline/copy.js";
import { useOutboxDelivery } from "./offline/outbox.js";
import { ReleaseBanner, useReleaseChecks } from "./offline/release.js";
import { userOf, useStored } from "./offline/storage.js";

// A guest cannot open these views. On a phone, their files would cost data and occupy the browser's few connections.
let onOperator = () => {};
/** @type {Promise<void>} */
const isOperator = new Promise((resolve) => (onOperator = resolve));

const Cluster = lazy(async () => (await import("./cluster/cluster.js")).Cluster, isOperator);
const Keys = lazy(async () => (await import("./keys/keys.js")).Keys, isOperator);
const Console = lazy(async () => (await import("./keys/console.js")).Console, isOperator);

const People = lazy(async () => (await import("./people/people.js")).People);
const Accept = lazy(async () => (await import("./people/accept.js")).Accept);

/** @param {Access} access */
function viewsOf(access) {
    return [
        { name: "links", title: "Links", View: Links, isShown: access.hasAnnotations },
        { name: "people", title: "People", View: People, isShown: access.canManagePeople },
        { name: "cluster", title: "Cluster", View: Cluster, isShown: !access.isGuest },
        { name: "keys", title: "Keys", View: Keys, isShown: !access.isGuest },
        { name: "console", title: "Console", View: Console, isShown: !access.isGuest },
    ];
}

/**
 * Returns the name of the view for a URL that selects none. The administrator of a cluster without annotation channels
 * starts on the cluster. The choice is made once, so that a new channel does not replace the view that is open.
 * @param {Access} access
 */
function useStartView({ isAdmin, isMember, user }) {
    const sync = useStored("sync");
    const chosen = useRef(isAdmin && isMember ? null : "links");
    if (sync.channelList && sync.user === user)
        chosen.current ??= sync.channelList.channels.length > 0 ? "links" : "cluster";
    return chosen.current;
}

/** The token of a guest's own node has no name, so the header shows the name of the node's author. */
function GuestName() {
    return useStored("sync").channelList?.author_name ?? "this computer";
}

/**
 * Keeps the device's copy current and sends its changes, whichever view is open.
 * @param {{session: Session}} props
 */
function Synchronization({ session }) {
    useCopyUpdates(session);
    useOutboxDelivery();
    return html`<${UnsentBanner} />`;
}

/** @param {{route: string[], session: Session, signOut: () => void}} props */
function SignedIn({ route, session, signOut }) {
    const access = accessOf(session);
    useReleaseChecks();
    useEffect(() => () => forgetTabState(), []);
    if (!access.isGuest) onOperator();
    const views = viewsOf(access).filter(({ isShown }) => isShown);
    const isUnknown = route[0] !== "" && !viewsOf(access).some(({ name }) => name === route[0]);
    const startView = useStartView(access);
    const view = views.find((each) => each.name === (route[0] || startView)) ?? views[0];
    useEffect(() => {
        document.title = `${view.title} · Brusio`;
    }, [view.title]);
    const tabs = views.map(
        ({ name, title }) =>
            html`<a href=${hrefOf(name)} aria-current=${name === view.name && !isUnknown ? "page" : undefined}>${title}</a>`,
    );
    return html`<${AccessContext.Provider} value=${access}>
        <a class="skip" href="#content" onClick=${skipToContent}>Skip to content</a>
        <header>
            <strong class="brand">Brusio</strong>
            <nav aria-label="Main">${tabs}</nav>
            <span class="quiet user"><span class="hidden">Signed in as </span>${access.isGuestNode ? html`<${GuestName} />` : access.name} (${access.role})</span>
        </header>
        <${RejectedLinkBanner} />
        <${OfflineBanner} showsNotes=${view.name === "links"} />
        ${access.hasAnnotations && html`<${Synchronization} session=${session} />`}
        ${access.isGuestNode && html`<${DisconnectedBanner} />`}
        <main id="content" tabindex="-1">${
            isUnknown
                ? html`<${NotFound} title="This page does not exist." href=${hrefOf(view.name)}>Open ${view.title}<//>`
                : html`<${view.View} route=${view.name === route[0] ? route.slice(1) : []} />`
        }</main>
        <footer><button type="button" class="plain" onClick=${signOut}>Sign out</button></footer>
    <//>`;
}

function Page() {
    const route = useRoute();
    const { session, error, signOut, onSignedIn } = useSession();
    useScrollReset(route, session?.signed_in ?? null);
    if (session === null) return html`<${Connecting} error=${error} />`;
    if (route[0].startsWith("invite="))
        return html`<main class="narrow"><${Accept} key=${route[0]} session=${session} onSignedIn=${onSignedIn} /></main>`;
    if (!session.signed_in)
        return html`<${RejectedLinkBanner} /><${SignIn} isRevoked=${session.revoked} signOut=${signOut} onSignedIn=${onSignedIn} />`;
    return html`<${SignedIn} key=${userOf(session)} route=${route} session=${session} signOut=${signOut} />`;
}

/**
 * Moves the scroll position and the focus to the top after navigation. Selecting a key does not count as navigation,
 * because the editor opens beside the tree.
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

routeSharedLink();
render(html`<${ReleaseBanner} /><${Page} />`, document.body);
