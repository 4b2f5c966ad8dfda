// The user's display name. The name is signed with the user's private key, so nobody else can change it.
import { request } from "../base/api.js";
import { Form, fieldOf } from "../base/components.js";
import { html } from "../base/library.js";
import { hrefOf } from "../base/route.js";
import { shortId } from "./author.js";
import { useLinksContext } from "./context.js";

const PATH = "/v1/authors/name";

export function NameForm() {
    const { myName, reload } = useLinksContext();
    /** @param {FormData} data */
    const submit = async (data) => {
        const name = fieldOf(data, "name").trim();
        await (name === "" ? request("DELETE", PATH) : request("PUT", PATH, { json: { name } }));
        reload();
    };
    return html`<${Form} class="row fields" draftId="display name" submit=${submit}>
        <label>Your display name <input name="name" maxlength="64" autocomplete="nickname" defaultValue=${myName ?? ""} /></label>
        <button class="primary">Save</button>
    <//>`;
}

/** Suggests setting a display name, if the user has none. */
export function NameHint() {
    const { me, myName } = useLinksContext();
    if (myName || !me) return null;
    return html`<p class="quiet">Others see you as ${shortId(me)}. <a href=${hrefOf("links", "author", me)}>Set a display name</a></p>`;
}
