// One channel: its notes, and the actions that apply to the whole channel.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ConfirmButton } from "../base/components.js";
import { count } from "../base/format.js";
import { html } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { Notes } from "./notes.js";

/** @param {{name: string, annotations: number}} props */
function DeleteChannel({ name, annotations }) {
    const { reload } = useLinksContext();
    const remove = async () => {
        await request("POST", `/v1/channels/${name}/delete`);
        reload();
        navigate("links");
    };
    return html`<${ConfirmButton} label="Delete channel" title=${`Delete the channel ${name}?`} verb="Delete" action=${remove}>
        <p>The channel and its ${count(annotations, "annotation")} will be deleted from every node, and its guests will lose access to it. This cannot be undone.</p>
    <//>`;
}

/** @param {{name: string}} props */
export function Channel({ name }) {
    const { channels, roleIn } = useLinksContext();
    const { canManagePeople, isMember } = useAccess();
    const channel = channels.find((each) => each.name === name);
    const role = roleIn(name);
    const actions = html`<div class="row actions">
        ${canManagePeople && html`<a href=${hrefOf("people", name)}>Invite</a>`}
        ${role === "moderate" && isMember && html`<a href=${hrefOf("links", "moderation", name)}>Moderation</a>`}
        ${role !== "read" && html`<a href=${hrefOf("links", "import", name)}>Import</a>`}
        <a href=${hrefOf("links", "export", name)}>Export</a>
        <${Feed} filter=${{ channel: name }} />
        ${canManagePeople && html`<${DeleteChannel} ...${channel} />`}
    </div>`;
    return html`<h1>${name}</h1>
        ${channel && actions}
        <${Notes} filter=${{ channel: name }} empty="This channel has no annotations yet." />`;
}
