// A confirmation dialog for a cluster change. It shows the result of a dry run before the change is made.
/** @import {Resource} from "../base/api.js" */
/** @import {ConfirmProps} from "../base/components.js" */
import { useResource, withQuery } from "../base/api.js";
import { Confirm, Pending } from "../base/components.js";
import { html } from "../base/library.js";

/**
 * `plan` holds the query parameters for /v1/cluster/plan.
 * @param {ConfirmProps & {plan: Query}} props
 */
export function ConfirmPlan({ plan, children, ...dialog }) {
    /** @type {Resource<{possible: boolean, sentence: string, consequences?: string[]}>} */
    const { value, error, reload } = useResource(withQuery("/v1/cluster/plan", plan));
    const consequences = value?.consequences?.map((sentence) => html`<p class="warning">${sentence}</p>`);
    return html`<${Confirm} ...${dialog} disabled=${!value?.possible}>
        ${children}
        ${value ? html`<div role="status"><p>${value.sentence}</p>${consequences}</div>` : html`<${Pending} error=${error} retry=${reload} />`}
    <//>`;
}
