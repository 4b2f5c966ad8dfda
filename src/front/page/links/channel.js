// One channel: its notes, and the actions that apply to the whole channel.
import { useAccess } from "../base/access.js";
import { request } from "../base/api.js";
import { ConfirmButton, NotFound } from "../base/components.js";
import { count } from "../base/format.js";
import { html } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { useLinksContext } from "./context.js";
import { Feed } from "./feed.js";
import { LinkList } from "./list.js";

/** @param {{name: string, annotations: number}} props */
function DeleteChannel({ name, annotations }) {
    const { reload } = useLinksContext();
    const remove = async () => {
        await request("POST", `/v1/channels/${name}/delete`);
        reload();
        navigate("links");
    };
    return html`<${ConfirmButton} label="Delete channel" title=${`Delete the channel ${name}?`} verb="Delete" action=${remove}>
        <p>The channel and its ${count(annotations, "note")} will be deleted from every node, and its guests will lose access to it. This cannot be undone.</p>
    <//>`;
}

/** @param {{name: string}} props */
export function Channel({ name }) {
    const { channels, lost, roleIn } = useLinksContext();
    const { canManagePeople } = useAccess();
    const channel = channels.find((each) => each.name === name);
    const role = roleIn(name);
    const actions = html`<div class="row actions">
        ${canManagePeople && html`<a href=${hrefOf("people", name)}>Invite</a>`}
        ${role === "moderate" && html`<a href=${hrefOf("links", "moderation", name)}>Moderation</a>`}
        ${role !== "read" && html`<a href=${hrefOf("links", "import", name)}>Import</a>`}
        <a href=${hrefOf("links", "export", name)}>Export</a>
        <${Feed} filter=${{ channel: name }} />
        ${canManagePeople && html`<${DeleteChannel} ...${channel} />`}
    </div>`;
    if (!channel && lost.some((each) => each.name === name))
        return html`<h1>${name}</h1><p>You no longer have access to this channel.</p>`;
    if (!channel)
        return html`<h1>${name}</h1><${NotFound} title="No such channel." href=${hrefOf("links")}>Open the newest links<//>`;
    return html`<div class="row headline"><h1>${name}</h1>${actions}</div>
        <${LinkList} filter=${{ channel: name }} empty="This channel has no notes yet." />`;
}
