// Says when the node that serves the page does not answer any more: what is shown is old then, however well it sounds.
import { html, useEffect, useRef, useState } from "./library.js";
import { useEvent } from "./live.js";
import { urlOf } from "./url.js";

const LOOK_EVERY_MS = 5000;
const ANSWER_MS = 4000;

async function isThere() {
    try {
        // A reverse proxy responds with an error status when the node is down.
        return (await fetch(urlOf("/livez"), { signal: AbortSignal.timeout(ANSWER_MS) })).ok;
    } catch {
        return false;
    }
}

/** When the node answered last, as long as it does not. */
function useSilence() {
    const heard = useRef(new Date());
    const [since, setSince] = useState(null);
    useEffect(() => {
        const look = async () => {
            if (document.hidden) return;
            const asked = new Date();
            if (await isThere()) heard.current = asked;
            setSince(heard.current === asked ? null : heard.current);
        };
        const timer = setInterval(look, LOOK_EVERY_MS);
        return () => clearInterval(timer);
    }, []);
    return since;
}

export function Lost() {
    const since = useSilence();
    const [nodes, setNodes] = useState([]);
    useEvent("cluster", (cluster) => setNodes(cluster.nodes));
    if (!since) return null;
    const others = nodes.filter((node) => node.state === "up" && node.http_address !== location.host);
    const link = ({ node_id: id, http_address: address }) =>
        html` <a key=${id} href=${`${location.protocol}//${address}/${location.hash}`}>Node ${id}</a>`;
    return html`<p class="lost" role="alert">This node does not answer. What you see is as it was at ${since.toLocaleTimeString()}.
        ${others.length > 0 && html` Go on at another one:${others.map(link)}`}</p>`;
}
