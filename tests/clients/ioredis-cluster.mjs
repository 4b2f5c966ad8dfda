import { createRequire } from "node:module";
import { password, ports, writeUntilStopped } from "./writer.mjs";

const { Cluster } = createRequire(new URL("../../tools/npm/", import.meta.url))("ioredis");
const client = new Cluster(
    ports.map((port) => ({ host: "127.0.0.1", port })),
    { redisOptions: { password }, clusterRetryStrategy: () => 50 },
);
client.on("error", () => {}); // The client reconnects automatically.

await writeUntilStopped("ioredis-cluster", (pairs) =>
    Promise.all(pairs.map(([key, value]) => client.set(key, value).catch((error) => error))),
);
