// One note in a thread, with its actions.
import { request } from "../base/api.js";
import { ActionButton, Confirm } from "../base/components.js";
import { RelativeTime } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { Author } from "./author.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";
import { Versions } from "./versions.js";
import { EditForm, formWithDraft, ReplyForm } from "./write.js";

/** @typedef {{note: Annotation, onChanged: () => void}} NoteProps */

const STATE_TOOLTIPS = {
    tentative: "Saved, but not yet confirmed by the keyspace's primary",
    stable: "Confirmed by the keyspace's primary",
};

/**
 * Shows where an imported note came from.
 * @param {{note: Annotation}} props
 */
function Origin({ note }) {
    if (!note.via && !note.signed_by) return null;
    const text = note.signed_by ? "Written in another cluster and signed by its author" : "Imported";
    return html`<small class="quiet">${text}${note.via && ` (${note.via})`}</small>`;
}

/** @param {NoteProps & {onEdit: () => void}} props */
function OwnerActions({ note, onChanged, onEdit }) {
    const [isDeleting, setDeleting] = useState(false);
    const remove = async () => {
        await request("DELETE", `/v1/annotations/${note.id}?channel=${note.channel}`);
        onChanged();
    };
    return html`
        <button type="button" class="plain" onClick=${onEdit}>Edit</button>
        <button type="button" class="plain" onClick=${() => setDeleting(true)}>Delete</button>
        ${
            isDeleting &&
            html`<${Confirm} title="Delete your annotation?" verb="Delete" danger action=${remove} onClose=${() => setDeleting(false)}>
            <p>The annotation will be permanently deleted from every node. Replies to it will remain.</p>
        <//>`
        }`;
}

/** @param {NoteProps} props */
function MuteAction({ note, onChanged }) {
    const mute = () => request("PUT", `/v1/authors/${note.author}/mute`).then(onChanged);
    return html`<${ActionButton} class="plain" action=${mute} title="Hide this author's annotations on this node">Mute<//>`;
}

/**
 * `children` are the replies.
 * @param {NoteProps & {children: Children}} props
 */
export function Note({ note, onChanged, children }) {
    const { me } = useLinksContext();
    const [openForm, setOpenForm] = useState(() => formWithDraft(note));
    const isMine = note.author === me;
    const onClose = () => setOpenForm(null);
    const onSaved = () => {
        onClose();
        onChanged();
    };
    return html`<li>
        <article class="note" id=${note.id}>
            <p class="row byline"><${Author} author=${note.author} name=${note.author_name} isMe=${isMine} />
                <${RelativeTime} time=${note.modified} />
                <span class=${`state ${note.state}`} title=${STATE_TOOLTIPS[note.state]}>${note.state}</span>
                <a class="channel" href=${hrefOf("links", "channel", note.channel)}>${note.channel}</a></p>
            ${openForm === "edit" ? html`<${EditForm} ...${{ note, onSaved, onClose }} />` : html`<${Content} note=${note} />`}
            <${Origin} note=${note} />
            <${Versions} note=${note} isMine=${isMine} onChanged=${onChanged} />
            <p class="row">
                <button type="button" class="plain" onClick=${() => setOpenForm("reply")}>Reply</button>
                ${isMine ? html`<${OwnerActions} note=${note} onChanged=${onChanged} onEdit=${() => setOpenForm("edit")} />` : html`<${MuteAction} note=${note} onChanged=${onChanged} />`}
            </p>
            ${openForm === "reply" && html`<${ReplyForm} ...${{ note, onSaved, onClose }} />`}
        </article>
        ${children}
    </li>`;
}
