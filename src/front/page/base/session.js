// Signing in. The page sends the token once, and the node replies with an HttpOnly session cookie.
import { UnsentList } from "../links/unsent.js";
import { stopCopyUpdates } from "../offline/copy.js";
import { eraseCopy, storageOpened, stored, update, useStored } from "../offline/storage.js";
import { getJson, onSignedOut, request } from "./api.js";
import { Form, fieldOf, Pending } from "./components.js";
import { drafts } from "./drafts.js";
import { count } from "./format.js";
import { html, useEffect, useRef, useState } from "./library.js";
import { restartEvents } from "./live.js";
import { decodeSegment } from "./route.js";

const RETRY_MS = 1000;
const OFFLINE_RETRY_MS = 5000;
const TIMEOUT_MS = 20000;
// Only the node can remove the session cookie. This key is set from signing out until the node has done so.
const SIGNING_OUT_KEY = "brusio signing out";

/** @param {string} token */
const signIn = (token) => request("POST", "/v1/session", { json: { token } }).then(restartEvents);

/**
 * Takes the token from a "#token=..." fragment, as printed by `make run`, and removes it from the URL. The token stays
 * in the history entry's state until the node has checked it, so that it survives a reload.
 * @returns {string | null}
 */
function takeUrlToken() {
    const match = /^#token=(.+)$/.exec(location.hash);
    if (match) history.replaceState({ token: decodeSegment(match[1]) }, "", location.pathname);
    return history.state?.token ?? null;
}

// The token is read at load time, because navigating before the first render would replace the URL fragment.
let urlToken = takeUrlToken();
let isLinkRejected = false;

function forgetNotes() {
    stopCopyUpdates();
    return eraseCopy();
}

/**
 * Stores the session, so that the page can start without the node. Only a revocation erases the copy: a node that does
 * not recognize the session may have lost its data, and this device may have the last copy.
 * @param {Session} session
 */
async function rememberSession(session) {
    if (session.signed_in) await update("session", () => session);
    else if (session.revoked) await forgetNotes();
}

/**
 * Signs in with the token from the URL, if there is one. Returns the state of the browser's session.
 * @returns {Promise<Session>}
 */
async function checkSession() {
    if (localStorage.getItem(SIGNING_OUT_KEY)) {
        await request("DELETE", "/v1/session");
        localStorage.removeItem(SIGNING_OUT_KEY);
        restartEvents();
    }
    if (urlToken !== null) {
        // If the node rejects the token, the cookie of an earlier session may still be valid.
        isLinkRejected = await signIn(urlToken).then(
            () => false,
            (error) => error.status === 401 || Promise.reject(error),
        );
        urlToken = null;
        history.replaceState(null, "");
    }
    /** @type {Session} */
    const session = await getJson("/v1/session", undefined, TIMEOUT_MS);
    await storageOpened;
    if (localStorage.getItem(SIGNING_OUT_KEY)) return checkSession(); // The user has signed out in the meantime.
    // The page also works without a copy, for example if the device is full.
    await rememberSession(session).catch(() => {});
    return session;
}

/** Removes everything about the user from the device. */
async function clearDevice() {
    drafts.clear();
    isLinkRejected = false;
    for (const key of Object.keys(localStorage)) if (key.startsWith("brusio ")) localStorage.removeItem(key);
    localStorage.setItem(SIGNING_OUT_KEY, "yes");
    await forgetNotes();
    await update("outbox", () => []);
}

function mayDiscardChanges() {
    const { length } = stored.outbox;
    if (length > 0) return confirm(`Sign out and discard ${count(length, "unsent change")}?`);
    return drafts.keys().length === 0 || confirm("Sign out and discard your unsaved changes?");
}

/** Tracks the session. `session` is the one stored on the device, or null, until the node has responded. */
export function useSession() {
    const [session, setSession] = useState(/** @type {Session | null} */ (null));
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    const timer = useRef(0);
    // A node returns an error while it is starting, so the check is retried.
    const check = () => {
        checkSession().then(
            (checked) => {
                setError(null);
                setSession(checked);
                clearTimeout(timer.current);
                // The session becomes valid again when a restore has finished.
                if (!checked.signed_in && stored.session) timer.current = setTimeout(check, OFFLINE_RETRY_MS);
            },
            async (thrown) => {
                // A device that has a stored session starts without the node, and shows no error meanwhile.
                await storageOpened;
                if (urlToken === null) setSession((known) => known ?? stored.session);
                setError(thrown);
                clearTimeout(timer.current);
                timer.current = setTimeout(check, stored.session ? OFFLINE_RETRY_MS : RETRY_MS);
            },
        );
    };
    const finishSigningOut = () => {
        setSession(null);
        check();
    };
    useEffect(() => {
        onSignedOut(check);
        if (urlToken === null) storageOpened.then(() => setSession((known) => known ?? stored.session));
        // Pasting a sign-in URL into an open tab changes only the fragment and does not reload the page.
        const onHashChange = () => {
            const token = takeUrlToken();
            if (token === null) return;
            urlToken = token;
            check();
        };
        /** @param {StorageEvent} event */
        const onStorage = ({ key, newValue }) => key === SIGNING_OUT_KEY && newValue && finishSigningOut();
        check();
        addEventListener("hashchange", onHashChange);
        addEventListener("storage", onStorage); // Signing out in one tab also closes the others.
        return () => {
            clearTimeout(timer.current);
            removeEventListener("hashchange", onHashChange);
            removeEventListener("storage", onStorage);
        };
    }, []);
    const signOut = async () => {
        if (!mayDiscardChanges()) return;
        await clearDevice();
        finishSigningOut();
    };
    return { session, error, signOut, onSignedIn: () => checkSession().then(setSession) };
}

export function RejectedLinkBanner() {
    return (
        isLinkRejected &&
        html`<p class="offline" role="alert">The token in your link is not valid. It may be incomplete or revoked.</p>`
    );
}

/** The changes that were waiting when the session ended. They are sent when their author signs in again. */
function LeftoverChanges() {
    if (useStored("outbox").length === 0) return null;
    return html`<h2>Unsent changes</h2><p>These changes are kept on this device, and are sent when you sign in again.</p><${UnsentList} />`;
}

/** @param {{isRevoked?: boolean, signOut: () => void, onSignedIn: () => Promise<void>}} props */
export function SignIn({ isRevoked, signOut, onSignedIn }) {
    const hasCopy = useStored("session") !== null;
    /** @param {FormData} data */
    const submit = async (data) => {
        await signIn(fieldOf(data, "token").trim());
        isLinkRejected = false;
        await onSignedIn();
    };
    return html`<main class="narrow">
        <h1>Sign in to Brusio</h1>
        ${isRevoked && html`<p class="card notice" role="status">An administrator has revoked your access or removed this device. To return, ask an administrator for a new token or invitation link. If you are a guest and another of your devices still works, it can show a QR code under Devices.</p>`}
        <p>Open your invitation link, or enter your token. This browser will stay signed in.</p>
        <${Form} submit=${submit}>
            <label>Token <input name="token" type="password" required autofocus autocomplete="current-password" /></label>
            <p><button class="primary">Sign in</button></p>
        <//>
        <details><summary>If you run this node</summary>
            <p class="quiet">The root token is in <code>run/token</code> after <code>make run</code>, and in <code>/etc/brusio/token</code> for a package installation. The token of a guest peer is in the file <code>token</code> in the peer's directory.</p>
        </details>
        ${hasCopy && html`<p>This device still has its copy of the notes. <button type="button" class="plain" onClick=${signOut}>Erase it</button></p>`}
        <${LeftoverChanges} />
    </main>`;
}

/**
 * Shown until the node has reported whether the browser has a session.
 * @param {{error: Error | null}} props
 */
export function Connecting({ error }) {
    const message = localStorage.getItem(SIGNING_OUT_KEY)
        ? "You are signed out. Connect to the network to sign in again."
        : error?.message;
    return html`<main class="narrow">${error ? html`<p class="sentence" role="status">${message}</p>` : html`<${Pending} />`}</main>`;
}
