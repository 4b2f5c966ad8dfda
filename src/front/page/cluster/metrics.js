// The last hour of metrics from the node that serves the page, as charts and as a table.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { ErrorMessage } from "../base/components.js";
import { duration, rounded, size } from "../base/format.js";
import { html, useEffect, useMemo } from "../base/library.js";
import { Chart } from "./chart.js";

const TITLE = "This node in the last hour";
const REFRESH_MS = 15000;
const ROWS = 12;

/**
 * `lines` maps each label in the legend to a series of /v1/history.
 * @type {{title: string, format: (value: number) => string, lines: Record<string, string>}[]}
 */
const CHARTS = [
    {
        title: "Requests per second",
        format: rounded,
        lines: { reads: "reads_per_second", writes: "writes_per_second", errors: "failures_per_second" },
    },
    { title: "Latency (99th percentile)", format: duration, lines: { reads: "read_seconds", writes: "write_seconds" } },
    { title: "Storage space", format: size, lines: { free: "room_bytes" } },
    { title: "Optimistic writes being spread", format: rounded, lines: { rumors: "rumors" } },
];

/**
 * Ignores gaps. Returns null if there are no samples.
 * @param {Samples} samples
 */
function mean(samples) {
    const values = samples.filter((value) => value !== null);
    return values.length === 0 ? null : values.reduce((sum, value) => sum + value, 0) / values.length;
}

/**
 * Five-minute averages, newest first. The table makes the charts' data available to screen readers and for copying.
 * @param {{times: number[], series: MetricsHistory["series"]}} props
 */
function MetricsTable({ times, series }) {
    const columns = CHARTS.flatMap(({ title, format, lines }) =>
        Object.entries(lines).map(([name, key]) => ({ title: `${title}: ${name}`, format, values: series[key] })),
    );
    const samplesPerRow = times.length / ROWS;
    const rows = Array.from({ length: ROWS }, (_, at) => {
        const end = times.length - at * samplesPerRow;
        const cells = columns.map(({ format, values }) => {
            const value = mean(values.slice(end - samplesPerRow, end));
            return html`<td>${value === null ? "–" : format(value)}</td>`;
        });
        return html`<tr><th scope="row">${new Date(times[end - 1] * 1000).toLocaleTimeString()}</th>${cells}</tr>`;
    });
    return html`<details class="card"><summary>Show as a table</summary>
        <div class="wide" role="region" aria-label="Five-minute averages" tabindex="0"><table>
            <thead><tr><th scope="col">Five minutes ending</th>${columns.map(({ title }) => html`<th scope="col">${title}</th>`)}</tr></thead>
            <tbody>${rows}</tbody>
        </table></div>
    </details>`;
}

export function useHistory() {
    /** @type {Resource<MetricsHistory>} */
    const { value, error, reload } = useResource("/v1/history");
    useEffect(() => {
        const timer = setInterval(() => document.hidden || reload(), REFRESH_MS);
        return () => clearInterval(timer);
    }, [reload]);
    return { value, error, reload };
}

/** @param {Resource<MetricsHistory>} props */
export function Metrics({ value, error, reload }) {
    const times = useMemo(() => {
        if (!value) return [];
        const end = new Date(value.time).getTime() / 1000;
        const { length } = value.series.rumors;
        return Array.from({ length }, (_, at) => end - (length - 1 - at) * value.step_seconds);
    }, [value]);
    if (!value) return html`<h2>${TITLE}</h2><${ErrorMessage} error=${error} retry=${reload} />`;
    const charts = CHARTS.map(
        ({ title, format, lines }) => html`<${Chart} key=${title} title=${title} times=${times} format=${format}
            lines=${Object.entries(lines).map(([name, key]) => ({ name, values: value.series[key] }))} />`,
    );
    return html`
        <h2>${TITLE}</h2>
        <div class="cards charts">${charts}</div>
        <p class="quiet">A gap means that the node was stopped, was not serving, or received no requests. Each node's page shows its own metrics.</p>
        <${MetricsTable} times=${times} series=${value.series} />`;
}
