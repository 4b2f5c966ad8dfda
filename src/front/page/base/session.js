// Signing in. The page sends the token once, and the node replies with an HttpOnly session cookie.
import { getJson, onSignedOut, request } from "./api.js";
import { Form, fieldOf, Pending } from "./components.js";
import { drafts } from "./drafts.js";
import { html, useEffect, useState } from "./library.js";
import { restartEvents } from "./live.js";
import { decodeSegment } from "./route.js";

const RETRY_MS = 1000;
const SIGNED_OUT = { signed_in: false };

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

/**
 * Signs in with the token from the URL, if there is one. Returns the state of the browser's session.
 * @returns {Promise<Session>}
 */
async function checkSession() {
    if (urlToken !== null) {
        // If the node rejects the token, the cookie of an earlier session may still be valid.
        await signIn(urlToken).catch((error) => {
            if (error.status !== 401) throw error;
        });
        urlToken = null;
        history.replaceState(null, "");
    }
    return getJson("/v1/session");
}

/** Tracks the session. `session` is null until the node has responded. */
export function useSession() {
    const [session, setSession] = useState(/** @type {Session | null} */ (null));
    const [error, setError] = useState(/** @type {Error | null} */ (null));
    useEffect(() => {
        onSignedOut(() => setSession(SIGNED_OUT));
        let timer = 0;
        // A node returns an error while it is starting, so the check is retried.
        const check = () => {
            checkSession().then(
                (checked) => {
                    setError(null);
                    setSession(checked);
                },
                (thrown) => {
                    setError(thrown);
                    timer = setTimeout(check, RETRY_MS);
                },
            );
        };
        // Pasting a sign-in URL into an open tab changes only the fragment and does not reload the page.
        const onHashChange = () => {
            const token = takeUrlToken();
            if (token === null) return;
            urlToken = token;
            check();
        };
        check();
        addEventListener("hashchange", onHashChange);
        return () => {
            clearTimeout(timer);
            removeEventListener("hashchange", onHashChange);
        };
    }, []);
    const signOut = async () => {
        if (drafts.size > 0 && !confirm("Sign out and discard your unsaved changes?")) return;
        await request("DELETE", "/v1/session");
        drafts.clear();
        restartEvents();
        setSession(SIGNED_OUT);
    };
    return { session, error, signOut, onSignedIn: () => checkSession().then(setSession) };
}

/** @param {{onSignedIn: () => Promise<void>}} props */
export function SignIn({ onSignedIn }) {
    /** @param {FormData} data */
    const submit = async (data) => {
        await signIn(fieldOf(data, "token").trim());
        await onSignedIn();
    };
    return html`<main class="narrow">
        <h1>Sign in to Brusio</h1>
        <p>Enter a token for this cluster, or open your invitation link. This browser will stay signed in.</p>
        <${Form} submit=${submit}>
            <label>Token <input name="token" type="password" required autofocus autocomplete="current-password" /></label>
            <p class="quiet">The root token is in <code>run/token</code> after <code>make run</code>, and in <code>/etc/brusio/token</code> for a package installation. On a guest's own node, the token is in the file <code>token</code> in the node's directory.</p>
            <p><button class="primary">Sign in</button></p>
        <//>
    </main>`;
}

/**
 * Shown until the node has reported whether the browser has a session.
 * @param {{error: Error | null}} props
 */
export function Connecting({ error }) {
    return html`<main class="narrow">${error ? html`<p class="sentence" role="status">${error.message}</p>` : html`<${Pending} />`}</main>`;
}
