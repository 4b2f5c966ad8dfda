// The conflicting versions of a note. The note's author resolves the conflict by keeping one of them.
import { request } from "../base/api.js";
import { ActionButton } from "../base/components.js";
import { count, RelativeTime } from "../base/format.js";
import { html } from "../base/library.js";
import { Content } from "./content.js";

/** @typedef {{note: Annotation, isMine: boolean, onChanged: () => void}} VersionsProps */

/** @param {VersionsProps & {version: AnnotationVersion | UnreadableVersion}} props */
function Version({ note, version, isMine, onChanged }) {
    if (version.modified === undefined)
        return html`<li class="card"><p>This version cannot be displayed, because a newer release of Brusio wrote it.</p></li>`;
    const keep = async () => {
        const path = `/v1/annotations/${note.id}/restore?channel=${note.channel}`;
        await request("POST", path, { json: { version: version.version } });
        onChanged();
    };
    return html`<li class="card">
        <p class="quiet"><${RelativeTime} time=${version.modified} /></p><${Content} note=${version} />
        ${isMine && html`<p><${ActionButton} action=${keep}>Keep this version<//></p>`}
    </li>`;
}

/** @param {VersionsProps} props */
export function Versions({ note, isMine, onChanged }) {
    if (!note.conflicts?.length) return null;
    const all = [note, ...note.conflicts];
    const total = (note.conflicts_total ?? note.conflicts.length) + 1;
    return html`<section class="versions">
        <p>This note has <strong>${count(total, "conflicting version")}</strong>.
            ${isMine ? " Choose the one to keep." : " Only its author can resolve the conflict."}</p>
        <ul class="cards">${all.map((version) => html`<${Version} key=${version.version} ...${{ note, version, isMine, onChanged }} />`)}</ul>
    </section>`;
}
