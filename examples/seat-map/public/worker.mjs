// The service worker opens the page from a cache, and refreshes all its files together for the next visit.

const FILES = ["./", "style.css", "app.mjs", "outbox.mjs", "rules.mjs", "dexie.mjs"];

// A captive portal answers every request with its own page and the status 200, but not with the backend's header.
async function refresh() {
    const responses = await Promise.all(FILES.map((file) => fetch(file, { cache: "no-cache" })));
    if (!responses.every(({ ok, headers }) => ok && headers.has("X-Seat-Map")))
        throw new Error("The backend is not reachable.");
    await Promise.all(responses.map((response) => response.clone().arrayBuffer()));
    const cache = await caches.open("seat-map");
    await Promise.all(FILES.map((file, index) => cache.put(file, responses[index])));
}

self.addEventListener("install", (event) => /** @type {WorkerEvent} */ (event).waitUntil(refresh()));

self.addEventListener("fetch", (untyped) => {
    const event = /** @type {WorkerEvent} */ (untyped);
    const { request } = event;
    if (request.method !== "GET") return;
    event.respondWith(caches.match(request, { ignoreSearch: true }).then((cached) => cached ?? fetch(request)));
    if (request.mode === "navigate") event.waitUntil(refresh().catch(() => {}));
});
