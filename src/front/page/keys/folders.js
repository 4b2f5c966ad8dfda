// The state of the key tree: the open folders and their loaded contents.
/** @import {Contents, Entry, Range} from "./listing.js" */
import { useEffect, useState } from "../base/library.js";
import { folderOf, loadFromStart, loadNextPage } from "./listing.js";

// Each folder that opens costs a request, and a key can consist of hundreds of separators.
const REVEAL_DEPTH_MAX = 16;

/**
 * An open folder. `children` holds its open subfolders, and `request` aborts the load that is in progress.
 * @typedef {{range: Range, children: Map<string, Folder>, contents?: Contents, error?: Error,
 *     request?: AbortController}} Folder
 */

/**
 * One line of the tree. A row without an `entry` follows the entries of `parent`, and loads more or shows a status.
 * @typedef {{id: string, level: number, parent: Folder, entry?: Entry}} Row
 */

/**
 * @param {Folder} parent
 * @returns {Row[]}
 */
function rowsOf(parent, level = 1) {
    const { range, children, contents, error } = parent;
    const rows = (contents?.entries ?? []).flatMap((entry) => {
        const child = children.get(entry.name);
        const row = { id: `${entry.listed ? "key" : "folder"} ${entry.name}`, level, parent, entry };
        return child ? [row, ...rowsOf(child, level + 1)] : row;
    });
    const isComplete = rows.length > 0 && !contents?.next && !error;
    return isComplete ? rows : [...rows, { id: `end ${range.prefix}`, level, parent }];
}

/** @param {Folder} folder */
function abort(folder) {
    folder.request?.abort();
    folder.children.forEach(abort);
}

/** @param {Range} range the top level of the tree, which must not change while the component is mounted */
export function useFolders(range) {
    /** @type {[Folder, unknown]} */
    const [root] = useState({ range, children: new Map() });
    const [rows, setRows] = useState(() => rowsOf(root));
    const update = () => setRows(rowsOf(root));
    /**
     * Reloads a folder, or appends its next page. This replaces any load of the folder that is in progress.
     * @param {Folder} folder
     */
    const load = async (folder, isNextPage = false) => {
        folder.request?.abort();
        folder.request = new AbortController();
        const { range, contents, request } = folder;
        const result = await (isNextPage && contents
            ? loadNextPage(range, contents, request.signal)
            : loadFromStart(range, contents, request.signal)
        ).then(
            (contents) => ({ contents, error: undefined }),
            (error) => ({ error }),
        );
        if (request.signal.aborted) return;
        Object.assign(folder, result, { request: undefined });
        update();
    };
    /**
     * @param {Folder} parent
     * @param {string} name
     */
    const open = (parent, name) => {
        /** @type {Folder} */
        const folder = { range: { ...range, prefix: name, labelFrom: name.length }, children: new Map() };
        parent.children.set(name, folder);
        load(folder);
        return folder;
    };
    /**
     * @param {Folder} parent
     * @param {string} name
     */
    const toggle = (parent, name) => {
        const folder = parent.children.get(name);
        if (folder) abort(folder);
        if (!parent.children.delete(name)) open(parent, name);
        update();
    };
    /**
     * Opens the folders that contain a key.
     * @param {string} key
     */
    const reveal = (key, parent = root, depth = 0) => {
        const name = folderOf(parent.range, key);
        if (name === null || depth === REVEAL_DEPTH_MAX) update();
        else reveal(key, parent.children.get(name) ?? open(parent, name), depth + 1);
    };
    useEffect(() => {
        load(root);
        return () => abort(root);
    }, []);
    return { rows, load, toggle, reveal };
}
