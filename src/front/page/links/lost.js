// Tells a guest about the channels that the guest can no longer use, and any author about hidden notes.
import { count } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useStored } from "../offline/storage.js";

/** @param {LostChannel} lost */
export function describeLoss({ name, reason }) {
    return {
        banned: `A moderator has banned you from the channel ${name}. Your notes there are hidden. Ask a moderator to lift the ban.`,
        removed: `Your access to the channel ${name} has been removed. To get it back, ask the person who invited you.`,
        revoked: "Your access has ended, because an administrator has revoked it. Ask for a new invitation link.",
        deleted: `The channel ${name} has been deleted, with all of its notes.`,
    }[reason];
}

/** @param {{storageKey: string, messages: string[], canDismiss: boolean}} props */
function Notices({ storageKey, messages, canDismiss }) {
    const [dismissed, setDismissed] = useState(() => localStorage.getItem(storageKey)?.split("\n") ?? []);
    const shown = messages.filter((message) => !canDismiss || !dismissed.includes(message));
    if (shown.length === 0) return null;
    const dismiss = () => {
        localStorage.setItem(storageKey, messages.join("\n"));
        setDismissed(messages);
    };
    return html`<div class="card notice" role="status">
        ${shown.map((message) => html`<p key=${message}>${message}</p>`)}
        ${canDismiss && html`<button type="button" class="plain" onClick=${dismiss}>Dismiss</button>`}
    </div>`;
}

/**
 * A notice can be dismissed unless it explains why the guest has no channel at all.
 * @param {{lost: LostChannel[], hasChannels: boolean}} props
 */
export function LostChannels({ lost, hasChannels }) {
    return html`<${Notices} storageKey="brusio dismissed" messages=${lost.map(describeLoss)} canDismiss=${hasChannels} />`;
}

/** A ban hides notes too. It takes no channel from the holder of a token, who can therefore go on posting. */
export function HiddenNotes() {
    const channels = (useStored("sync").hidden ?? []).map((key) => key.split(" ")[0]);
    const messages = [...new Set(channels)].map((name) => {
        const notes = count(channels.filter((each) => each === name).length, "note");
        return `A moderator has hidden ${notes} of yours in ${name}, or has banned you there. Ask a moderator to undo this.`;
    });
    return html`<${Notices} storageKey="brusio dismissed hidden" messages=${messages} canDismiss />`;
}
