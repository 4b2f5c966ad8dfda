// Instructions for adding a node. The page cannot start a process, so it shows the command to run.
/** @import {Resource} from "../base/api.js" */
import { useResource } from "../base/api.js";
import { html, useState } from "../base/library.js";

// The default ports of a package installation.
const HTTP_PORT = 5000;
const PEER_PORT = 5100;

const SECRETS = "--token-file token --key-file key";
const LOOPBACK = /^(127\.|localhost:|\[::1\])/;

/**
 * @param {string} listen the new node's peer address, with or without a port
 * @param {string} member the peer address of an existing member
 */
function joinCommand(listen, member) {
    const [, host, port] = /^(.*):(\d+)$/.exec(listen) ?? [null, listen, PEER_PORT];
    // Offset both ports from their defaults by the same amount, so that two nodes on one host get different HTTP ports.
    const shifted = Number(port) - PEER_PORT + HTTP_PORT;
    const httpPort = shifted > 0 ? shifted : HTTP_PORT;
    return `brusiod --data brusio-data --http ${host}:${httpPort} --listen ${host}:${port} ${SECRETS} --join ${member}`;
}

/** @param {string} word */
const quote = (word) => (/^[\w.,:/=+-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

/** @param {{nodes: ClusterNode[]}} props */
export function Join({ nodes }) {
    const [listen, setListen] = useState(`new-machine:${PEER_PORT}`);
    const member = nodes.find((node) => node.state === "up")?.peer_address ?? "HOST:PORT";
    const address = /:\d+$/.test(listen) ? listen : `${listen}:${PEER_PORT}`;
    /** @type {Resource<{options: string[]}>} */
    const { value } = useResource(`/v1/cluster/join?listen=${encodeURIComponent(address)}`);
    const command = [joinCommand(listen, member), ...(value?.options ?? []).map(quote)].join(" ");
    return html`<details class="card"><summary>Add a node</summary>
        <p>A new node joins the cluster when you start it. It copies its share of the data while reads and writes continue.</p>
        <p>For a local cluster that was started with <code>make run</code>, run:</p>
        <pre class="mono">build/brusio --dir run cluster add</pre>
        <p>For another machine, copy this cluster's <code>token</code> and <code>key</code> files to it and run the command below there.</p>
        <label>Peer address of the new node
            <input value=${listen} onInput=${(event) => setListen(event.currentTarget.value.trim())} spellcheck=${false} /></label>
        <pre class="mono">${command}</pre>
        ${
            LOOPBACK.test(member) &&
            !LOOPBACK.test(listen) &&
            html`<p class="warning">Other machines cannot join this cluster, because its members have loopback addresses such as ${member}. Restart the members with a <code>--listen</code> address that the new node can reach.</p>`
        }
    </details>`;
}
