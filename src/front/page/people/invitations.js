// Creates invitation links, and lists those that have not been used.
/** @import {Resource} from "../base/api.js" */
import { request } from "../base/api.js";
import { ActionButton, CheckBoxes, CopyField, Form, fieldOf, Select } from "../base/components.js";
import { Expiry } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { urlOf } from "../base/url.js";
import { QrCode } from "./qr-code.js";
import { ROLES } from "./roles.js";

const LIFETIMES_S = { 3600: "1 hour", 86400: "1 day", 604800: "7 days", 2592000: "30 days" };
const LOOPBACK = /^(127\.|localhost$|\[::1\])/;

/**
 * Returns the link of a new invitation. The link uses this page's address, which is correct even behind a proxy.
 * @param {object} json
 */
export async function invite(json) {
    /** @type {{fragment: string}} */
    const { fragment } = await (await request("POST", "/v1/invitations", { json })).json();
    return urlOf(`/#${fragment}`);
}

/** @param {{link: string}} props */
export function InvitationLink({ link }) {
    return html`<div role="status">
        <${QrCode} text=${link} />
        <${CopyField} label="Invitation link" value=${link} />
        <p>Send the link privately, because anyone who has it can use it. It works once, and it is not shown again.</p>
        ${LOOPBACK.test(location.hostname) && html`<p class="warning">This link works only on this computer. For other computers, start the node with <code>--http</code> and <code>--guest-listen</code> addresses that they can reach, and open this page at that address.</p>`}
    </div>`;
}

/** @param {{channels: string[], selected?: string, onCreated: () => void}} props */
export function InviteForm({ channels, selected, onCreated }) {
    const [link, setLink] = useState("");
    if (channels.length === 0)
        return html`<p>Guests are invited to channels. <a href=${hrefOf("links")}>Create a channel</a> first.</p>`;
    /** @param {FormData} data */
    const submit = async (data) => {
        if (!data.has("channels")) throw new Error("Choose at least one channel.");
        setLink(
            await invite({
                channels: data.getAll("channels"),
                role: data.get("role"),
                expires_s: Number(data.get("lifetime")),
                name: fieldOf(data, "name").trim() || undefined,
            }),
        );
        onCreated();
    };
    return html`<${Form} class="card" submit=${submit} aria-label="New invitation">
        <${CheckBoxes} legend="Channels" name="channels" values=${channels} initial=${selected ?? (channels.length === 1 ? channels[0] : undefined)} />
        <div class="row fields">
            <label>Guest's name (optional) <input name="name" maxlength="64" autocomplete="off" /></label>
            <${Select} label="Access" name="role" options=${ROLES} initial="write" />
            <${Select} label="Link is valid for" name="lifetime" options=${LIFETIMES_S} initial="604800" />
        </div>
        <p><button class="primary">Create link</button></p>
        ${link && html`<${InvitationLink} link=${link} />`}
    <//>`;
}

/** @param {{resource: Resource<{invitations: Invitation[]}>}} props */
export function OpenInvitations({ resource: { value, reload } }) {
    if (!value?.invitations.length) return null;
    const rows = value.invitations.map(
        ({ id, name, channels, role, expires }) => html`<li key=${id} class="row">
            <span>${name && html`<strong>${name}</strong> · `}${channels.length > 0 ? `${channels.join(", ")} · ${ROLES[role].toLowerCase()}` : "another device"} · <${Expiry} time=${expires} /></span>
            <${ActionButton} class="plain" action=${() => request("DELETE", `/v1/invitations/${id}`).then(reload)}>Cancel invitation<//>
        </li>`,
    );
    return html`<h2>Unused invitations</h2><ul class="rows" aria-label="Unused invitations">${rows}</ul>`;
}
