// A line chart in the page's colours. The legend shows the values as text.
import { html, useEffect, useRef, useState } from "../base/library.js";
import UPlot from "../vendor/uplot.js";

/**
 * `times` are in seconds since the Unix epoch. `format` converts a value to text.
 * @typedef {{times: number[], lines: {name: string, values: Samples}[], format: (value: number) => string}} ChartData
 */

const HEIGHT = 130;
const HEADROOM = 1.1;
const FONT = "11px system-ui, sans-serif";
const Y_AXIS_WIDTH = 62;
const X_AXIS_HEIGHT = 24;
const X_TICK_SPACING = 70;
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
 * @param {HTMLElement} container
 * @param {ChartData} data
 * @param {(index: number | null) => void} onHover
 * @returns {UPlot.Options}
 */
function plotOptions(container, { lines, format }, onHover) {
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
        legend: { show: false },
        cursor: { y: false, drag: { x: false, y: false }, sync: { key: "metrics" } },
        scales: { y: { range: (_, _min, max) => [0, max > 0 ? max * HEADROOM : 1] } },
        axes: [
            { ...axis, size: X_AXIS_HEIGHT, space: X_TICK_SPACING, values: (_, ticks) => ticks.map(clock) },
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
        hooks: { setCursor: [(plot) => onHover(plot.cursor.idx ?? null)] },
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
    const plot = useRef(/** @type {UPlot | null} */ (null));
    useEffect(() => {
        const container = ref.current;
        if (!container) return undefined;
        const created = new UPlot(plotOptions(container, data, onHover), [[]], container);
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
    useEffect(() => plot.current?.setData([data.times, ...data.lines.map((line) => line.values)]), [data.times]);
    return ref;
}

/** @param {ChartData & {title: string}} props */
export function Chart({ title, times, lines, format }) {
    const [hovered, setHovered] = useState(/** @type {number | null} */ (null));
    const ref = usePlot({ times, lines, format }, setHovered);
    const legend = lines.map(({ name, values }, index) => {
        const value = values[hovered ?? times.length - 1];
        return html`<li key=${name}>
            <svg class=${`swatch line-${index}`} viewBox="0 0 20 4" aria-hidden="true"><path d="M0 2h20" /></svg>
            ${name} <strong>${value === null ? "–" : format(value)}</strong></li>`;
    });
    return html`<figure class="card">
        <figcaption><h3>${title}</h3></figcaption>
        <ul class="row">${legend}
            ${hovered !== null && html`<li class="quiet">at ${clock(times[hovered])}</li>`}</ul>
        <div ref=${ref} class="plot" aria-hidden="true"></div>
    </figure>`;
}
