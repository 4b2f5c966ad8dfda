import { createRequire } from "node:module";
import { password, port, writeUntilStopped } from "./writer.mjs";

const { Redis } = createRequire(new URL("../../tools/npm/", import.meta.url))("ioredis");
const client = new Redis({ port, password, retryStrategy: () => 50 });
client.on("error", () => {}); // The client reconnects automatically.

await writeUntilStopped("ioredis", async (pairs) => {
    const pipeline = client.pipeline();
    for (const [key, value] of pairs) pipeline.set(key, value);
    return (await pipeline.exec()).map(([error, reply]) => error ?? reply);
});
