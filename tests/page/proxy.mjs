// An HTTP proxy between the browser and a node, which lets a test delay, drop or replace responses.
import { once } from "node:events";
import { createServer, request as send } from "node:http";

/** `onAnswer` replaces the default of passing the node's answer on. */
function forward(node, request, response, onAnswer) {
    const { method, headers } = request;
    const upstream = send(new URL(request.url, node), { method, headers }, (answer) => {
        if (onAnswer) onAnswer(answer);
        else answer.pipe(response.writeHead(answer.statusCode, answer.headers));
    });
    upstream.on("error", () => response.destroy());
    response.on("close", () => upstream.destroy());
    request.pipe(upstream);
}

/**
 * Calls `use` with the address of a proxy for `node`. Requests for `path`, or all requests if it is null, go to
 * `intercept(response, next)`, which either responds itself or calls `next(onAnswer)` to forward the request.
 */
export async function withProxy(node, path, intercept, use) {
    const server = createServer((request, response) => {
        const next = (onAnswer) => forward(node, request, response, onAnswer);
        if (path === null || request.url === path) intercept(response, next);
        else next();
    });
    server.listen(0, "127.0.0.1");
    await once(server, "listening");
    try {
        await use(`http://127.0.0.1:${server.address().port}`);
    } finally {
        server.close();
        server.closeAllConnections();
    }
}
