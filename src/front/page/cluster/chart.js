// A line chart in the page's colours. The legend shows the values as text.
import { html, useEffect, useRef, useState } from "../base/library.js";
import UPlot from "../vendor/uplot.js";

/**
 * Times are in seconds since the Unix epoch. A mark is drawn as a vertical line with a label. `format` converts a value
 * to text. A time has a remark if its samples cover only some nodes.
 * @typedef {{time: number, label: string}} Mark
 * @typedef {{times: number[], lines: {name: string, values: Samples}[], format: (value: number) => string,
 *     marks: Mark[], remarks: (string | null)[]}} ChartData
 */

const HEIGHT = 180;
const HEADROOM = 1.1;
const FONT = "11px system-ui, sans-serif";
const Y_AXIS_WIDTH = 62;
const X_AXIS_HEIGHT = 24;
const X_TICK_SPACING = 70;
// The labels have no seconds, so the ticks are whole minutes apart.
const X_TICK_SECONDS = [60, 120, 300, 600, 900, 1800];
const COLOURS = ["--accent", "--caution", "--bad"];
const DASHES = [[], [6, 3], [2, 3]];

/** @param {number} seconds */
const clock = (seconds) => new Date(seconds * 1000).toLocaleTimeString([], { hour: "2-digit", minute: "2-digit" });

/**
 * Returns the indexes of samples that have a gap on both sides. A line cannot show them, so they are drawn as points.
 * @param {UPlot} plot
 * @param {number} series
 */
function isolatedSamples(plot, series) {
    const values = plot.data[series];
    /** @param {number} at */
    const exists = (at) => (values[at] ?? null) !== null;
    return [...values.keys()].filter((at) => exists(at) && !exists(at - 1) && !exists(at + 1));
}

/**
 * A label is omitted if it would overlap a later one. A mark after the newest sample is drawn at the right edge.
 * @param {UPlot} plot
 * @param {Mark[]} marks newest first
 * @param {string} colour
 */
function drawMarks(plot, marks, colour) {
    const { ctx: context, bbox: box } = plot;
    const gap = 3 * devicePixelRatio;
    let freeUntil = Number.POSITIVE_INFINITY;
    context.save();
    context.fillStyle = colour;
    context.font = FONT.replace(/\d+/, (pixels) => String(Number(pixels) * devicePixelRatio));
    context.textAlign = "right";
    context.textBaseline = "bottom";
    for (const { time, label } of marks) {
        const x = Math.round(Math.min(plot.valToPos(time, "x", true), box.left + box.width));
        context.fillRect(x, box.top - gap, Math.ceil(devicePixelRatio), box.height + gap);
        if (x > freeUntil) continue;
        context.fillText(label, x + gap, box.top - gap);
        freeUntil = x - context.measureText(label).width - gap;
    }
    context.restore();
}

/**
 * Shades the time around each sample that has a remark, so that an incomplete sum does not look like a drop.
 * @param {UPlot} plot
 * @param {ChartData} data
 * @param {string} colour
 */
function shadeIncomplete({ ctx: context, bbox: box }, { times, remarks }, colour) {
    /** @param {number} at */
    const edge = (at) => Math.round(box.left + box.width * Math.max(0, Math.min(at / (times.length - 1), 1)));
    context.save();
    context.fillStyle = colour;
    for (const [at, remark] of remarks.entries())
        if (remark) context.fillRect(edge(at - 0.5), box.top, edge(at + 0.5) - edge(at - 0.5), box.height);
    context.restore();
}

/**
 * @param {HTMLElement} container
 * @param {{current: ChartData}} latest
 * @param {(index: number | null) => void} onHover
 * @returns {UPlot.Options}
 */
function plotOptions(container, latest, onHover) {
    const { lines, format } = latest.current;
    /**
     * Colours are looked up on every redraw, so that they follow a switch to dark mode.
     * @param {string} name
     */
    const colour = (name) => () => getComputedStyle(container).getPropertyValue(name);
    const axis = {
        stroke: colour("--quiet"),
        grid: { stroke: colour("--line"), width: 1 },
        ticks: { show: false },
        font: FONT,
    };
    return {
        width: container.clientWidth,
        height: HEIGHT,
        padding: [18, 14, 0, 0],
        legend: { show: false },
        cursor: { y: false, drag: { x: false, y: false }, sync: { key: "metrics" } },
        scales: { y: { range: (_, _min, max) => [0, max > 0 ? max * HEADROOM : 1] } },
        axes: [
            {
                ...axis,
                size: X_AXIS_HEIGHT,
                space: X_TICK_SPACING,
                incrs: X_TICK_SECONDS,
                values: (_, ticks) => ticks.map(clock),
            },
            { ...axis, size: Y_AXIS_WIDTH, space: 35, values: (_, ticks) => ticks.map(format) },
        ],
        series: [
            {},
            ...lines.map((_, at) => ({
                stroke: colour(COLOURS[at]),
                width: 2,
                dash: DASHES[at],
                points: { show: false, size: 4, fill: colour(COLOURS[at]), filter: isolatedSamples },
            })),
        ],
        hooks: {
            setCursor: [(plot) => onHover(plot.cursor.idx ?? null)],
            drawClear: [(plot) => shadeIncomplete(plot, latest.current, colour("--soft")())],
            draw: [(plot) => drawMarks(plot, latest.current.marks, colour("--text")())],
        },
    };
}

/**
 * Creates the plot once, and updates it when the data, the width or the colour scheme changes. Returns the ref for
 * the plot's container.
 * @param {ChartData} data
 * @param {(index: number | null) => void} onHover
 */
function usePlot(data, onHover) {
    const ref = useRef(/** @type {HTMLElement | null} */ (null));
    const latest = useRef(data);
    latest.current = data;
    const plot = useRef(/** @type {UPlot | null} */ (null));
    useEffect(() => {
        const container = ref.current;
        if (!container) return undefined;
        const created = new UPlot(plotOptions(container, latest, onHover), [[]], container);
        const observer = new ResizeObserver(() => created.setSize({ width: container.clientWidth, height: HEIGHT }));
        const darkMode = matchMedia("(prefers-color-scheme: dark)");
        const redraw = () => created.redraw();
        plot.current = created;
        observer.observe(container);
        darkMode.addEventListener("change", redraw);
        return () => {
            observer.disconnect();
            darkMode.removeEventListener("change", redraw);
            created.destroy();
        };
    }, []);
    useEffect(
        () => plot.current?.setData([data.times, ...data.lines.map((line) => line.values)]),
        [data.times, data.marks.length],
    );
    return ref;
}

/**
 * The legend and the remark above the axis describe the time under the pointer, or else the newest sample.
 * @param {ChartData & {title: string}} props
 */
export function Chart({ title, times, lines, format, marks, remarks }) {
    const [hovered, setHovered] = useState(/** @type {number | null} */ (null));
    const ref = usePlot({ times, lines, format, marks, remarks }, setHovered);
    const at = Math.min(hovered ?? times.length, times.length - 1);
    const legend = lines.map(({ name, values }, index) => {
        const value = values[at];
        return html`<li key=${name}>
            <svg class=${`swatch line-${index}`} viewBox="0 0 20 4" aria-hidden="true"><path d="M0 2h20" /></svg>
            ${name} <strong>${value === null ? "–" : format(value)}</strong></li>`;
    });
    return html`<figure class="card">
        <figcaption class="row headline"><h3>${title}</h3>${hovered !== null && html`<small class="quiet">${new Date(times[at] * 1000).toLocaleTimeString()}</small>`}</figcaption>
        <ul class="row">${legend}</ul>
        <div class="caution coverage">${remarks[at]}</div>
        <div ref=${ref} class="plot" aria-hidden="true"></div>
    </figure>`;
}
