// Runs before the modules. If a module fails to load, the page would stay blank, so this script shows a message and
// reloads the page once the node responds.
const RETRY_MS = 1000;
const TIMEOUT_MS = 10000;

async function reloadWhenReachable() {
    const isReachable = await fetch("livez", {
        headers: { "X-Brusio-Page": "1" },
        signal: AbortSignal.timeout(TIMEOUT_MS),
    }).then(
        (response) => response.ok && response.headers.has("X-Brusio-Page"),
        () => false,
    );
    if (isReachable) location.reload();
    else setTimeout(reloadWhenReachable, RETRY_MS);
}

function onLoadError() {
    document.body?.append("Part of this page failed to load. The page will reload when the node responds.");
    setTimeout(reloadWhenReachable, RETRY_MS);
}

addEventListener("error", (event) => event.target instanceof HTMLScriptElement && onLoadError(), true);
