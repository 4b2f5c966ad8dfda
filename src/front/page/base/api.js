// Requests to the node that serves the page. docs/openapi.json says what they answer.
import { useCallback, useEffect, useRef, useState } from "./library.js";
import { urlOf } from "./url.js";

/** A request that was refused, or got no answer (status 0); its message is for people. */
export class Refusal extends Error {
    constructor(status, name, message) {
        super(message);
        this.status = status;
        this.name = name;
    }
}

const UNREACHABLE =
    "This node does not answer. It may be stopped, or starting: try again, or open the page of another node.";

let tellSignedOut = () => {};

/** Calls `listener` whenever the session turns out to have ended. */
export function onSignedOut(listener) {
    tellSignedOut = listener;
}

async function refusalOf(answer) {
    const said = await answer.json().catch(() => ({}));
    return new Refusal(answer.status, said.error || "unknown", said.message || `The node answers ${answer.status}.`);
}

/**
 * Sends a request and gives the answer if it is a good one; throws a Refusal for all others.
 * @param {string} method
 * @param {string} path
 * @param {{fields?: object, body?: BodyInit, headers?: Record<string, string>, signal?: AbortSignal}} [options]
 */
export async function ask(method, path, { fields, body, headers, signal } = {}) {
    // No other site can send this header, so none can change anything here.
    const sent = { "X-Brusio-Page": "1", ...headers };
    if (fields !== undefined) sent["Content-Type"] = "application/json";
    const content = fields ? JSON.stringify(fields) : body;
    let answer;
    try {
        answer = await fetch(urlOf(path), { method, headers: sent, signal, body: content });
    } catch (error) {
        if (signal?.aborted) throw error;
        throw new Refusal(0, "unreachable", UNREACHABLE);
    }
    if (answer.ok) return answer;
    if (answer.status === 401 && path !== "/v1/session") tellSignedOut();
    throw await refusalOf(answer);
}

/** The JSON at a path. */
export async function get(path, signal) {
    return (await ask("GET", path, { signal })).json();
}

/** A path with arguments; those that are empty are left out. */
export function withArguments(path, given) {
    const kept = Object.entries(given).filter(([, value]) => value !== undefined && value !== null && value !== "");
    return kept.length === 0 ? path : `${path}?${new URLSearchParams(kept)}`;
}

const PACE_MS = 300;
const pause = () => new Promise((resolve) => setTimeout(resolve, PACE_MS));

/**
 * The JSON at a path (null: none yet), read again by `again()`. The old one stays until the new one is there. However
 * often it is asked for, one request is under way, and the last one began after the last call.
 */
export function useAnswer(path) {
    const [found, setFound] = useState({ path: null, value: null, problem: null });
    const reader = useRef(() => {});
    useEffect(() => {
        if (path === null) return undefined;
        const stop = new AbortController();
        let isBusy = false;
        let isStale = false;
        const read = async () => {
            isStale = true;
            if (isBusy) return;
            isBusy = true;
            while (isStale && !stop.signal.aborted) {
                isStale = false;
                const next = await get(path, stop.signal).then(
                    (value) => ({ path, value, problem: null }),
                    (problem) => ({ path, problem }),
                );
                if (!stop.signal.aborted) setFound((old) => ({ value: old.path === path ? old.value : null, ...next }));
                if (isStale) await pause();
            }
            isBusy = false;
        };
        reader.current = read;
        read();
        return () => stop.abort();
    }, [path]);
    const again = useCallback(() => reader.current(), []);
    const isThis = found.path === path;
    return { value: isThis ? found.value : null, problem: isThis ? found.problem : null, again };
}

const FIRST_ONLY = { path: null, first: null, items: [], cursor: null, problem: null };

/**
 * A listing that comes in pages, whose items are under `name`: `more` is null on the last one. `again()` reads the
 * first page anew; what was read of others goes with it, and stays as it is until then.
 */
export function usePages(path, name) {
    const newest = useAnswer(path);
    const [kept, setKept] = useState(FIRST_ONLY);
    const goesOn = kept.path === path;
    const first = goesOn ? kept.first : newest.value;
    const rest = goesOn ? kept : { ...FIRST_ONLY, path, first, cursor: first?.cursor ?? null };
    const next = async () => {
        const url = new URL(path, location.href);
        let page = { [name]: [], cursor: rest.cursor };
        try {
            // A page may be empty although others follow.
            while (page[name].length === 0 && page.cursor !== null) {
                url.searchParams.set("cursor", page.cursor);
                page = await get(url.pathname + url.search);
            }
            setKept({ ...rest, items: [...rest.items, ...page[name]], cursor: page.cursor, problem: null });
        } catch (problem) {
            setKept({ ...rest, problem });
        }
    };
    const items = first ? [...first[name], ...rest.items] : null;
    const isEmptySoFar = items?.length === 0 && rest.cursor !== null && !rest.problem;
    useEffect(() => {
        if (isEmptySoFar) next();
    }, [isEmptySoFar, first]);
    const again = () => {
        setKept(FIRST_ONLY);
        newest.again();
    };
    return {
        items,
        problem: newest.problem || rest.problem,
        more: rest.cursor === null ? null : next,
        isFirst: !goesOn,
        again,
    };
}
