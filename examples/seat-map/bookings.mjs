// Stores the phones' edits in a first-wins keyspace.
//
// Each edit is one transaction, which also creates the edit's receipt. Only one value of that key can become final, so
// an edit has one outcome, however often and through whichever node it is sent.

import { NAME_LENGTH_MAX, refusalOf, SEATS, seatsOf, startingAt } from "./public/rules.mjs";

const KEYSPACE = "seats";
const TIMEOUT_MS = 15_000;

/** @param {unknown} text */
export const isId = (text) => typeof text === "string" && /^[0-9a-f-]{36}$/.test(text);

/** @param {string} seat */
const keyOf = (seat) => `seat/${seat}`;

/**
 * Returns why the edit can never be applied, or undefined if it is valid.
 * @param {SentEdit} edit
 */
function defectOf(edit) {
    const { booking, name, after } = edit;
    const seats = seatsOf(edit);
    if (seats.length === 0 || !seats.every((seat) => SEATS.includes(seat))) return "The hall has no such seat.";
    if (typeof name !== "string" || name.length > NAME_LENGTH_MAX) {
        return `A name can have at most ${NAME_LENGTH_MAX} characters.`;
    }
    const isWellFormed = isId(booking) && Array.isArray(after) && after.length <= seats.length && after.every(isId);
    return isWellFormed ? undefined : "The booking is malformed.";
}

/**
 * Returns what a phone may know of an event: its own bookings and receipts, and which other seats are taken.
 * @param {string} phone
 * @param {{key: string, value?: string, state?: string}} event
 * @returns {Change[]}
 */
function visibleChanges(phone, { key, value: text, state }) {
    const isSeat = key.startsWith("seat/");
    if (!isSeat && !key.startsWith(`receipt/${phone}/`)) return [];
    const value = text && JSON.parse(text);
    const isHidden = isSeat && value && value.phone !== phone;
    return [{ key: key.replace(`${phone}/`, ""), value: isHidden ? {} : value, final: state === "stable" }];
}

export class Bookings {
    #urls;
    #token;
    #current = 0;

    /**
     * @param {string[]} urls The HTTP addresses of the nodes.
     * @param {string} token
     */
    constructor(urls, token) {
        this.#urls = urls;
        this.#token = token;
    }

    /**
     * Submits the edits in order. The phone learns their outcomes from the receipts among the changes.
     * @param {SyncRequest} request
     * @returns {Promise<SyncResponse>}
     */
    async sync({ phone, cursor, edits }) {
        const invalid = [];
        for (const edit of edits) {
            const reason = defectOf(edit);
            if (reason) invalid.push({ id: edit.id, reason });
            else await this.#submit(phone, edit);
        }
        return { invalid, ...(await this.#changes(phone, cursor)) };
    }

    /**
     * The write depends on every key that was read, even if it only records a refusal. If the node's copy was stale,
     * the primary therefore rejects the write. The phone then finds no receipt, and sends the edit again.
     * @param {string} phone
     * @param {SentEdit} sent
     */
    async #submit(phone, sent) {
        const [receipt, ...earlier] = [sent.id, ...sent.after].map((id) => `receipt/${phone}/${id}`);
        const lastSeat = `booking/${phone}/${sent.booking}`;
        const values = await this.#read([receipt, ...earlier, lastSeat, ...seatsOf(sent).map(keyOf)]);
        if (values.get(receipt) || !earlier.every((key) => values.get(key))) return;

        /** @param {string} seat */
        const holderOf = (seat) => JSON.parse(values.get(keyOf(seat)) ?? "null");
        const held = seatsOf(sent).find((seat) => holderOf(seat)?.booking === sent.booking);
        const edit = startingAt(sent, held ?? values.get(lastSeat));
        if (edit.from && !values.has(keyOf(edit.from))) {
            for (const [key, value] of await this.#read([keyOf(edit.from)])) values.set(key, value);
        }
        const refusal = refusalOf(edit, holderOf);
        const holder = JSON.stringify({ booking: edit.booking, name: edit.name, phone });
        /** @type {object[]} */
        const writes = [{ op: "put", key: receipt, value: JSON.stringify({ refusal }) }];
        if (!refusal && edit.from && edit.from !== edit.to) writes.push({ op: "delete", key: keyOf(edit.from) });
        if (!refusal && edit.to) {
            writes.push({ op: "put", key: keyOf(edit.to), value: holder });
            writes.push({ op: "put", key: lastSeat, value: edit.to });
        }
        const unchanged = [...values].map(([key, value]) => (value ? { key, value } : { key, exists: false }));
        await this.#transact(unchanged, writes);
    }

    /**
     * @param {string[]} keys
     * @returns {Promise<Map<string, string | undefined>>}
     */
    async #read(keys) {
        const reads = keys.map((key) => ({ op: "get", key }));
        const { results } = await this.#transact([], reads);
        return new Map(keys.map((key, index) => [key, results[index].value]));
    }

    /**
     * @param {object[]} conditions
     * @param {object[]} operations
     */
    #transact(conditions, operations) {
        // biome-ignore lint/suspicious/noThenProperty: The API defines this field.
        return this.#call("txn", JSON.stringify({ keyspace: KEYSPACE, if: conditions, then: operations }));
    }

    /**
     * Reads all pages, because only the last one is sure to end between two transactions.
     * @param {string} phone
     * @param {string} [cursor]
     * @returns {Promise<Changes>}
     */
    async #changes(phone, cursor) {
        /** @type {Change[]} */
        let changes = [];
        let reset = false;
        for (;;) {
            const page = await this.#call(`changes/${KEYSPACE}?outcomes=false&limit=1000`, cursor);
            if (page.reset) [reset, changes] = [true, []];
            for (const event of page.changes) changes.push(...visibleChanges(phone, event));
            if (!page.more) return { cursor: page.cursor, reset, changes };
            cursor = page.cursor;
        }
    }

    /**
     * After a failure, the next call goes to another node. Retrying is left to the phone.
     * @param {string} path
     * @param {string} [body]
     */
    async #call(path, body) {
        const used = this.#current;
        try {
            const response = await fetch(`${this.#urls[used]}/v1/${path}`, {
                method: body ? "POST" : "GET",
                headers: { Authorization: `Bearer ${this.#token}` },
                body,
                signal: AbortSignal.timeout(TIMEOUT_MS),
            });
            // A parser's error would quote a proxy's page.
            const fields = await response.json().catch(() => undefined);
            if (!response.ok || !fields) throw new Error(`${response.status} ${fields?.error ?? "without JSON"}`);
            return fields;
        } catch (error) {
            this.#current = (used + 1) % this.#urls.length;
            throw new Error(`The server cannot use its database (${error.message}).`);
        }
    }
}
