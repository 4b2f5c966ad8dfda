// State that the whole Links view shares: the user's author id and name, the channels and the notes.
import { useAccess } from "../base/access.js";
import { Pending } from "../base/components.js";
import { createContext, html, useContext, useMemo, useState } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { refresh } from "../offline/copy.js";
import { currentNotes, writerOf } from "../offline/query.js";
import { stored, useStored } from "../offline/storage.js";
import { useUnread } from "./unread.js";

/**
 * `nearby` lists the channels that other nodes store but this node has not subscribed to. `writable` lists the existing
 * channels that the user can write to, and `canPost` is also true if the user can create a channel. `notes` is
 * `allNotes` without those of muted authors.
 * @typedef {{me: string | null, myName?: string | null, channels: ChannelList["channels"], nearby: string[],
 *     notes: Annotation[], allNotes: Annotation[], muted: string[],
 *     lost: LostChannel[], writable: string[], canPost: boolean, roleIn: (channel: string) => ChannelRole, reload: () => void} & ReturnType<typeof useUnread>} LinksState
 */

const LinksContext = createContext(/** @type {LinksState | null} */ (null));

/** LinksProvider renders its children only after the state has loaded, so the result is never null. */
export const useLinksContext = () => /** @type {LinksState} */ (useContext(LinksContext));

/** @param {SyncState} sync */
function useNotes({ channelList, names, muted }) {
    return useMemo(() => {
        const allNotes = currentNotes(stored);
        /** @type {Map<string, number>} */
        const counts = new Map();
        for (const { channel } of allNotes) counts.set(channel, (counts.get(channel) ?? 0) + 1);
        const channels = (channelList?.channels ?? []).map((each) => ({
            ...each,
            annotations: counts.get(each.name) ?? 0,
        }));
        return { allNotes, notes: allNotes.filter((note) => !muted.includes(writerOf(note))), channels, muted };
    }, [useStored("notes"), useStored("outbox"), JSON.stringify([channelList, names, muted])]);
}

/** @param {{children: Children}} props */
export function LinksProvider({ children }) {
    const sync = useStored("sync");
    const { canAddChannels, user } = useAccess();
    const copy = useNotes(sync);
    const unread = useUnread(copy.notes, sync.channelList?.author);
    const [failure, setFailure] = useState(
        /** @type {{error: Error & {status?: number}, revision: string} | null} */ (null),
    );
    useEvent("syncError", (error) => setFailure({ error, revision: sync.revision }));
    const error = failure?.revision === sync.revision ? failure.error : null;
    if (!sync.channelList || sync.user !== user) return html`<${Pending} error=${error} retry=${refresh} />`;
    const { author: me, author_name: myName, nearby = [], lost = [] } = sync.channelList;
    const roles = new Map(copy.channels.map(({ name, role }) => [name, role]));
    /** @param {string} channel */
    const roleIn = (channel) => roles.get(channel) ?? (canAddChannels ? "write" : "read");
    const writable = [...roles.keys()].filter((name) => roleIn(name) !== "read").sort();
    const canPost = canAddChannels || writable.length > 0;
    /** @type {LinksState} */
    const state = { ...copy, ...unread, me, myName, nearby, lost, writable, canPost, roleIn, reload: refresh };
    return html`<${LinksContext.Provider} value=${state}>
        ${Boolean(error?.status) && html`<p class="error" role="status">The notes may be outdated: ${error?.message}</p>`}
        ${sync.hasMore && html`<p class="quiet" role="status">Downloading notes… Some may still be missing.</p>`}
        ${children}
    <//>`;
}
