// The last hour of metrics of all nodes, on one time axis.
/** @import {Resource} from "../base/api.js" */
import { usePolledResource } from "../base/api.js";
import { useMemo, useRef } from "../base/library.js";
import { useEvent } from "../base/live.js";

/**
 * `times` are in seconds since the Unix epoch. `nodes` has the series of each node, with one sample for each time. A
 * node that has never answered has no series.
 * @typedef {{times: number[], nodes: Map<number, Record<string, Samples>>, missing: number[]}} Timeline
 */

/** @typedef {(values: number[]) => number} Reducer */

/** @type {Reducer} */
export const sum = (values) => values.reduce((total, value) => total + value, 0);
/** @type {Reducer} */
export const highest = (values) => Math.max(...values);
/** @type {Reducer} */
export const lowest = (values) => Math.min(...values);

/**
 * The nodes sample at different moments, so their newest samples count as simultaneous. A node that has stopped
 * answering keeps the samples that the page has seen, which move into the past.
 * @param {NodeReports<{history: MetricsHistory}>} reports
 * @param {Map<number, {end: number, series: Record<string, Samples>}>} seen is updated
 * @returns {Timeline | null}
 */
function align({ nodes, missing }, seen) {
    if (nodes.length === 0) return null;
    const { step_seconds: step, series: example } = nodes[0].history;
    const { length } = example.failures_per_second;
    const end = highest(nodes.map(({ history }) => new Date(history.time).getTime() / 1000));
    for (const { node_id: id, history } of nodes) seen.set(id, { end, series: history.series });
    /** @param {number} id */
    const seriesOf = (id) => {
        const { end: seenEnd = end, series = {} } = seen.get(id) ?? {};
        const age = Math.round((end - seenEnd) / step);
        const shifted = Object.entries(series).map(([name, samples]) => [
            name,
            samples.map((_, at) => samples[at + age] ?? null),
        ]);
        return Object.fromEntries(shifted);
    };
    const ids = [...nodes.map(({ node_id: id }) => id), ...missing].sort((a, b) => a - b);
    const times = Array.from({ length }, (_, at) => end - (length - 1 - at) * step);
    return { times, nodes: new Map(ids.map((id) => [id, seriesOf(id)])), missing };
}

/**
 * Polls the histories. A roaming peer has only its own, which gets the node ID 0.
 * @param {boolean} isMember
 */
export function useTimeline(isMember) {
    /** @type {Resource<NodeReports<{history: MetricsHistory}> | MetricsHistory>} */
    const { value, error, reload } = usePolledResource(isMember ? "/v1/cluster/history" : "/v1/history");
    const seen = useRef(new Map());
    useEvent("event", reload);
    const timeline = useMemo(
        () =>
            value &&
            align("nodes" in value ? value : { nodes: [{ node_id: 0, history: value }], missing: [] }, seen.current),
        [value],
    );
    return { timeline, error, reload };
}

/**
 * Combines one series of all nodes. A node without a sample is left out, and a sample is null if no node has one.
 * @param {Timeline} timeline
 * @param {string} name
 * @param {Reducer} reduce
 * @returns {Samples}
 */
export function combine({ times, nodes }, name, reduce) {
    return times.map((_, at) => {
        const values = [...nodes.values()].flatMap((series) => series[name]?.[at] ?? []);
        return values.length === 0 ? null : reduce(values);
    });
}

/**
 * Returns for each time how many nodes have reported. A running node always has a sample of its failures.
 * @param {Timeline} timeline
 */
export const reportingNodes = (timeline) => combine(timeline, "failures_per_second", (values) => values.length);

/**
 * Returns a remark such as "2 of 3 nodes" for each time at which only some nodes have reported, and otherwise null.
 * @param {Timeline} timeline
 */
export const coverageOf = (timeline) =>
    reportingNodes(timeline).map((number) =>
        number === null || number === timeline.nodes.size ? null : `${number} of ${timeline.nodes.size} nodes`,
    );
