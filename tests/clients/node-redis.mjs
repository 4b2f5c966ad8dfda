import { createRequire } from "node:module";
import { password, port, writeUntilStopped } from "./writer.mjs";

const { createClient } = createRequire(new URL("../../tools/npm/", import.meta.url))("redis");
const client = createClient({ password, socket: { port, host: "127.0.0.1", reconnectStrategy: () => 50 } });
client.on("error", () => {}); // The client reconnects automatically.
await client.connect();

// Commands issued in the same tick are sent as one pipeline.
await writeUntilStopped("node-redis", (pairs) =>
    Promise.all(pairs.map(([key, value]) => client.set(key, value).catch((error) => error))),
);
