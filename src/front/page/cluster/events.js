// The cluster's event log, newest first.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { Pending, ShowMore } from "../base/components.js";
import { Timestamp } from "../base/format.js";
import { html, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";

const PAGE_SIZE = 20;

export function useEventLog() {
    /** @type {Resource<{events: ClusterEvent[]}>} */
    const log = useResource("/v1/cluster/events");
    useEvent("event", log.reload);
    useEvent("lagged", log.reload);
    return log;
}

/** @param {{label: string, events: ClusterEvent[]}} props */
export function EventList({ label, events }) {
    const rows = events.map(
        (event) =>
            html`<li key=${event.number}><span class="when">${event.late && "before "}<${Timestamp} time=${event.time} /></span> ${event.sentence}</li>`,
    );
    return html`<ol class="events" aria-label=${label}>${rows}</ol>
        ${events.some(({ late }) => late) && html`<p class="quiet"><small>“Before” means that this node was out of contact, and does not know when the event happened. Another node's page may know.</small></p>`}`;
}

export function Events() {
    const { value, error, reload } = useEventLog();
    const [limit, setLimit] = useState(PAGE_SIZE);
    if (!value) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`
        <${EventList} label="Events" events=${value.events.slice(0, limit)} />
        <${ShowMore} load=${limit < value.events.length ? () => setLimit(limit + PAGE_SIZE) : null} />`;
}
