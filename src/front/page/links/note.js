// One note in a thread, with its actions.
import { request } from "../base/api.js";
import { ConfirmButton } from "../base/components.js";
import { RelativeTime } from "../base/format.js";
import { html, useLayoutEffect, useRef, useState } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { saveChange } from "../offline/outbox.js";
import { Author, shortId } from "./author.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";
import { Problem, StateMark } from "./unsent.js";
import { Versions } from "./versions.js";
import { EditForm, formWithDraft, ReplyForm } from "./write.js";

/** @typedef {{note: Annotation, onChanged: () => void}} NoteProps */

/**
 * Shows where an imported note came from.
 * @param {{note: Annotation}} props
 */
function Origin({ note }) {
    if (!note.via && !note.signed_by) return null;
    const text = note.signed_by ? "Written in another cluster and signed by its author" : "Imported";
    return html`<small class="quiet">${text}${note.via && ` (${note.via})`}</small>`;
}

/** @param {{note: Annotation, onEdit: () => void}} props */
function OwnerActions({ note, onEdit }) {
    const remove = () => saveChange(note, note, null);
    return html`
        <button type="button" class="plain" name="edit" onClick=${onEdit}>Edit</button>
        <${ConfirmButton} title="Delete your note?" verb="Delete" action=${remove}>
            <p>The note will be permanently deleted for everyone. Replies to it will remain.</p>
        <//>`;
}

/** @param {NoteProps} props */
function ModeratorActions({ note, onChanged }) {
    const { channel } = note;
    const author = note.author_name || shortId(note.author);
    /** @param {string} subject */
    const put = (subject) => request("PUT", `/v1/moderation/${channel}/${subject}`).then(onChanged);
    return html`
        <${ConfirmButton} title="Hide this note?" verb="Hide" action=${() => put(`hidden/${note.id}`)}>
            <p>The note will be hidden from everyone in ${channel}. You can undo this on the channel's moderation page.</p>
        <//>
        <${ConfirmButton} title=${`Ban ${author}?`} verb="Ban" action=${() => put(`bans/${note.author}`)}>
            <p>All notes by ${author} will be hidden from everyone in ${channel}. A banned guest also loses access to the channel. You can undo this on the channel's moderation page.</p>
        <//>`;
}

/**
 * Returns the focus to the button that opened a form when the form closes. The result must refer to the buttons' parent.
 * @param {string | null} openForm the name of that button
 */
function useReturnedFocus(openForm) {
    const buttons = useRef(/** @type {HTMLElement | null} */ (null));
    const previous = useRef(openForm);
    useLayoutEffect(() => {
        /** @type {HTMLElement | null | undefined} */
        const opener = buttons.current?.querySelector(`[name=${previous.current}]`);
        if (openForm === null && document.activeElement === document.body) opener?.focus();
        previous.current = openForm;
    }, [openForm]);
    return buttons;
}

/**
 * `children` are the replies.
 * @param {NoteProps & {linkTitle: string | null, children: Children}} props
 */
export function Note({ note, linkTitle, onChanged, children }) {
    const { me, roleIn } = useLinksContext();
    const role = roleIn(note.channel);
    const [openForm, setOpenForm] = useState(() => formWithDraft(note));
    const buttons = useReturnedFocus(openForm);
    const isMine = note.author === me;
    const onClose = () => setOpenForm(null);
    return html`<li>
        <article class="note" id=${note.id}>
            <p class="row byline"><${Author} author=${note.author} name=${note.author_name} isMe=${isMine} />
                <${RelativeTime} time=${note.modified} />
                <${StateMark} note=${note} />
                <a class="channel" href=${hrefOf("links", "channel", note.channel)}>${note.channel}</a></p>
            ${openForm === "edit" ? html`<${EditForm} ...${{ note, onClose }} />` : html`<${Content} note=${note} linkTitle=${linkTitle} />`}
            <${Problem} change=${note.change} />
            <${Origin} note=${note} />
            <${Versions} note=${note} isMine=${isMine && role !== "read"} onChanged=${onChanged} />
            <div class="row" hidden=${openForm === "edit"} ref=${buttons}>
                ${role !== "read" && html`<button type="button" class="plain" name="reply" onClick=${() => setOpenForm("reply")}>Reply</button>`}
                ${role !== "read" && isMine && html`<${OwnerActions} note=${note} onEdit=${() => setOpenForm("edit")} />`}
                ${role === "moderate" && !isMine && html`<div class="row apart"><${ModeratorActions} note=${note} onChanged=${onChanged} /></div>`}
            </div>
            ${openForm === "reply" && html`<${ReplyForm} ...${{ note, onClose }} />`}
        </article>
        ${children}
    </li>`;
}
