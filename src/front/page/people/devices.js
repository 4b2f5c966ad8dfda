// The user's devices: what this one stores for offline use, and a QR code that signs in another one.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ActionButton } from "../base/components.js";
import { count, RelativeTime } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { urlOf } from "../base/url.js";
import { useLinksContext } from "../links/context.js";
import { isDeviceFull, useStored, worksOffline } from "../offline/storage.js";
import { InvitationLink, invite } from "./invitations.js";

const INVITED_CHANNELS_MAX = 16;
const CODE_LIFETIME_S = 600;

function OfflineUse() {
    const { updated } = useStored("sync");
    const { allNotes } = useLinksContext();
    const [isCached, setCached] = useState(false);
    useEffect(() => {
        navigator.serviceWorker?.ready.then(() => setCached(true));
    }, []);
    if (!isSecureContext)
        return html`<p>This page needs a connection, because browsers allow offline use, installation and the share menu only on HTTPS or on localhost. Ask the administrator for an HTTPS address.</p>`;
    if (!worksOffline())
        return html`<p>This page needs a connection, because the browser does not let it store data. Private windows often have this restriction.</p>`;
    if (isDeviceFull())
        return html`<p class="warning">This device could not save the latest notes for offline use. Free some space and reload the page.</p>`;
    if (!updated || !isCached) return html`<p role="status">Preparing this device for offline use…</p>`;
    return html`<p role="status">Brusio works offline on this device. It has ${count(allNotes.length, "note")}, updated <${RelativeTime} time=${new Date(updated).toISOString()} />.</p>
        <p class="quiet">Signing out deletes this copy.</p>
        <p>To install Brusio, choose “Install app” or “Add to Home Screen” in the browser's menu. On Android, Brusio then appears in the share menu.</p>`;
}

function AnotherDevice() {
    const [link, setLink] = useState("");
    const create = async () => {
        /** @type {{fragment: string}} */
        const { fragment } = await (await request("POST", "/v1/device-invitations")).json();
        setLink(urlOf(`/#${fragment}`));
    };
    return html`<h2>Another device</h2>
        <p>Scan a QR code with your other device to sign it in as you. The code is valid for 10 minutes.</p>
        <p><${ActionButton} action=${create}>Show a QR code<//></p>
        ${link && html`<${InvitationLink} link=${link} />`}`;
}

/** Invites the administrator as a person, so that the phone needs no token that controls the cluster. */
function OwnPhone() {
    const { channels, myName } = useLinksContext();
    const [link, setLink] = useState("");
    const largest = channels.toSorted((a, b) => b.annotations - a.annotations).slice(0, INVITED_CHANNELS_MAX);
    const names = largest.map(({ name }) => name);
    const create = () =>
        invite({ channels: names, role: "moderate", name: myName ?? undefined, expires_s: CODE_LIFETIME_S }).then(
            setLink,
        );
    if (names.length === 0) return null;
    return html`<h2>Your phone</h2>
        <p>Keep the administrator's token off your phone. A QR code signs it in as a new person who moderates ${names.join(", ")}. The code is valid for 10 minutes.</p>
        <p><${ActionButton} action=${create}>Show a QR code<//></p>
        ${link && html`<${InvitationLink} link=${link} />`}`;
}

export function Devices() {
    const { isGuest, isGuestNode, canManagePeople } = useAccess();
    return html`<h1>Devices</h1>
        <h2>This device</h2><${OfflineUse} />
        ${canManagePeople && html`<${OwnPhone} />`}
        ${isGuest && !isGuestNode && html`<${AnotherDevice} />`}`;
}
