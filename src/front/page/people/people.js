// The People view: invitations, and the guests with their channels and devices.
/** @import {Listing, Resource} from "../base/api.js" */
import { request, useListing, useResource } from "../base/api.js";
import {
    ActionButton,
    ConfirmButton,
    ErrorMessage,
    Form,
    NOT_SUBMITTED,
    Pending,
    Select,
    ShowMore,
} from "../base/components.js";
import { RelativeTime } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { Author, shortId } from "../links/author.js";
import { InvitationLink, InviteForm, invite, OpenInvitations } from "./invitations.js";
import { ROLES } from "./roles.js";

// No event reports that an invitation was accepted, so the view polls.
const REFRESH_MS = 5000;
const CREDENTIALS = { token: "Browser sign-in", device: "Guest peer" };

/** @typedef {{person: Person, channels: string[], onChanged: () => void}} GuestProps */

/** @param {string[]} names */
const optionsOf = (names) => Object.fromEntries(names.map((name) => [name, name]));

/** @param {GuestProps} props */
function AccessForm({ person, channels, onChanged }) {
    const [channel, setChannel] = useState(person.channels[0]?.name ?? channels[0]);
    const role = person.channels.find(({ name }) => name === channel)?.role ?? "";
    /** @param {FormData} data */
    const submit = async (data) => {
        await request("PATCH", `/v1/people/${person.id}`, {
            json: { channels: { [channel]: data.get("role") || null } },
        });
        onChanged();
        return NOT_SUBMITTED; // Resetting the form would show the old role until the list has been reloaded.
    };
    return html`<${Form} class="row fields" submit=${submit}>
        <${Select} label="Channel" options=${optionsOf(channels)} initial=${channel} onChange=${(event) => setChannel(event.currentTarget.value)} />
        <${Select} key=${`${channel} ${role}`} label="New access" name="role" options=${{ "": "No access", ...ROLES }} initial=${role} />
        <button>Change access</button>
    <//>`;
}

/**
 * Invites a revoked person again, as the same author.
 * @param {GuestProps} props
 */
function ReadmissionForm({ person, channels }) {
    const [link, setLink] = useState("");
    /** @param {FormData} data */
    const submit = async (data) => {
        setLink(
            await invite({
                person: person.id,
                name: person.name,
                channels: [data.get("channel")],
                role: data.get("role"),
            }),
        );
        return NOT_SUBMITTED; // The fields describe the link.
    };
    return html`<${Form} class="row fields" submit=${submit}>
            <${Select} label="Channel" name="channel" required options=${optionsOf(channels)} />
            <${Select} label="New access" name="role" options=${ROLES} initial="write" />
            <button>Invite again</button>
        <//>
        ${link && html`<${InvitationLink} link=${link} />`}`;
}

/** @param {GuestProps} props */
function Devices({ person, onChanged }) {
    const [link, setLink] = useState("");
    const addDevice = async () => setLink(await invite({ person: person.id, name: person.name }));
    const rows = person.credentials.map(
        ({
            id,
            kind,
            created,
        }) => html`<li key=${id} class="row"><span>${CREDENTIALS[kind]}, added <${RelativeTime} time=${created} /></span>
            <${ConfirmButton} title="Remove this device?" verb="Remove" action=${() => request("DELETE", `/v1/people/${person.id}/credentials/${id}`).then(onChanged)}>
                <p>The device will lose access. ${person.name} can keep using other devices.</p>
            <//></li>`,
    );
    return html`<ul aria-label="Devices">${rows}</ul>
        <p><${ActionButton} action=${addDevice}>Create a link for another device<//></p>
        ${link && html`<${InvitationLink} link=${link} />`}`;
}

/** @param {GuestProps & {hasNamesake: boolean}} props */
function Guest({ hasNamesake, ...props }) {
    const { person, onChanged } = props;
    const [isOpen, setOpen] = useState(false);
    const label = hasNamesake ? `${person.name} (${shortId(person.id)})` : person.name;
    const access =
        person.channels.map(({ name, role, banned }) => `${name} (${banned ? "banned" : role})`).join(", ") ||
        "no channels";
    const revoke = () => request("DELETE", `/v1/people/${person.id}`).then(onChanged);
    const verb = person.revoked ? "Readmit" : "Manage";
    const revokeButton = html`<${ConfirmButton} name=${`Revoke ${label}`} title=${`Revoke ${label}?`} verb="Revoke" action=${revoke}>
        <p>${label} will lose access on all devices until you send a new invitation, but keeps any copy that is already there. Notes that the cluster has confirmed stay visible. To hide them, also ban the author.</p>
    <//>`;
    const forms = person.revoked
        ? html`<${ReadmissionForm} ...${props} />`
        : html`<${AccessForm} ...${props} /><${Devices} ...${props} />`;
    return html`<li>
        <div class="row"><${Author} author=${person.id} name=${person.name} hasNamesake=${hasNamesake} />
            ${person.revoked ? html`<span class="state bad">revoked</span>` : html`<span class="quiet">${access}</span>`}
            <button type="button" class="plain" aria-label=${`${verb} ${label}`} aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>${verb}</button>
            ${!person.revoked && revokeButton}</div>
        ${isOpen && html`<div class="card">${forms}</div>`}
    </li>`;
}

/**
 * The route can name the channel that the invitation form preselects.
 * @param {ViewProps} props
 */
export function People({ route: [selected] }) {
    /** @type {Resource<ChannelList>} */
    const channelList = useResource("/v1/channels");
    /** @type {Resource<{invitations: Invitation[]}>} */
    const invitations = useResource("/v1/invitations");
    /** @type {Listing<Person>} */
    const { items, error, loadMore, isFirstPage, reload } = useListing("/v1/people", "people");
    useEffect(() => {
        const timer = setInterval(() => {
            if (document.hidden) return;
            invitations.reload();
            if (isFirstPage) reload();
        }, REFRESH_MS);
        return () => clearInterval(timer);
    }, [isFirstPage]);
    if (!channelList.value) return html`<${Pending} error=${channelList.error} retry=${channelList.reload} />`;
    const channels = channelList.value.channels.map(({ name }) => name).sort();
    const { author: me, author_name: myName } = channelList.value;
    const sorted = [...(items ?? [])].sort((a, b) => a.name.localeCompare(b.name));
    const guests = sorted.map((person, at) => {
        const hasNamesake = [sorted[at - 1], sorted[at + 1]].some((other) => other?.name === person.name);
        return html`<${Guest} key=${`${person.id} ${person.revoked}`} ...${{ person, channels, hasNamesake }} onChanged=${reload} />`;
    });
    return html`<h1>People</h1>
        <p>A guest can use only the channels that you choose, and has no access to the rest of the cluster.</p>
        <h2>Invite a guest</h2>
        ${me && !myName && html`<p>Guests see you as ${shortId(me)}. <a href=${hrefOf("links", "author", me)}>Set a display name</a></p>`}
        <${InviteForm} channels=${channels} selected=${selected} onCreated=${invitations.reload} />
        <${OpenInvitations} resource=${invitations} />
        <h2>Guests</h2>
        ${items ? html`<${ErrorMessage} error=${error} />` : html`<${Pending} error=${error} retry=${reload} />`}
        ${items?.length === 0 && !loadMore && html`<p>Nobody has accepted an invitation yet.</p>`}
        <ul class="rows" aria-label="Guests">${guests}</ul>
        <${ShowMore} load=${loadMore} />`;
}
