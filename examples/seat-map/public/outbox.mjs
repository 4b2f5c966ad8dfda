// The phone's database: a copy of the seats and of this phone's receipts, and the edits that it has made.
//
// Every tab synchronizes by itself, because a phone can freeze a background tab that holds a lock. That is safe: the
// backend ignores a repeated edit, and a response is stored only if it continues the stored cursor.

import { Dexie, liveQuery } from "dexie";
import { EDITS_PER_REQUEST_MAX, refusalOf, SEATS, seatsOf, startingAt } from "./rules.mjs";

const SILENCE_MS = 30_000;

const database = new Dexie("seat-map", { chromeTransactionDurability: "strict" });
database.version(1).stores({ copy: "key", edits: "++order", settings: "" });
database.on("populate", (transaction) => transaction.table("settings").put(crypto.randomUUID(), "phone"));
/** @type {import("dexie").Table<Change, string>} */
const copy = database.table("copy");
/** @type {import("dexie").Table<StoredEdit, number>} */
const edits = database.table("edits");
const settings = database.table("settings");

/** Reads the whole database at one instant. `unsent` are the edits that have no receipt, not even a tentative one. */
function snapshot() {
    return database.transaction("r", database.tables, async () => {
        const keys = new Map((await copy.toArray()).map((change) => [change.key, change]));
        const all = await edits.toArray();
        const unsent = all.filter(({ id, state }) => state === "waiting" && !keys.has(`receipt/${id}`));
        const [phone, cursor, paused = false] = await settings.bulkGet(["phone", "cursor", "paused"]);
        return { keys, all, unsent, phone, cursor, paused };
    });
}

/**
 * Shows the unsent edits on top of the copy. No seat is free before the first copy has arrived.
 * @returns {Promise<View>}
 */
export async function view() {
    const { keys, all, unsent, cursor, paused } = await snapshot();
    /** @param {string} seat */
    const holderOf = (seat) => keys.get(`seat/${seat}`)?.value;
    for (const stored of unsent) {
        const held = SEATS.find((seat) => holderOf(seat)?.booking === stored.booking);
        const edit = startingAt(stored, held);
        if (refusalOf(edit, holderOf)) continue;
        if (edit.from) keys.delete(`seat/${edit.from}`);
        if (edit.to) keys.set(`seat/${edit.to}`, { key: `seat/${edit.to}`, value: edit, final: false });
    }
    /** @type {View["seats"]} */
    const seats = {};
    for (const seat of SEATS) {
        const { value, final } = keys.get(`seat/${seat}`) ?? {};
        if (!value) seats[seat] = { state: cursor ? "free" : "unknown" };
        else if (!value.booking) seats[seat] = { state: "taken" };
        else seats[seat] = { booking: value.booking, name: value.name, state: final ? "final" : "waiting" };
    }
    return { seats, edits: all, paused };
}

/**
 * Calls `show` now, and after every change in any tab.
 * @param {(view: View) => void} show
 */
export const watch = (show) => liveQuery(view).subscribe(show);

/** @param {boolean} paused */
export const setPaused = (paused) => settings.put(paused, "paused");

/** @param {Partial<Edit>} edit */
export function add({ booking, name = "", from, to }) {
    const id = crypto.randomUUID();
    return edits.add({ id, booking: booking ?? id, name, from, to, state: "waiting" });
}

/**
 * @param {StoredEdit} edit
 * @param {StoredEdit[]} all
 * @returns {SentEdit}
 */
function withPredecessors(edit, all) {
    const earlier = all.slice(0, all.indexOf(edit)).filter(({ state }) => state !== "rejected");
    const after = seatsOf(edit).flatMap((seat) => earlier.findLast((each) => seatsOf(each).includes(seat))?.id ?? []);
    return { ...edit, after };
}

/**
 * A final edit whose receipt is gone was lost in a restore, and waits again. A rejected edit is never sent again.
 * @param {StoredEdit} edit
 * @param {Change | undefined} receipt
 * @param {string | undefined} defect
 * @returns {Pick<StoredEdit, "state" | "reason" | "lost">}
 */
function outcomeOf(edit, receipt, defect) {
    const reason = receipt?.value?.refusal;
    if (receipt?.final) return reason ? { state: "rejected", reason } : { state: "final", reason, lost: false };
    if (edit.state === "final") return { state: "waiting", lost: true };
    return defect ? { state: "rejected", reason: defect } : edit;
}

/** @param {SyncResponse} response */
async function store({ cursor, reset, changes, invalid }) {
    if (reset) await copy.clear();
    for (const change of changes) await (change.value ? copy.put(change) : copy.delete(change.key));
    await settings.put(cursor, "cursor");
    const { keys, all } = await snapshot();
    for (const edit of all) {
        const defect = invalid.find(({ id }) => id === edit.id)?.reason;
        const outcome = outcomeOf(edit, keys.get(`receipt/${edit.id}`), defect);
        if (outcome.state !== edit.state) await edits.put({ ...edit, ...outcome });
    }
}

/**
 * Gives up only when no bytes arrive, so a slow download can take as long as it needs.
 * @param {SyncRequest} request
 */
async function post(request) {
    const silence = new AbortController();
    let timer = window.setTimeout(() => silence.abort(), SILENCE_MS);
    const progress = new TransformStream({
        transform(chunk, output) {
            clearTimeout(timer);
            timer = window.setTimeout(() => silence.abort(), SILENCE_MS);
            output.enqueue(chunk);
        },
    });
    try {
        const headers = { "Content-Type": "application/json" };
        const reply = await fetch("sync", {
            method: "POST",
            headers,
            body: JSON.stringify(request),
            signal: silence.signal,
        });
        return { status: reply.status, text: await new Response(reply.body?.pipeThrough(progress)).text() };
    } catch {
        throw new Error("There is no connection.");
    } finally {
        clearTimeout(timer);
    }
}

/**
 * A proxy or a captive portal can answer in place of the backend, with any status. Its page is never shown.
 * @param {{status: number, text: string}} reply
 * @returns {SyncResponse}
 */
function decode({ status, text }) {
    const unreachable = `The server cannot be reached (status ${status}).`;
    let fields;
    try {
        fields = JSON.parse(text);
    } catch {
        throw new Error(unreachable);
    }
    if (status === 200 && Array.isArray(fields?.changes)) return fields;
    throw new Error(typeof fields?.problem === "string" ? fields.problem : unreachable);
}

/** Sends the unsent edits and updates the copy. After an error, they keep waiting, since they may have been applied. */
export async function sync() {
    const { all, unsent, phone, cursor, paused } = await snapshot();
    if (paused) return;
    const batch = unsent.slice(0, EDITS_PER_REQUEST_MAX).map((edit) => withPredecessors(edit, all));
    const response = decode(await post({ phone, cursor, edits: batch }));
    if (response.cursor === cursor && response.changes.length + response.invalid.length === 0) return;
    await database.transaction("rw", database.tables, async () => {
        if ((await settings.get("cursor")) === cursor) await store(response);
    });
}
