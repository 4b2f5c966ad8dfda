// The cluster's event log, newest first.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { Pending, ShowMore } from "../base/components.js";
import { Timestamp } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";

const PAGE_SIZE = 20;

export function Events() {
    /** @type {Resource<{events: ClusterEvent[]}>} */
    const { value, error, reload } = useResource("/v1/cluster/events");
    const [limit, setLimit] = useState(PAGE_SIZE);
    useEvent("event", reload);
    useEvent("lagged", reload);
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    const rows = value.events
        .slice(0, limit)
        .map((event) => html`<li key=${event.number}><${Timestamp} time=${event.time} /> ${event.sentence}</li>`);
    return html`
        <ol class="events" aria-label="Events">${rows}</ol>
        <${ShowMore} load=${limit < value.events.length ? () => setLimit(limit + PAGE_SIZE) : null} />`;
}
