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
    /** @type {Resource<{possible: boolean, sentence: string}>} */
    const { value, error } = useResource(withQuery("/v1/cluster/plan", plan));
    return html`<${Confirm} ...${dialog} disabled=${!value?.possible}>
        ${children}
        ${value ? html`<p role="status">${value.sentence}</p>` : html`<${Pending} error=${error} />`}
    <//>`;
}
