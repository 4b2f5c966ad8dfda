// Shows the changes in the outbox: those that wait for a connection, and those that the node has refused.
import { ActionButton, ConfirmButton } from "../base/components.js";
import { count, RelativeTime } from "../base/format.js";
import { html, useEffect, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { discard, postAs, resend } from "../offline/outbox.js";
import { noteOf } from "../offline/query.js";
import { useStored } from "../offline/storage.js";
import { nameOf } from "./address.js";
import { Content } from "./content.js";
import { describeLoss } from "./lost.js";

// With a working connection, a change is sent before the banner would appear.
const BANNER_DELAY_MS = 3000;

/** @param {Change} change */
const isConflict = (change) => change.problem?.theirs !== undefined;

/**
 * Marks a note that is unsent, in conflict or unconfirmed. Other notes have no mark.
 * @param {{note: Annotation}} props
 */
export function StateMark({ note: { change, conflicts, state } }) {
    if (change?.problem) return html`<span class="state bad">${isConflict(change) ? "conflict" : "refused"}</span>`;
    if (change) return html`<span class="state caution" title="Saved on this device only">unsent</span>`;
    if (conflicts?.length) return html`<span class="state caution">conflict</span>`;
    if (state !== "tentative") return null;
    return html`<span class="state caution" title="Saved on this node, but not yet confirmed by the cluster">unconfirmed</span>`;
}

/** @param {{change: Change, label?: string}} props */
function DiscardButton({ change, label = "Discard my change" }) {
    return html`<${ConfirmButton} label=${label} title="Discard your change?" verb="Discard" action=${() => discard(change)}>
        <p>The change exists only on this device and cannot be recovered.</p>
    <//>`;
}

/** @param {{change: Change, theirs: NoteContent | null}} props */
function Choice({ change, theirs }) {
    /** @param {NoteContent | null} content */
    const show = (content) => (content ? html`<${Content} note=${content} />` : html`<p><em>Deleted</em></p>`);
    return html`<ul class="cards">
        <li class="card"><p class="quiet">On this device</p>${show(change.content)}
            <${ActionButton} action=${() => resend(change)}>${change.content ? "Keep my version" : "Delete it anyway"}<//></li>
        <li class="card"><p class="quiet">On the other device</p>${show(theirs)}
            <${DiscardButton} change=${change} label=${theirs ? "Keep the other version" : "Leave it deleted"} /></li>
    </ul>`;
}

/** @param {{change: Change, me: string, myName?: string | null}} props */
function EarlierAuthor({ change, me, myName }) {
    return html`<div class="card notice">
        <p>This change was made under an earlier sign-in, as another author. To continue as that author, ask the person who invited you for a link for another device.</p>
        <div class="row">
            ${change.content && html`<${ActionButton} action=${() => postAs(change, me)}>Post it as ${myName ?? "me"}<//>`}
            <${DiscardButton} change=${change} />
        </div>
    </div>`;
}

/**
 * Explains why a change was not applied, and lets the user decide what happens to it.
 * @param {{change?: Change}} props
 */
export function Problem({ change }) {
    const { channelList } = useStored("sync");
    const lost = channelList?.lost?.find(({ name }) => name === change?.channel);
    if (!change?.problem) return null;
    const { message, theirs } = change.problem;
    if (channelList?.author && !change.id.startsWith(channelList.author))
        return html`<${EarlierAuthor} change=${change} me=${channelList.author} myName=${channelList.author_name} />`;
    if (theirs !== undefined && !lost)
        return html`<p class="error">${message} Choose what to keep.</p><${Choice} ...${{ change, theirs }} />`;
    return html`<div class="card notice">
        <p class="error sentence">${lost ? describeLoss(lost) : message}</p>
        <p>${change.content ? "Your version above is kept on this device." : "The note has not been deleted."}</p>
        <div class="row">
            <${ActionButton} action=${() => resend(change)}>Try again<//>
            <${DiscardButton} change=${change} />
        </div>
    </div>`;
}

/** @param {{change: Change}} props */
function Entry({ change }) {
    const note = noteOf(change);
    const kind = !change.content ? "Deletion" : change.replaces[0] ? "Edit" : "New note";
    return html`<li class="note">
        <h2 class="title"><a href=${hrefOf("links", "thread", note.link.original)}>${nameOf(note.link)}</a></h2>
        <p class="row byline">${kind} in ${note.channel} <${RelativeTime} time=${note.modified} /><${StateMark} note=${note} /></p>
        <${Content} note=${note} />
        ${change.problem ? html`<${Problem} change=${change} />` : html`<${DiscardButton} change=${change} />`}
    </li>`;
}

export function UnsentList() {
    const changes = useStored("outbox");
    return html`<ol class="notes" aria-label="Unsent changes">${changes.map((change) => html`<${Entry} key=${change.revision} change=${change} />`)}</ol>`;
}

export function Unsent() {
    const isEmpty = useStored("outbox").length === 0;
    return html`<h1>Unsent changes</h1>
        <p>${isEmpty ? "All of your changes have been sent." : "These changes are saved on this device. Brusio sends them when it is open and connected, unless they need your decision."}</p>
        <${UnsentList} />`;
}

export function UnsentBanner() {
    const changes = useStored("outbox");
    const [isOverdue, setOverdue] = useState(false);
    const isEmpty = changes.length === 0;
    useEffect(() => {
        setOverdue(false);
        const timer = setTimeout(() => setOverdue(!isEmpty), BANNER_DELAY_MS);
        return () => clearTimeout(timer);
    }, [isEmpty]);
    const failed = changes.filter((change) => change.problem).length;
    if (failed === 0 && (isEmpty || !isOverdue)) return null;
    const text = failed > 0 ? `${count(failed, "change")} could not be sent` : count(changes.length, "unsent change");
    return html`<p class=${failed > 0 ? "offline" : "offline calm"} role="status"><a href=${hrefOf("links", "unsent")}>${text}</a></p>`;
}
