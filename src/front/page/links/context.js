// State that the whole Links view shares: the user's author id and name, the channels and the unread notes.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { Pending } from "../base/components.js";
import { createContext, html, useContext, useMemo } from "../base/library.js";
import { useEvent } from "../base/live.js";
import { useUnread } from "./unread.js";

/**
 * `nearby` lists the channels that other nodes store but this node has not subscribed to.
 * @typedef {{me: string | null, myName?: string | null, channels: ChannelList["channels"], nearby: string[],
 *     reload: () => void} & ReturnType<typeof useUnread>} LinksState
 */

const LinksContext = createContext(/** @type {LinksState | null} */ (null));

/** LinksProvider renders its children only after the state has loaded, so the result is never null. */
export const useLinksContext = () => /** @type {LinksState} */ (useContext(LinksContext));

/** @param {{children: Children}} props */
export function LinksProvider({ children }) {
    /** @type {Resource<ChannelList>} */
    const { value, error, reload } = useResource("/v1/channels");
    const { unread, markRead } = useUnread(value?.author);
    /** @type {LinksState | null} */
    const state = useMemo(() => {
        if (!value) return null;
        const { author: me, author_name: myName, channels, nearby = [] } = value;
        return { me, myName, channels, nearby, unread, markRead, reload };
    }, [value, unread, markRead, reload]);
    useEvent("annotation", ({ channel }) => state?.channels.every((each) => each.name !== channel) && reload());
    if (!state) return html`<${Pending} error=${error} retry=${reload} />`;
    return html`<${LinksContext.Provider} value=${state}>${children}<//>`;
}
