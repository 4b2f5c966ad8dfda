// Computes how a response of /v1/annotation-changes changes the copy. This module performs no I/O.
//
// After a reset, the node lists a whole channel again. Each listed note is marked with that *pass*, and the unmarked
// notes are removed at its end. If the node has lost changes, the user's own notes and deletions become *offers*:
// entries of the outbox that the node applies unless it has something newer. A node that only lags behind another member
// does not change the copy's newer notes, and reports them again when it has caught up.
import { keyOf, randomHex } from "./storage.js";

const DELETIONS_MAX = 500;
// For this long after a loss, a deleted note that another device gives back is deleted again.
const WATCH_MS = 30 * 24 * 3600 * 1000;
const UNCERTAIN = { message: "This note was either lost by the server or deleted on another device." };

/**
 * @param {Deletion & Partial<Annotation>} note
 * @param {NoteContent | null} content
 * @returns {Change}
 */
function offerOf({ id, channel, link, replies_to = null, modified, created, via, write }, content) {
    const offer = { write, created, via: via ?? undefined };
    return { id, channel, link, replies_to, modified, content, replaces: [], revision: randomHex(), offer };
}

class Merge {
    /**
     * @param {SyncState} sync is modified
     * @param {Map<string, Annotation>} notes
     */
    constructor(sync, notes) {
        this.sync = sync;
        this.notes = notes;
        /** @type {CopyPatch["notes"]} */
        this.changed = new Map();
        /** @type {Change[]} */
        this.offers = [];
        this.deletions = new Map(sync.deletions.map((deletion) => [keyOf(deletion), deletion]));
        this.hidden = new Set(sync.hidden);
    }

    /** @param {Annotation} note */
    isOwn(note) {
        return note.write !== undefined && this.sync.authors.includes(note.author);
    }

    /**
     * @param {Annotation} note
     * @param {Change["problem"]} [problem] makes the offer wait for the user's decision
     */
    offer(note, problem) {
        const { text, has_title, rating, tags } = note;
        if (this.isOwn(note)) this.offers.push({ ...offerOf(note, { text, has_title, rating, tags }), problem });
    }

    /** @param {string} channel */
    offerDeletions(channel) {
        for (const deletion of this.deletions.values()) {
            if (deletion.channel !== channel) continue;
            deletion.watchedUntil = Date.now() + WATCH_MS;
            this.offers.push(offerOf(deletion, null));
        }
    }

    /**
     * @param {Annotation} note
     * @param {ChannelState} state
     */
    receive(note, { pass, isRecovering }) {
        const key = keyOf(note);
        const old = this.notes.get(key);
        const deletion = this.deletions.get(key);
        if (isRecovering && old && old.modified > note.modified) this.offer(old);
        if (deletion && Date.now() < (deletion.watchedUntil ?? 0) && deletion.modified >= note.modified)
            this.offers.push(offerOf(deletion, null));
        else this.deletions.delete(key);
        this.sync.names[note.author] = note.author_name ?? null;
        this.changed.set(key, { ...note, pass });
    }

    /** @param {Annotation} note */
    rememberDeletion(note) {
        const { id, channel, link, modified, write } = note;
        if (this.isOwn(note) && !this.deletions.has(keyOf(note)))
            this.deletions.set(keyOf(note), { id, channel, link, modified, write });
    }

    /**
     * @param {string} channel
     * @param {ChannelState} state
     */
    endPass(channel, state) {
        for (const [key, note] of this.notes) {
            if (note.channel !== channel || note.pass === state.pass || this.changed.has(key)) continue;
            if (state.isRecovering) this.offer(note, state.isExpired ? UNCERTAIN : undefined);
            this.changed.set(key, null);
        }
        Object.assign(state, { isInPass: false, isRecovering: false, isExpired: false });
    }

    /**
     * Returns whether the copy has a later version of a note, or its deletion.
     * @param {Annotation} note
     */
    isOutdated(note) {
        const key = keyOf(note);
        const [kept, deleted] = [this.notes.get(key), this.deletions.get(key)];
        return kept ? kept.modified > note.modified : deleted !== undefined && deleted.modified >= note.modified;
    }

    /** @param {ChannelChanges} changes */
    applyChannel({ name, cursor, reset, behind, lagging, expired, more, ...lists }) {
        const { annotations = [], unchanged = [], deleted = [], hidden = [] } = lists;
        const state = this.sync.channels.get(name) ?? { cursor: "", pass: "" };
        /** @param {string[]} ids */
        const find = (ids) => ids.flatMap((id) => this.notes.get(keyOf({ id, channel: name })) ?? []);
        this.sync.channels.set(name, state);
        state.cursor = cursor ?? state.cursor;
        state.isRecovering ||= behind;
        state.isExpired ||= expired;
        if (reset) Object.assign(state, { pass: randomHex(), isInPass: true });
        if (behind) this.offerDeletions(name);
        for (const note of find(unchanged)) this.changed.set(keyOf(note), { ...note, pass: state.pass });
        for (const note of annotations) if (!lagging || !this.isOutdated(note)) this.receive(note, state);
        for (const id of [...deleted, ...annotations.map((note) => note.id)])
            this.hidden.delete(keyOf({ id, channel: name }));
        for (const id of hidden)
            if (this.sync.authors.includes(id.split("-")[0])) this.hidden.add(keyOf({ id, channel: name }));
        for (const note of find(deleted)) this.rememberDeletion(note);
        for (const note of find([...deleted, ...hidden])) this.changed.set(keyOf(note), null);
        if (state.isInPass && !more && !lagging) this.endPass(name, state);
    }

    /** @param {string} channel */
    eraseChannel(channel) {
        this.sync.channels.delete(channel);
        for (const [key, note] of this.notes) if (note.channel === channel) this.changed.set(key, null);
        for (const [key, deletion] of this.deletions) if (deletion.channel === channel) this.deletions.delete(key);
        for (const key of this.hidden) if (key.startsWith(`${channel} `)) this.hidden.delete(key);
    }
}

/**
 * @param {{sync: SyncState, notes: Map<string, Annotation>}} copy
 * @param {Changes} changes
 * @param {string} user
 * @returns {CopyPatch & {offers: Change[]}}
 */
export function merge({ sync: old, notes }, changes, user) {
    const { author, author_name, nearby, lost = [], deleted_channels: deleted = [], muted } = changes;
    const channels = changes.channels.map(({ name, role }) => ({ name, role }));
    const isSameUser = user === old.user;
    const sync = { ...structuredClone(old), revision: randomHex(), user, muted, hasMore: changes.more };
    sync.channelList = { author, author_name, nearby, lost, channels };
    if (author && !sync.authors.includes(author)) sync.authors.push(author);
    if (!isSameUser) sync.deletions = [];
    const merged = new Merge(sync, notes);
    // A channel that is missing without a reason is kept, because the node may be in the middle of a restore.
    const ended = isSameUser ? [...deleted, ...lost.map(({ name }) => name)] : old.channels.keys();
    for (const name of ended) if (!channels.some((channel) => channel.name === name)) merged.eraseChannel(name);
    for (const channel of changes.channels) merged.applyChannel(channel);
    Object.assign(sync.names, changes.names, author && { [author]: author_name });
    sync.deletions = [...merged.deletions.values()].slice(-DELETIONS_MAX);
    sync.hidden = [...merged.hidden];
    if (!changes.more) sync.updated = Date.now();
    return { base: old.revision, sync, notes: merged.changed, offers: merged.offers };
}
