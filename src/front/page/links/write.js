// The forms for writing a note, replying to a note and editing a note.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { Form, fieldOf, Select } from "../base/components.js";
import { drafts } from "../base/drafts.js";
import { html, useId } from "../base/library.js";
import { CHANNEL_NAME } from "./channels.js";
import { useLinksContext } from "./context.js";
import { NameHint } from "./name.js";
import { RatingField } from "./rating.js";

/** @typedef {{note: Annotation, onSaved: () => void, onClose: () => void}} NoteFormProps */

const DEFAULT_CHANNEL = "general";
const LAST_CHANNEL_KEY = "brusio channel";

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

/** @param {FormData} data */
function tagsOf(data) {
    const tags = fieldOf(data, "tags").split(",");
    return [...new Set(tags.map((tag) => tag.trim()).filter(Boolean))];
}

/** @param {FormData} data */
function ratingOf(data) {
    return data.get("rating") ? Number(data.get("rating")) : null;
}

/** @param {{note?: Annotation, autofocus?: boolean}} props */
function ContentFields({ note, autofocus }) {
    return html`
        <label>Your annotation <textarea name="text" rows="3" maxlength="4096" autofocus=${autofocus} defaultValue=${note?.text ?? ""}></textarea></label>
        <${RatingField} rating=${note?.rating} />
        <label>Tags <input name="tags" placeholder="Separate tags with commas" defaultValue=${note?.tags.join(", ") ?? ""} /></label>`;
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

/** @param {{link: string, channel?: string, onSaved: () => void}} props */
export function NewNoteForm({ link, channel, onSaved }) {
    const { reload } = useLinksContext();
    /** @param {FormData} data */
    const submit = async (data) => {
        const json = {
            channel: fieldOf(data, "channel"),
            link,
            text: fieldOf(data, "text"),
            tags: tagsOf(data),
            rating: ratingOf(data) ?? undefined,
        };
        await request("POST", "/v1/annotations", { json });
        localStorage.setItem(LAST_CHANNEL_KEY, json.channel);
        reload();
        onSaved();
    };
    return html`<${Form} class="card" draftId=${newNoteDraftId(link)} submit=${submit} aria-label="New annotation">
        <${ContentFields} />
        <${ChannelField} channel=${channel} />
        <${NameHint} />
        <p><button class="primary">Post</button></p>
    <//>`;
}

/**
 * A reply is written to the channel of its parent.
 * @param {NoteFormProps} props
 */
export function ReplyForm({ note, onSaved, onClose }) {
    const draftId = draftIdOf("reply", note);
    /** @param {FormData} data */
    const submit = async (data) => {
        const json = { channel: note.channel, link: note.link.original, text: data.get("text"), replies_to: note.id };
        await request("POST", "/v1/annotations", { json });
        onSaved();
    };
    return html`<${Form} draftId=${draftId} submit=${submit} aria-label="Reply">
        <label>Your reply <textarea name="text" rows="2" maxlength="4096" required autofocus></textarea></label>
        <p class="row"><button class="primary">Post reply</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}

/**
 * The form for editing a note. It sends only the changed fields, and fails if the note has changed since it was shown.
 * @param {NoteFormProps} props
 */
export function EditForm({ note, onSaved, onClose }) {
    const draftId = draftIdOf("edit", note);
    /** @param {FormData} data */
    const submit = async (data) => {
        /** @type {{text?: string | null, rating?: number | null, tags?: string[]}} */
        const json = {};
        const text = fieldOf(data, "text");
        const tags = tagsOf(data);
        if (text !== note.text) json.text = text || null;
        // The field shows a rating of 0 as "None". Treat the two as equal, so that an untouched field is not a change.
        if (ratingOf(data) !== (note.rating || null)) json.rating = ratingOf(data);
        if (tags.join() !== note.tags.join()) json.tags = tags;
        if (Object.keys(json).length > 0) {
            const path = `/v1/annotations/${note.id}?channel=${note.channel}`;
            await request("PATCH", path, { json, headers: { "If-Match": `"${note.version}"` } });
        }
        onSaved();
    };
    return html`<${Form} draftId=${draftId} submit=${submit} aria-label="Edit annotation">
        <${ContentFields} note=${note} autofocus />
        <p class="row"><button class="primary">Save</button><${CancelButton} draftId=${draftId} onClose=${onClose} /></p>
    <//>`;
}
