// Before the modules: a page of which one does not come would stay empty. So it says so, and loads again when the node
// answers.
const AGAIN_MS = 1000;

async function loadAgain() {
    const answers = await fetch("livez").then(
        (response) => response.ok,
        () => false,
    );
    if (answers) location.reload();
    else setTimeout(loadAgain, AGAIN_MS);
}

function onLost() {
    document.body?.append("A part of this page did not come. It is loaded again as soon as this node answers.");
    setTimeout(loadAgain, AGAIN_MS);
}

addEventListener("error", (event) => event.target instanceof HTMLScriptElement && onLost(), true);
