// The metrics of a timeline, as charts and as a table.
/** @import {Mark} from "./chart.js" */
/** @import {Reducer, Timeline} from "./history.js" */
import { Select } from "../base/components.js";
import { duration, rounded, size } from "../base/format.js";
import { html, useMemo, useState } from "../base/library.js";
import { Chart } from "./chart.js";
import { combine, coverageOf, highest, lowest, reportingNodes, sum } from "./history.js";

const ROWS_MAX = 12;
const FITTED_SECONDS_MIN = 180;
/** The keys are seconds, with a suffix that keeps them in this order. */
const RANGES = { fit: "All data", "300s": "5 minutes", "900s": "15 minutes", "3600s": "1 hour" };

/**
 * `lines` maps each label in the legend to a series of /v1/history. `reduce` combines the nodes' samples. A chart that
 * `isOptional` appears only if it has a sample above 0.
 * @type {{title: string, format: (value: number) => string, reduce: Reducer, lines: Record<string, string>,
 *     isOptional?: boolean}[]}
 */
const CHARTS = [
    {
        title: "Requests per second",
        format: rounded,
        reduce: sum,
        lines: { reads: "reads_per_second", writes: "writes_per_second", errors: "failures_per_second" },
    },
    {
        title: "Latency (99th percentile)",
        format: duration,
        reduce: highest,
        lines: { reads: "read_seconds", writes: "write_seconds" },
    },
    { title: "Redis clients", format: rounded, reduce: sum, lines: { connected: "clients" } },
    { title: "Memory", format: size, reduce: sum, lines: { resident: "memory_bytes" } },
    { title: "Disk", format: size, reduce: sum, lines: { used: "disk_bytes" } },
    { title: "Storage space", format: size, reduce: lowest, lines: { free: "room_bytes" } },
    {
        title: "Optimistic writes being spread",
        format: rounded,
        reduce: sum,
        lines: { writes: "rumors" },
        isOptional: true,
    },
];

/**
 * Returns the index of the first sample in the range.
 * @param {Timeline} timeline
 * @param {string} range
 */
function startOf(timeline, range) {
    const { times } = timeline;
    const end = times[times.length - 1];
    const first = times[reportingNodes(timeline).findIndex((number) => number !== null)] ?? end;
    const from = range === "fit" ? Math.min(first, end - FITTED_SECONDS_MIN) : end - Number.parseInt(range, 10);
    return times.findIndex((time) => time >= from);
}

/**
 * @param {Timeline} timeline
 * @param {string} range
 */
function chartsOf(timeline, range) {
    const start = startOf(timeline, range);
    const charts = CHARTS.map(({ lines, ...chart }) => ({
        ...chart,
        lines: Object.entries(lines).map(([name, key]) => ({
            name,
            values: combine(timeline, key, chart.reduce).slice(start),
        })),
    }));
    return {
        times: timeline.times.slice(start),
        remarks: coverageOf(timeline).slice(start),
        charts: charts.filter(({ isOptional, lines }) => !isOptional || lines[0].values.some(Boolean)),
    };
}

/**
 * Ignores gaps. Returns null if there are no samples.
 * @param {Samples} samples
 */
function mean(samples) {
    const values = samples.filter((value) => value !== null);
    return values.length === 0 ? null : sum(values) / values.length;
}

/**
 * Averages, newest first. The table makes the charts' data available to screen readers and for copying.
 * @param {ReturnType<typeof chartsOf>} props
 */
function MetricsTable({ times, charts }) {
    const columns = charts.flatMap(({ title, format, lines }) =>
        lines.map(({ name, values }) => ({ title: `${title}: ${name}`, format, values })),
    );
    const samplesPerRow = Math.ceil(times.length / ROWS_MAX);
    const rows = Array.from({ length: Math.ceil(times.length / samplesPerRow) }, (_, at) => {
        const end = times.length - at * samplesPerRow;
        const cells = columns.map(({ format, values }) => {
            const value = mean(values.slice(Math.max(0, end - samplesPerRow), end));
            return html`<td>${value === null ? "–" : format(value)}</td>`;
        });
        return html`<tr><th scope="row">${new Date(times[end - 1] * 1000).toLocaleTimeString()}</th>${cells}</tr>`;
    });
    return html`<details class="card"><summary>Show as a table</summary>
        <div class="wide" role="region" aria-label="Averages" tabindex="0"><table>
            <thead><tr><th scope="col">Average until</th>${columns.map(({ title }) => html`<th scope="col">${title}</th>`)}</tr></thead>
            <tbody>${rows}</tbody>
        </table></div>
    </details>`;
}

/**
 * `children` are further controls.
 * @param {{timeline: Timeline, marks?: Mark[], children?: Children}} props
 */
export function Metrics({ timeline, marks = [], children }) {
    const [range, setRange] = useState("fit");
    const shown = useMemo(() => chartsOf(timeline, range), [timeline, range]);
    const { times, remarks, charts } = shown;
    const inRange = marks.filter(({ time }) => time >= times[0]);
    return html`
        <div class="row controls"><h2>History</h2>${children}
            <${Select} label="Time range" options=${RANGES} onChange=${(event) => setRange(event.currentTarget.value)} /></div>
        ${remarks.some(Boolean) && html`<p class="quiet"><small>Shaded periods cover only some nodes. The others were down, or have lost their history in a restart.</small></p>`}
        <div class="cards charts">${charts.map((chart) => html`<${Chart} key=${chart.title} ...${{ ...chart, times, remarks }} marks=${inRange} />`)}</div>
        <p class="quiet">A gap means that no node was running or serving, or that there were no requests.</p>
        <${MetricsTable} ...${shown} />`;
}
