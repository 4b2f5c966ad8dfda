// The page that an invitation link opens. The link stays in the address bar until the invitation has been accepted.
import { getJson, request } from "../base/api.js";
import { CopyField, Form, fieldOf, Pending } from "../base/components.js";
import { Expiry } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { restartEvents } from "../base/live.js";
import { hrefOf } from "../base/route.js";
import { describeLoss } from "../links/lost.js";
import { ROLES } from "./roles.js";

const NOT_FOUND = 404;

/** @param {string} secret */
function useInvitation(secret) {
    const [state, setState] = useState(/** @type {{invitation?: Invitation, error?: Error & {status: number}}} */ ({}));
    const load = () => {
        request("POST", "/v1/invitation", { json: { secret } })
            .then((response) => response.json())
            .then(setState, (error) => setState({ error }));
    };
    useEffect(load, [secret]);
    return { ...state, load };
}

/**
 * An invitation does not lift a ban, so the signed-in person would use it up in vain.
 * @param {string[]} channels
 */
async function refuseIfBanned(channels) {
    /** @type {ChannelList} */
    const { lost = [] } = await getJson("/v1/channels");
    const bans = lost.filter(({ name, reason }) => reason === "banned" && channels.includes(name));
    if (bans.length > 0 && bans.length === channels.length) throw new Error(bans.map(describeLoss).join(" "));
}

/** @param {{token: string, next: string}} props */
function Welcome({ token, next }) {
    return html`<h1>Welcome to Brusio</h1>
        <p>This browser is now signed in. Save your personal token, for example in a password manager. You need it to sign in again, and it is shown only once.</p>
        <${CopyField} label="Your token" value=${token} />
        <p>${isSecureContext ? "You can install Brusio from the browser's menu and use it offline." : "This address does not use HTTPS, so the browser does not allow offline use."} To add another device, open Devices.</p>
        <p><a class="button primary" href=${next}>Continue</a></p>`;
}

/** @param {{session: Session, onSignedIn: () => Promise<void>}} props */
export function Accept({ session, onSignedIn }) {
    const secret = new URLSearchParams(location.hash.slice(1)).get("invite") ?? "";
    const { invitation, error, load } = useInvitation(secret);
    const [token, setToken] = useState("");
    if (error?.status === NOT_FOUND || error?.status === 400)
        return html`<h1>This invitation is not valid</h1>
            <p>It has expired, was cancelled or has already been used, or the link is incomplete. Ask for a new link.</p>
            <p><a href=${hrefOf("links")}>${session.signed_in ? "Open Brusio" : "Sign in with a token"}</a></p>`;
    if (!invitation) return html`<${Pending} error=${error} retry=${load} />`;
    const [channel] = invitation.channels;
    // An invitation for another device of an existing guest has no channels.
    const next = channel ? hrefOf("links", "channel", channel) : hrefOf("links");
    if (token) return html`<${Welcome} token=${token} next=${next} />`;
    /** @param {FormData} data */
    const submit = async (data) => {
        if (session.person) await refuseIfBanned(invitation.channels);
        const json = { secret, name: fieldOf(data, "name").trim() || undefined };
        /** @type {{token?: string}} */
        const accepted = await (await request("POST", "/v1/invitation/accept", { json })).json();
        restartEvents();
        if (accepted.token) setToken(accepted.token);
        await onSignedIn();
        if (!accepted.token) location.replace(next);
    };
    return html`<h1>${channel ? `You are invited to ${invitation.channels.join(", ")}` : "Use Brusio on this device"}</h1>
        <p>Brusio lets people share notes on links.${channel && ` Your access: ${ROLES[invitation.role].toLowerCase()}.`} This link works once, and <${Expiry} time=${invitation.expires} />.</p>
        ${session.signed_in && !session.person && html`<p class="warning">This browser is signed in with a cluster token. If you accept the invitation here, you use it up and continue as a guest.</p>`}
        <${Form} class="card" submit=${submit}>
            ${session.person && html`<p>You are signed in as ${session.person.name}.</p>`}
            ${!session.person && !invitation.person && html`<label>Your name <input name="name" required maxlength="64" autofocus autocomplete="nickname" defaultValue=${invitation.name} /></label>`}
            <p><button class="primary">Accept invitation</button></p>
        <//>
        <h2>Or keep your own copy</h2>
        <p>With Brusio installed on your computer, you can run a guest peer, which keeps all notes and also syncs with other guests. Run this command instead of accepting here.</p>
        <${CopyField} label="Command" value=${`brusio join '${location.href.replaceAll("'", "%27")}'`} />`;
}
