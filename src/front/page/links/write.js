// The forms for writing a note, replying to a note and editing a note.
import { useAccess } from "../base/access.js";
import { Form, fieldOf, NOT_SUBMITTED, Select } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { html, useId, useState } from "../base/library.js";
import { navigate } from "../base/route.js";
import { ConflictError, isSameContent, saveChange } from "../offline/outbox.js";
import { provisionalLink, select } from "../offline/query.js";
import { randomHex } from "../offline/storage.js";
import { CHANNEL_NAME } from "./channels.js";
import { Content } from "./content.js";
import { useLinksContext } from "./context.js";
import { NameHint } from "./name.js";
import { RatingField } from "./rating.js";
import { partsOf } from "./summary.js";
import { TagsField } from "./tags.js";

/** @typedef {{note: Annotation, onClose: () => void}} NoteFormProps */

const DEFAULT_CHANNEL = "general";
const LAST_CHANNEL_KEY = "brusio channel";
// The node's limits. A title takes three additional bytes.
const TEXT_BYTES_MAX = 4096;
const TITLE_MARK_BYTES = 3;
const TAGS_MAX = 16;
const TAG_BYTES_MAX = 64;

/**
 * @param {string} form
 * @param {Annotation} note
 */
const draftIdOf = (form, note) => `${form} ${note.id}`;

/** @param {string} link */
export const newNoteDraftId = (link) => `note ${link}`;

/**
 * Returns "edit" or "reply" if that form has a draft for the note, and null otherwise.
 * @param {Annotation} note
 */
export function formWithDraft(note) {
    return ["edit", "reply"].find((form) => drafts.has(draftIdOf(form, note))) ?? null;
}

/**
 * Returns what a draft stores about its note: where the note is, and the version that the user saw.
 * @param {Annotation} note
 */
const baseOf = (note) => ({ ...note, conflicts: undefined, change: undefined });

/** @param {string} text */
const bytesOf = (text) => new TextEncoder().encode(text).length;

/**
 * Reads a form's fields. The limits are checked here, because the node may see the note only much later.
 * @param {FormData} data
 * @returns {NoteContent}
 */
function readContent(data) {
    const title = fieldOf(data, "title").trim();
    const text = [title, fieldOf(data, "text").replace(/\r\n?/g, "\n")].filter((part) => part.trim()).join("\n\n");
    const entered = fieldOf(data, "tags")
        .split(",")
        .map((tag) => tag.trim())
        .filter(Boolean);
    const tags = [...new Map(entered.map((tag) => [tag.toLowerCase(), tag])).values()];
    const excess = bytesOf(text) + (title ? TITLE_MARK_BYTES : 0) - TEXT_BYTES_MAX;
    if (excess > 0) throw new Error(`The note is ${excess} bytes too long. Shorten it.`);
    if (tags.length > TAGS_MAX || tags.some((tag) => bytesOf(tag) > TAG_BYTES_MAX))
        throw new Error(`A note can have ${TAGS_MAX} tags of up to ${TAG_BYTES_MAX} bytes each.`);
    return { text, has_title: title !== "", rating: data.get("rating") ? Number(data.get("rating")) : null, tags };
}

/** @param {NoteContent} content */
const isEmpty = ({ text, rating, tags }) => text === "" && rating === null && tags.length === 0;

/**
 * The field for the title is omitted if `title` is undefined.
 * @param {{title?: string, text?: string, rating?: number | null, tags?: string[], autofocus?: boolean}} props
 */
function ContentFields({ title, text = "", rating, tags = [], autofocus }) {
    return html`
        ${title !== undefined && html`<label>Title <input name="title" placeholder="Optional" autocomplete="off" defaultValue=${title} /></label>`}
        <label>Your note <textarea name="text" rows="3" maxlength=${TEXT_BYTES_MAX} autofocus=${autofocus} defaultValue=${text}></textarea></label>
        <${RatingField} rating=${rating} />
        <${TagsField} tags=${tags} />`;
}

/**
 * Holds a form's channel. `suggest` is asked only once, so that nothing but the user changes the channel afterwards.
 * @param {() => string} suggest
 */
export function useChannelField(suggest) {
    const { channels, writable } = useLinksContext();
    const { canAddChannels } = useAccess();
    const id = useId();
    const [channel, setChannel] = useState(suggest);
    /** @param {FieldEvent} event */
    const onInput = (event) => setChannel(event.currentTarget.value);
    // A guest cannot create channels. The list keeps the chosen one, because the browser would otherwise choose another.
    const options = Object.fromEntries(
        [...new Set([channel, ...writable])].sort().map((name) => [name, name || "Choose a channel"]),
    );
    const field = canAddChannels
        ? html`<label>Channel
            <input name="channel" list=${id} defaultValue=${channel} onInput=${onInput} ...${CHANNEL_NAME}
                title=${`${CHANNEL_NAME.title} A new name creates a channel.`} />
            <datalist id=${id}>${channels.map(({ name }) => html`<option value=${name} />`)}</datalist>
        </label>`
        : html`<${Select} label="Channel" name="channel" required initial=${channel} ...${{ options, onInput }} />`;
    return { channel, field };
}

/** @param {{draftId: string, onClose: () => void}} props */
function CancelButton({ draftId, onClose }) {
    const cancel = () => {
        drafts.delete(draftId);
        onClose();
    };
    return html`<button type="button" onClick=${cancel}>Cancel</button>`;
}

/**
 * The channel is that of the draft, or else `channel`, or else the one that the user last wrote to.
 * @param {{draftId: string, title?: string, text?: string, channel?: string}} props
 */
export function NewNoteFields({ draftId, title, text, channel: suggested }) {
    const { writable } = useLinksContext();
    const { canAddChannels } = useAccess();
    const draft = drafts.get(draftId);
    const { channel, field } = useChannelField(() => {
        const candidates = [suggested, localStorage.getItem(LAST_CHANNEL_KEY), DEFAULT_CHANNEL, ...writable];
        return (
            draft?.get("channel") ??
            candidates.find((name) => name && (canAddChannels || writable.includes(name))) ??
            ""
        );
    });
    // A title that the user has typed stays when someone else gives the link a title.
    return html`<${ContentFields} title=${title ?? (draft?.get("title") ? "" : undefined)} text=${text} />
        ${field}
        <${NameHint} />
        <p><button class="primary">Post${channel && ` to ${channel}`}</button></p>`;
}

/** Returns a function that saves the contents of NewNoteFields as a note on a link. */
export function useNoteWriter() {
    const { me } = useLinksContext();
    /**
     * @param {string} link
     * @param {FormData} data
     */
    return async (link, data) => {
        const channel = fieldOf(data, "channel");
        const content = readContent(data);
        // A note needs some content, so a bare bookmark repeats its link.
        if (isEmpty(content)) content.text = link;
        const note = { id: `${me}-${randomHex()}`, channel, link: provisionalLink(link), replies_to: null };
        await saveChange(note, null, content);
        localStorage.setItem(LAST_CHANNEL_KEY, channel);
    };
}

/** @param {FormData} data */
function readNonEmptyContent(data) {
    const content = readContent(data);
    if (isEmpty(content)) throw new Error("A note needs a text, a rating or a tag.");
    return content;
}

/** @param {{link: string, title?: string, channel?: string}} props */
export function NewNoteForm({ link, title, channel }) {
    const writeNote = useNoteWriter();
    const draftId = newNoteDraftId(link);
    // The field of a typed title goes away with the draft.
    const [, setPosted] = useState(0);
    /** @param {FormData} data */
    const submit = async (data) => {
        readNonEmptyContent(data);
        await writeNote(link, data);
        drafts.delete(draftId);
        setPosted((old) => old + 1);
    };
    return html`<${Form} class="card" draftId=${draftId} submit=${submit} aria-label="New note">
        <${NewNoteFields} ...${{ draftId, title, channel }} />
    <//>`;
}

/**
 * A reply is written to the channel of its parent.
 * @param {NoteFormProps} props
 */
export function ReplyForm({ note, onClose }) {
    const { me } = useLinksContext();
    const draftId = draftIdOf("reply", note);
    /** @param {FormData} data */
    const submit = async (data) => {
        const content = readContent(data);
        if (isEmpty(content)) throw new Error("A reply needs a text.");
        await saveChange({ ...note, id: `${me}-${randomHex()}`, replies_to: note.id }, null, content);
        drafts.delete(draftId);
        onClose();
    };
    return html`<${Form} draftId=${draftId} draftBase=${baseOf(note)} submit=${submit} aria-label="Reply">
        <label>Your reply <textarea name="text" rows="2" maxlength=${TEXT_BYTES_MAX} required autofocus></textarea></label>
        <p class="row"><button class="primary">Post reply to ${note.channel}</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}

/**
 * The form for editing a note. If the note has changed since the draft was begun, saving it results in a conflict. The
 * outbox shows that conflict, or this form does if the page sends changes at once.
 * @param {NoteFormProps} props
 */
export function EditForm({ note, onClose }) {
    const draftId = draftIdOf("edit", note);
    /** @type {[Annotation, unknown]} */
    const [before] = useState(() => drafts.baseOf(draftId) ?? baseOf(note));
    const [conflict, setConflict] = useState(/** @type {ConflictError | null} */ (null));
    const { title, body } = partsOf(before);
    // The node has never had a refused note, so its link can still change.
    const hasLinkField = note.change?.problem && !note.change.offer && !note.change.replaces[0] && !note.replies_to;
    /** @param {FormData} data */
    const submit = async (data) => {
        const content = readNonEmptyContent(data);
        // The fields cannot express a rating of 0 or a tag with a comma. An untouched field keeps such a value.
        if (content.rating === null && before.rating === 0) content.rating = 0;
        if (fieldOf(data, "tags") === before.tags.join(", ")) content.tags = before.tags;
        const entered = fieldOf(data, "link").trim() || note.link.original;
        const isMoved = entered !== note.link.original;
        const saved = {
            ...note,
            link: isMoved ? provisionalLink(entered) : note.link,
            undelete: conflict?.theirs === null,
        };
        try {
            if (isMoved || !isSameContent(before, content))
                await saveChange(saved, conflict ? conflict.theirs : before, content);
        } catch (error) {
            if (!(error instanceof ConflictError)) throw error;
            setConflict(error);
            return NOT_SUBMITTED;
        }
        drafts.delete(draftId);
        if (isMoved) navigate("links", "thread", entered);
        return onClose();
    };
    return html`<${Form} draftId=${draftId} draftBase=${before} submit=${submit} aria-label="Edit note">
        ${hasLinkField && html`<label>Link <input name="link" required inputmode="url" autocapitalize="none" autocomplete="off" defaultValue=${note.link.original} /></label>`}
        <${ContentFields} title=${note.replies_to && !title ? undefined : title} text=${body} rating=${before.rating} tags=${before.tags} autofocus />
        ${conflict && html`<div class="card notice" role="alert"><p class="warning">${conflict.message}</p>${conflict.theirs && html`<${Content} note=${conflict.theirs} />`}</div>`}
        <p class="row"><button class="primary">${conflict ? "Keep my version" : "Save"}</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}

/**
 * Shows the unfinished replies and edits on a link whose notes have been deleted or hidden.
 * @param {{link: Link, notes: Annotation[], onClose: () => void}} props `notes` are the link's remaining notes
 */
export function OrphanedDrafts({ link, notes, onClose }) {
    return Object.entries({ reply: ReplyForm, edit: EditForm }).flatMap(([form, DraftForm]) => {
        /** @type {Annotation[]} */
        const bases = drafts.keys(`${form} `).flatMap((id) => drafts.baseOf(id) ?? []);
        return select(bases, { link })
            .filter((base) => !notes.some(({ id }) => id === base.id))
            .map(
                (note) => html`<div key=${draftIdOf(form, note)} class="card notice">
                <p role="status">The note for this ${form} has been deleted or hidden. Your text is still here.</p>
                <${DraftForm} ...${{ note, onClose }} /></div>`,
            );
    });
}
