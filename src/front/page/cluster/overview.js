// The current figures and the charts of the whole cluster, or of one node.
/** @import {Reducer, Timeline} from "./history.js" */
import { useAccess } from "../base/access.js";
import { usePolledResource } from "../base/api.js";
import { ErrorMessage, Pending, Select } from "../base/components.js";
import { duration, exact, rounded, size } from "../base/format.js";
import { html, useEffect, useMemo, useState } from "../base/library.js";
import { call } from "../keys/redis.js";
import { EventList, useEventLog } from "./events.js";
import { combine, coverageOf, highest, lowest, sum, useTimeline } from "./history.js";
import { Metrics } from "./metrics.js";
import { MissingNodes } from "./table.js";

const FAILOVERS_LISTED = 5;

/**
 * The label of each kind of event that the charts mark.
 * @type {Record<string, (event: ClusterEvent) => string>}
 */
const MARKS = {
    primary_changed: () => "new primary",
    down: (event) => `node ${event.node_id} down`,
    failed: (event) => `node ${event.node_id} drilled`,
};

/**
 * Returns the numbers of all keys and of those with a TTL, which are NaN while they are unknown.
 * @param {Timeline} timeline the numbers are fetched again whenever it changes
 */
function useKeyCounts(timeline) {
    const [info, setInfo] = useState(/** @type {RedisReply} */ (null));
    const keyspace = useAccess().keyspaces?.[0] ?? "default";
    useEffect(() => {
        call(keyspace, ["INFO", "keyspace"]).then(setInfo, () => setInfo(null));
    }, [timeline]);
    /** @param {RegExp} field */
    const total = (field) =>
        typeof info === "string" ? sum([...info.matchAll(field)].map(([, number]) => Number(number))) : Number.NaN;
    return { keys: total(/:keys=(\d+)/g), expiring: total(/,expires=(\d+)/g) };
}

/** @type {(value: number, format: (value: number) => string) => string} */
const shown = (value, format) => (Number.isFinite(value) ? format(value) : "–");

/** @param {number} rate */
const perSecond = (rate) => `${rounded(rate)}/s`;

/**
 * A card has room for seven digits.
 * @param {number} number
 */
const fitted = (number) =>
    number < 1e7 ? exact(number) : number.toLocaleString("en", { notation: "compact", maximumFractionDigits: 1 });

/** @param {{timeline: Timeline}} props */
function Figures({ timeline }) {
    const { keys, expiring } = useKeyCounts(timeline);
    const { prefix } = useAccess();
    /** @type {import("../base/api.js").Resource<{keyspaces: Partial<Placement>[]}>} */
    const placements = usePolledResource("/v1/keyspaces");
    // With consistent hashing, the node extrapolates from its own keys.
    const isEstimate = placements.value?.keyspaces.some(({ strategy }) => strategy === "consistent");
    const keyCount = isEstimate ? (/** @type {number} */ number) => `≈ ${fitted(number)}` : fitted;
    /** @type {(name: string, reduce?: Reducer) => number} */
    const latest = (name, reduce = sum) => combine(timeline, name, reduce).at(-1) ?? Number.NaN;
    const writes = latest("writes_per_second");
    const remark = coverageOf(timeline).at(-1);
    const figures = [
        ["Requests", shown(latest("reads_per_second") + writes, perSecond), `writes: ${shown(writes, perSecond)}`],
        [
            "Write latency",
            shown(latest("write_seconds", highest), duration),
            `reads: ${shown(latest("read_seconds", highest), duration)}`,
        ],
        ["Errors", shown(latest("failures_per_second"), perSecond)],
        ["Redis clients", shown(latest("clients"), exact)],
        ["Memory", shown(latest("memory_bytes"), size)],
        ["Disk", shown(latest("disk_bytes"), size), `free: ${shown(latest("room_bytes", lowest), size)}`],
    ];
    /** @type {(figure: string[], caution?: string | null) => Children} */
    const card = ([name, value, note], caution) =>
        html`<div class="card"><dt>${name}</dt><dd><strong>${value}</strong>
            ${note && html`<small class="quiet">${note}</small>`}${caution && html`<small class="caution">${caution}</small>`}</dd></div>`;
    // INFO counts only the keyspaces that the token can read completely.
    return html`<dl class="cards figures">${figures.map((figure) => card(figure, remark))}
        ${!prefix && card(["Keys", shown(keys, keyCount), `with a TTL: ${shown(expiring, keyCount)}`], isEstimate ? "estimated" : null)}</dl>`;
}

/** @param {{cluster: ClusterState}} props */
export function Overview({ cluster }) {
    const { timeline: whole, error, reload } = useTimeline(true);
    const events = useEventLog().value?.events ?? [];
    const [chosen, setChosen] = useState(0);
    const series = whole?.nodes.get(chosen);
    const timeline = useMemo(
        () => (whole && series ? { ...whole, nodes: new Map([[chosen, series]]) } : whole),
        [whole, chosen],
    );
    if (!whole || !timeline) return html`<${Pending} error=${error} retry=${reload} />`;
    const failovers = events.filter(({ kind, time }) => kind in MARKS && Date.parse(time) / 1000 >= whole.times[0]);
    const marks = failovers
        .filter(({ late }) => !late)
        .map((event) => ({ time: Date.parse(event.time) / 1000, label: MARKS[event.kind](event) }));
    const choices = Object.fromEntries([
        [0, "Whole cluster"],
        ...[...whole.nodes.keys()].map((id) => [id, `Node ${id}`]),
    ]);
    const scope = series
        ? `The keys are those of the cluster, and the other figures those of node ${chosen}. Latencies are 99th percentiles.`
        : "The figures add up all nodes. Latency is the slowest node's 99th percentile, and free space is that of the fullest node.";
    return html`
        <${ErrorMessage} error=${error?.status === 0 ? null : error} />
        <${MissingNodes} missing=${whole.missing} cluster=${cluster} />
        <${Figures} timeline=${timeline} />
        <p class="quiet"><small>${scope}</small></p>
        <${Metrics} timeline=${timeline} marks=${marks}>
            <${Select} label="Show" options=${choices} onChange=${(event) => setChosen(Number(event.currentTarget.value))} />
        <//>
        ${failovers.length > 0 && html`<h2>Recent outages and failovers</h2><${EventList} label="Failovers" events=${failovers.slice(0, FAILOVERS_LISTED)} />`}`;
}
