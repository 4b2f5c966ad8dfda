// The forms for writing a note, replying to a note and editing a note.
import { useAccess } from "../base/access.js";
import { Form, fieldOf, Select } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { html, useId, useState } from "../base/library.js";
import { isSameContent, saveChange } from "../offline/outbox.js";
import { provisionalLink } from "../offline/query.js";
import { randomHex } from "../offline/storage.js";
import { CHANNEL_NAME } from "./channels.js";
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

/** @param {string} text */
const bytesOf = (text) => new TextEncoder().encode(text).length;

/**
 * Reads a form's fields. The limits are checked here, because the node may see the note only much later.
 * @param {FormData} data
 * @returns {NoteContent}
 */
function readContent(data) {
    const title = fieldOf(data, "title").trim();
    const text = [title, fieldOf(data, "text").replace(/\r\n?/g, "\n")].filter(Boolean).join("\n\n");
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
 * The input for a new note's channel. It defaults to `channel`, or else to the channel that the user last wrote to. A
 * guest cannot create channels, and so chooses from a list.
 * @param {{channel?: string}} props
 */
export function ChannelField({ channel }) {
    const { channels, writable } = useLinksContext();
    const { canAddChannels } = useAccess();
    const id = useId();
    const initial = channel || localStorage.getItem(LAST_CHANNEL_KEY) || DEFAULT_CHANNEL;
    if (!canAddChannels)
        return html`<${Select} label="Channel" name="channel" initial=${initial} options=${Object.fromEntries(writable.map((name) => [name, name]))} />`;
    return html`<label>Channel
        <input name="channel" list=${id} defaultValue=${initial} ...${CHANNEL_NAME}
            title=${`${CHANNEL_NAME.title} A new name creates a channel.`} />
        <datalist id=${id}>${channels.map(({ name }) => html`<option value=${name} />`)}</datalist>
    </label>`;
}

/** @param {{draftId: string, onClose: () => void}} props */
function CancelButton({ draftId, onClose }) {
    const cancel = () => {
        drafts.delete(draftId);
        onClose();
    };
    return html`<button type="button" onClick=${cancel}>Cancel</button>`;
}

/** @param {{title?: string, text?: string, channel?: string}} props */
export function NewNoteFields({ title, text, channel }) {
    return html`<${ContentFields} title=${title} text=${text} />
        <${ChannelField} channel=${channel} />
        <${NameHint} />
        <p><button class="primary">Post</button></p>`;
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

/** @param {{link: string, title?: string, channel?: string}} props */
export function NewNoteForm({ link, title, channel }) {
    const writeNote = useNoteWriter();
    /** @param {FormData} data */
    const submit = (data) => writeNote(link, data);
    return html`<${Form} class="card" draftId=${newNoteDraftId(link)} submit=${submit} aria-label="New note">
        <${NewNoteFields} title=${title} channel=${channel} />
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
        await saveChange({ ...note, id: `${me}-${randomHex()}`, replies_to: note.id }, null, readContent(data));
        onClose();
    };
    return html`<${Form} draftId=${draftId} submit=${submit} aria-label="Reply">
        <label>Your reply <textarea name="text" rows="2" maxlength=${TEXT_BYTES_MAX} required autofocus></textarea></label>
        <p class="row"><button class="primary">Post reply</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}

/**
 * The form for editing a note. If the note changes while the form is open, saving it results in a conflict.
 * @param {NoteFormProps} props
 */
export function EditForm({ note, onClose }) {
    const [before] = useState(note);
    const { title, body } = partsOf(before);
    const draftId = draftIdOf("edit", note);
    /** @param {FormData} data */
    const submit = async (data) => {
        const content = readContent(data);
        if (isEmpty(content)) throw new Error("A note needs a text, a rating or a tag.");
        // The fields cannot express a rating of 0 or a tag with a comma. An untouched field keeps such a value.
        if (content.rating === null && before.rating === 0) content.rating = 0;
        if (fieldOf(data, "tags") === before.tags.join(", ")) content.tags = before.tags;
        if (!isSameContent(before, content)) await saveChange(note, before, content);
        onClose();
    };
    return html`<${Form} draftId=${draftId} submit=${submit} aria-label="Edit note">
        <${ContentFields} title=${note.replies_to && !title ? undefined : title} text=${body} rating=${before.rating} tags=${before.tags} autofocus />
        <p class="row"><button class="primary">Save</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}
