// Tells a guest about the channels that the guest can no longer use.
import { html, useState } from "../base/library.js";

const STORAGE_KEY = "brusio dismissed";

/** @param {LostChannel} lost */
export function describeLoss({ name, reason }) {
    return {
        banned: `A moderator has banned you from the channel ${name}. Your notes there are hidden. Ask a moderator to lift the ban.`,
        removed: `Your access to the channel ${name} has been removed. To get it back, ask the person who invited you.`,
        revoked: "Your access has ended, because an administrator has revoked it. Ask for a new invitation link.",
        deleted: `The channel ${name} has been deleted, with all of its notes.`,
    }[reason];
}

/**
 * A notice can be dismissed unless it explains why the guest has no channel at all.
 * @param {{lost: LostChannel[], hasChannels: boolean}} props
 */
export function LostChannels({ lost, hasChannels }) {
    const [dismissed, setDismissed] = useState(() => localStorage.getItem(STORAGE_KEY)?.split("\n") ?? []);
    const messages = lost.map(describeLoss);
    const shown = messages.filter((message) => !hasChannels || !dismissed.includes(message));
    if (shown.length === 0) return null;
    const dismiss = () => {
        localStorage.setItem(STORAGE_KEY, messages.join("\n"));
        setDismissed(messages);
    };
    return html`<div class="card notice" role="status">
        ${shown.map((message) => html`<p key=${message}>${message}</p>`)}
        ${hasChannels && html`<button type="button" class="plain" onClick=${dismiss}>Dismiss</button>`}
    </div>`;
}
