// Shows whether a value of a first-wins keyspace is tentative, final or rejected.
import { getJson } from "../base/api.js";
import { html, useEffect, useState } from "../base/library.js";
import { OUTCOME_POLL_MS, writePathOf } from "./record.js";

/**
 * It follows the write without reloading the value, which would disturb an edit.
 * @param {{keyspace: Keyspace, name: string, record: LoadedRecord}} props
 */
export function WriteState({ keyspace, name, record }) {
    const [outcome, setOutcome] = useState(record.state === "stable" ? "final" : "tentative");
    useEffect(() => {
        if (outcome !== "tentative") return undefined;
        const path = writePathOf(keyspace, name, record.etag ?? "");
        /** @param {{outcome: string}} write */
        const show = (write) => write.outcome !== "tentative" && setOutcome(write.outcome);
        // The next poll repeats a failed request.
        const timer = setInterval(() => getJson(path).then(show, () => {}), OUTCOME_POLL_MS);
        return () => clearInterval(timer);
    }, [outcome]);
    const advice = outcome === "rejected" && ": this value was not accepted. Revert shows the current one.";
    return html`<span aria-live="polite"><strong>${outcome}</strong>${advice}</span>`;
}
