// Serves the page's files from a cache, so that the page opens without a network. It does not handle API requests.
//
// The build inserts the hashes of the files. A new release therefore changes this script, which makes the browser
// install it again. The installation fails if a file does not match its hash, so a cache never mixes two releases.

/** @type {Record<string, string>} */
const SHA256_OF_FILES = JSON.parse("FILE_HASHES");

const worker = /** @type {ServiceWorkerScope} */ (/** @type {unknown} */ (self));
const { scope } = worker.registration;
const CACHE_PREFIX = `brusio ${scope} `;
const CACHE = `${CACHE_PREFIX}RELEASE_HASH`;

/** @param {string} hex */
const base64Of = (hex) => btoa(hex.replace(/../g, (digits) => String.fromCharCode(Number.parseInt(digits, 16))));

/** Fetches the files that the cache lacks. A browser can evict the cache and still keep the worker. */
async function fill() {
    const cache = await caches.open(CACHE);
    const cached = new Set((await cache.keys()).map(({ url }) => url));
    const requests = Object.entries(SHA256_OF_FILES).map(
        ([name, hash]) =>
            new Request(`${scope}page/${name}`, { cache: "no-cache", integrity: `sha256-${base64Of(hash)}` }),
    );
    await cache.addAll(requests.filter(({ url }) => !cached.has(url)));
}

async function activate() {
    for (const name of await caches.keys())
        if (name.startsWith(CACHE_PREFIX) && name !== CACHE) await caches.delete(name);
    await worker.clients.claim();
}

/**
 * Returns the URL under which the cache has the response to a request, or null if the request is not for the page.
 * @param {Request} request
 */
function cachedUrlOf({ url, mode }) {
    const [path] = url.split(/[?#]/);
    if (mode === "navigate") return path === scope ? `${scope}page/index.html` : null;
    return path.startsWith(`${scope}page/`) ? path : null;
}

worker.addEventListener("install", (event) => event.waitUntil(fill().then(() => worker.skipWaiting())));
// The page sends a message whenever it has connected to the node.
worker.addEventListener("message", (event) => event.waitUntil(fill()));
worker.addEventListener("activate", (event) => event.waitUntil(activate()));
worker.addEventListener("fetch", (event) => {
    const url = cachedUrlOf(event.request);
    if (url === null) return;
    const cached = caches.match(url, { cacheName: CACHE, ignoreVary: true });
    event.respondWith(cached.then((response) => response ?? fetch(event.request)));
});
