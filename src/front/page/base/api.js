// Requests to the node that serves the page. docs/openapi.json describes the responses.
import { noteNodeTime } from "./clock.js";
import { ApiError, errorOfResponse, UNREACHABLE } from "./errors.js";
import { withAllowance } from "./latency.js";
import { useCallback, useEffect, useRef, useState } from "./library.js";
import { urlOf } from "./url.js";

// Other sites cannot send this header, so it protects against cross-site request forgery. The node repeats it, which
// distinguishes the node's responses from those of a proxy or a captive portal.
const PAGE_HEADER = "X-Brusio-Page";
const TIMEOUT_MS = 120000;
export const FILE_TIMEOUT_MS = 900000;
// Browsers do not report the progress of an upload, so its timeout assumes the slowest useful link.
const UPLOAD_MS_PER_BYTE = 1;

let notifySignedOut = () => {};

/**
 * Sets the function to call when a request shows that the session has ended.
 * @param {() => void} listener
 */
export function onSignedOut(listener) {
    notifySignedOut = listener;
}

/**
 * Returns a signal that aborts with `signal`, or with an ApiError when the time that was last given to `expireIn` ends.
 * @param {AbortSignal} [signal]
 */
function withDeadline(signal) {
    const controller = new AbortController();
    let timer = 0;
    signal?.throwIfAborted();
    signal?.addEventListener("abort", () => controller.abort(signal.reason), { signal: controller.signal });
    /** @param {number} ms */
    const expireIn = (ms) => {
        clearTimeout(timer);
        timer = setTimeout(() => controller.abort(new ApiError(0, UNREACHABLE)), withAllowance(ms));
    };
    return { deadline: controller.signal, expireIn };
}

/** @param {BodyInit | undefined} body */
function sizeOf(body) {
    if (body instanceof Blob) return body.size;
    if (typeof body === "string") return body.length;
    return body && "byteLength" in body ? body.byteLength : 0;
}

/**
 * Returns the same response, which calls `onPiece` whenever a piece of its body is read.
 * @param {Response} response
 * @param {() => void} onPiece
 */
function watchBody(response, onPiece) {
    if (!response.body || [204, 205].includes(response.status)) return response;
    const watcher = new TransformStream({
        transform(piece, output) {
            onPiece();
            output.enqueue(piece);
        },
    });
    return new Response(response.body.pipeThrough(watcher), response);
}

/**
 * Sends a request and returns the response. Throws an ApiError unless the node has responded with a status of 2xx. The
 * timeout restarts with each piece of the response's body.
 * @param {string} method
 * @param {string} path
 * @param {{json?: object, body?: BodyInit, headers?: Record<string, string>, signal?: AbortSignal, timeoutMs?: number}} [options]
 */
export async function request(method, path, { json, body, headers, signal, timeoutMs } = {}) {
    /** @type {Record<string, string>} */
    const allHeaders = { [PAGE_HEADER]: "1", ...headers };
    if (json !== undefined) allHeaders["Content-Type"] = "application/json";
    const content = json ? JSON.stringify(json) : body;
    const silenceMs = timeoutMs ?? (body ? FILE_TIMEOUT_MS : TIMEOUT_MS);
    const { deadline, expireIn } = withDeadline(signal);
    expireIn(silenceMs + UPLOAD_MS_PER_BYTE * sizeOf(content));
    let response;
    try {
        // The browser's cache would keep the values of keys on the device.
        response = await fetch(urlOf(path), {
            method,
            headers: allHeaders,
            signal: deadline,
            body: content,
            cache: "no-store",
        });
    } catch (error) {
        if (signal?.aborted) throw error;
        throw new ApiError(0, UNREACHABLE);
    }
    if (!response.headers.has(PAGE_HEADER))
        throw new ApiError(0, `${UNREACHABLE} A proxy or another server returned HTTP status ${response.status}.`);
    noteNodeTime(response);
    expireIn(silenceMs);
    if (response.ok) return watchBody(response, () => expireIn(silenceMs));
    if (response.status === 401 && path !== "/v1/session") notifySignedOut();
    throw await errorOfResponse(path, response);
}

/**
 * @template T
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @param {number} [timeoutMs]
 * @returns {Promise<T>}
 */
export async function getJson(path, signal, timeoutMs) {
    return (await request("GET", path, { signal, timeoutMs })).json();
}

/**
 * Appends a query string to a path. Parameters without a value are omitted.
 * @param {string} path
 * @param {Query} query
 */
export function withQuery(path, query) {
    const parameters = Object.entries(query)
        .map(([name, value]) => [name, String(value ?? "")])
        .filter(([, value]) => value !== "");
    return parameters.length === 0 ? path : `${path}?${new URLSearchParams(parameters)}`;
}

const THROTTLE_MS = 300;
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 15000;

/** @param {number} ms */
export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/**
 * @template T
 * @typedef {{value: T | null, error: ApiError | null, reload: () => void}} Resource
 */

/**
 * Fetches the JSON at a path. `value` is null until the first response, and keeps its old content during a reload.
 * Calls to `reload` are coalesced: at most one request is in flight, and the last request starts after the last call.
 * Each request is followed by a pause of several times its duration, so that live updates cannot keep the node busy.
 * @template T
 * @param {string} path
 * @returns {Resource<T>}
 */
export function useResource(path) {
    /** @type {Omit<Resource<T>, "reload"> & {path?: string}} */
    const empty = { value: null, error: null };
    const [state, setState] = useState(empty);
    const loader = useRef(() => {});
    useEffect(() => {
        const controller = new AbortController();
        const { signal } = controller;
        let isBusy = false;
        let isStale = false;
        const load = async () => {
            isStale = true;
            if (isBusy) return;
            isBusy = true;
            while (isStale && !signal.aborted) {
                isStale = false;
                const started = performance.now();
                const next = await getJson(path, signal).then(
                    (/** @type {T} */ value) => ({ value, error: null }),
                    (/** @type {ApiError} */ error) => ({ error }),
                );
                if (!signal.aborted) setState((old) => ({ ...(old.path === path ? old : empty), ...next, path }));
                const pauseMs = next.error ? 0 : Math.min(PAUSE_FACTOR * (performance.now() - started), PAUSE_MS_MAX);
                await sleep(isStale ? Math.max(pauseMs, THROTTLE_MS) : pauseMs);
            }
            isBusy = false;
        };
        loader.current = load;
        load();
        return () => controller.abort();
    }, [path]);
    const reload = useCallback(() => loader.current(), []);
    return { ...(state.path === path ? state : empty), reload };
}

const POLL_MS = 5000;

/**
 * Like `useResource`, but reloads every few seconds while the tab is visible.
 * @template T
 * @param {string} path
 * @returns {Resource<T>}
 */
export function usePolledResource(path) {
    /** @type {Resource<T>} */
    const resource = useResource(path);
    useEffect(() => {
        const timer = setInterval(() => document.hidden || resource.reload(), POLL_MS);
        return () => clearInterval(timer);
    }, []);
    return resource;
}

/**
 * `loadMore` is null on the last page.
 * @template Item
 * @typedef {{items: Item[] | null, error: ApiError | null, loadMore: (() => Promise<void>) | null,
 *     isFirstPage: boolean, reload: () => void}} Listing
 */

/**
 * Fetches a paginated listing. `loadMore` appends the next page to `items`. `reload` fetches the first page again,
 * which discards the pages that were requested before the call.
 * @template Item
 * @template {string} Name
 * @param {string} path
 * @param {Name} name the field of the response that holds the items
 * @returns {Listing<Item>}
 */
export function useListing(path, name) {
    /**
     * `first` is the first page, after which the other pages were fetched.
     * @typedef {{path: string, first: unknown, items: Item[] | null, cursor: string | null,
     *     error: ApiError | null}} Pages
     */
    /** @type {Resource<ListingPage<Name, Item>>} */
    const first = useResource(path);
    const [extended, setExtended] = useState(/** @type {Pages | null} */ (null));
    /** @type {Pages} */
    const firstPage = {
        path,
        first: first.value,
        items: first.value?.[name] ?? null,
        cursor: first.value?.cursor ?? null,
        error: null,
    };
    const pages = extended?.path === path && extended.first === first.value ? extended : firstPage;
    const loadMore = async () => {
        const url = new URL(path, location.href);
        let { cursor } = pages;
        /** @type {Item[]} */
        let added = [];
        try {
            // The server may return an empty page that is not the last one.
            while (added.length === 0 && cursor !== null) {
                url.searchParams.set("cursor", cursor);
                /** @type {ListingPage<Name, Item>} */
                const page = await getJson(url.pathname + url.search);
                added = page[name];
                cursor = page.cursor;
            }
            setExtended({ ...pages, items: [...(pages.items ?? []), ...added], cursor, error: null });
        } catch (error) {
            setExtended({ ...pages, error });
        }
    };
    // The first page may be replaced after the user has asked for more, by a reload that was already under way.
    const requested = useRef({ path, count: 0 });
    const requestMore = () => {
        requested.current = { path, count: (pages.items?.length ?? 0) + 1 };
        return loadMore();
    };
    const reload = useCallback(() => {
        requested.current.count = 0;
        first.reload();
    }, [first.reload]);
    if (requested.current.path !== path) requested.current = { path, count: 0 };
    const countMin = Math.max(1, requested.current.count);
    const isShort = (pages.items?.length ?? 0) < countMin && pages.cursor !== null && !pages.error;
    useEffect(() => {
        if (isShort) loadMore();
    }, [pages.items]);
    return {
        items: pages.items,
        error: first.error ?? pages.error,
        loadMore: pages.cursor === null ? null : requestMore,
        isFirstPage: pages !== extended,
        reload,
    };
}
