// State that the whole Links view shares: the user's author id and name, the channels and the unread notes.
/** @import {Resource} from "../base/api.js" */
import { useAccess } from "../base/access.js";
import { useResource } from "../base/api.js";
import { Pending } from "../base/components.js";
import { createContext, html, useContext, useMemo } from "../base/library.js";
import { useAnnotationChanges } from "../base/live.js";
import { useUnread } from "./unread.js";

/**
 * `nearby` lists the channels that other nodes store but this node has not subscribed to. `writable` lists the existing
 * channels that the user can write to, and `canPost` is also true if the user can create a channel.
 * @typedef {{me: string | null, myName?: string | null, channels: ChannelList["channels"], nearby: string[],
 *     lost: LostChannel[], writable: string[], canPost: boolean, roleIn: (channel: string) => ChannelRole, reload: () => void} & ReturnType<typeof useUnread>} LinksState
 */

const LinksContext = createContext(/** @type {LinksState | null} */ (null));

/** LinksProvider renders its children only after the state has loaded, so the result is never null. */
export const useLinksContext = () => /** @type {LinksState} */ (useContext(LinksContext));

/** @param {{children: Children}} props */
export function LinksProvider({ children }) {
    /** @type {Resource<ChannelList>} */
    const { value, error, reload } = useResource("/v1/channels");
    const { canAddChannels } = useAccess();
    const { unread, markRead } = useUnread(value?.author);
    /** @type {LinksState | null} */
    const state = useMemo(() => {
        if (!value) return null;
        const { author: me, author_name: myName, channels, nearby = [], lost = [] } = value;
        const roles = new Map(channels.map(({ name, role }) => [name, role]));
        /** @param {string} channel */
        const roleIn = (channel) => roles.get(channel) ?? (canAddChannels ? "write" : "read");
        const writable = [...roles.keys()].filter((name) => roleIn(name) !== "read").sort();
        const canPost = canAddChannels || writable.length > 0;
        return { me, myName, channels, nearby, lost, writable, canPost, roleIn, unread, markRead, reload };
    }, [value, canAddChannels, unread, markRead, reload]);
    useAnnotationChanges(reload);
    if (!state) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`<${LinksContext.Provider} value=${state}>${children}<//>`;
}
