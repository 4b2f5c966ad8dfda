// Signing in: the token is asked for once, and a cookie that no script can read stands for it from then on.
import { ask, get, onSignedOut } from "./api.js";
import { html, useEffect, useState } from "./library.js";
import { Form, Waiting } from "./parts.js";
import { decoded } from "./place.js";

const RETRY_MS = 1000;

const signIn = (token) => ask("POST", "/v1/session", { fields: { token } });

/**
 * The token that the address brings behind its #, as `make run` prints it; it stays neither there nor in the history.
 * Until the node has judged it, it is kept with the place, so that one may load the page again.
 */
function broughtToken() {
    const found = /^#token=(.+)$/.exec(location.hash);
    if (found) history.replaceState({ token: decoded(found[1]) }, "", location.pathname);
    return history.state?.token ?? null;
}

// Read at once: one may go on to another place before the page is shown.
let brought = broughtToken();

async function begin() {
    if (brought === null) return (await get("/v1/session")).signed_in;
    const isRight = await signIn(brought).then(
        () => true,
        (refusal) => {
            if (refusal.status !== 401) throw refusal;
            return false;
        },
    );
    brought = null;
    history.replaceState(null, "");
    // With a wrong one somebody may be signed in all the same.
    return isRight || begin();
}

/** Whether somebody is signed in, null until that is known; and what to call when that has changed. */
export function useSession() {
    const [signedIn, setSignedIn] = useState(null);
    const [problem, setProblem] = useState(null);
    useEffect(() => {
        onSignedOut(() => setSignedIn(false));
        let timer;
        // A node that starts knows no cluster yet, and says so.
        const look = () =>
            begin().then(
                (found) => {
                    setProblem(null);
                    setSignedIn(found);
                },
                (refusal) => {
                    setProblem(refusal);
                    timer = setTimeout(look, RETRY_MS);
                },
            );
        // Somebody may paste that address where the page is open already.
        const onAddress = () => {
            const token = broughtToken();
            if (token === null) return;
            brought = token;
            look();
        };
        look();
        addEventListener("hashchange", onAddress);
        return () => {
            clearTimeout(timer);
            removeEventListener("hashchange", onAddress);
        };
    }, []);
    const signOut = async () => {
        await ask("DELETE", "/v1/session");
        setSignedIn(false);
    };
    return { signedIn, problem, signOut, onSignedIn: () => setSignedIn(true) };
}

export function SignIn({ onSignedIn }) {
    const submit = async (data) => {
        await signIn(data.get("token").trim());
        onSignedIn();
    };
    return html`<main class="narrow">
        <h1>Sign in</h1>
        <p>This page belongs to a brusio cluster, and asks for its token once in this browser.</p>
        <${Form} submit=${submit}>
            <label>Token <input name="token" type="password" required autofocus autocomplete="current-password" /></label>
            <p class="quiet">It is in the file <code>token</code> in the directory of the cluster:
                after <code>make run</code>, <code>cat run/token</code> prints it.</p>
            <p><button class="first">Sign in</button></p>
        <//>
    </main>`;
}

/** Until it is known who is there. */
export function Beginning({ problem }) {
    return html`<main class="narrow">${problem ? html`<p role="status">${problem.message}</p>` : html`<${Waiting} />`}</main>`;
}
