import { createRequire } from "node:module";
import { password, ports, writeUntilStopped } from "./writer.mjs";

const { createCluster } = createRequire(new URL("../../tools/npm/", import.meta.url))("redis");
const client = createCluster({
    rootNodes: ports.map((port) => ({ socket: { host: "127.0.0.1", port } })),
    defaults: { password, socket: { reconnectStrategy: () => 50 } },
});
client.on("error", () => {}); // The client reconnects automatically.
await client.connect();

await writeUntilStopped("node-redis-cluster", (pairs) =>
    Promise.all(pairs.map(([key, value]) => client.set(key, value).catch((error) => error))),
);
