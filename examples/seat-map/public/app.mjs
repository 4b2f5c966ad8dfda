// Draws the seat map, and turns taps into edits.

import * as outbox from "./outbox.mjs";
import { NAME_LENGTH_MAX, SEATS } from "./rules.mjs";

const SYNC_INTERVAL_MS = 1000;

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const nameField = /** @type {HTMLInputElement} */ (byId("name"));
const pauseSwitch = /** @type {HTMLInputElement} */ (byId("pause"));
const buttons = new Map(SEATS.map((seat) => [seat, document.createElement("button")]));

/** @type {View} */
let view = { seats: {}, edits: [], paused: false };
/** @type {string | undefined} The seat whose booking is about to be moved or cancelled. */
let selected;
let problem = "Connecting.";
/** @type {Set<string>} The seats whose new edit the view does not show yet. */
const saving = new Set();

/**
 * @param {string} tag
 * @param {string} className
 * @param {(Node | string)[]} children
 */
function element(tag, className, ...children) {
    const made = Object.assign(document.createElement(tag), { className });
    made.append(...children);
    return made;
}

/** @param {StoredEdit} edit */
function editRow({ from, to, name, state, reason, lost }) {
    const title = from && to ? `Move ${from} to ${to}` : from ? `Cancel ${from}` : `Book ${to}`;
    const note = [lost && "This was final, but the server has lost it.", reason].filter(Boolean).join(" ");
    const heading = element("span", "", element("strong", "", title), " for ", element("bdi", "", name));
    return element("li", "", heading, element("span", `badge ${state}`, state), element("small", "", note));
}

function drawStatus() {
    const reason = view.paused ? "You are working offline." : problem;
    const text = reason ? `${reason} Bookings wait on this phone.` : "Connected";
    // A screen reader would announce the same text again.
    if (byId("status").textContent !== text) byId("status").textContent = text;
    byId("status").className = reason ? "" : "connected";
}

function draw() {
    if (selected && !view.seats[selected].booking) selected = undefined;
    for (const [seat, button] of buttons) {
        const { state } = view.seats[seat];
        button.className = state;
        button.disabled = state === "taken" || state === "unknown";
        button.ariaLabel = `${seat} ${state}`;
        button.ariaPressed = seat === selected ? "true" : null;
    }
    byId("hint").textContent = selected
        ? `Tap a free seat to move from ${selected}.`
        : "Tap a free seat to book it, or yours to change it.";
    byId("cancel").hidden = !selected;
    byId("edits").replaceChildren(...view.edits.map(editRow).reverse());
    pauseSwitch.checked = view.paused;
    drawStatus();
}

/** @param {View} next */
function show(next) {
    view = next;
    draw();
}

/** @param {string} [to] The new seat. Without one, the selected booking is cancelled. */
function save(to) {
    const edit = selected ? { ...view.seats[selected], from: selected, to } : { name: nameField.value, to };
    selected = undefined;
    if (to) saving.add(to);
    outbox
        .add(edit)
        .then(outbox.view)
        .then(show, (error) => alert(`This phone cannot save the booking: ${error.message}`))
        .finally(() => to && saving.delete(to));
    navigator.storage.persist();
}

/** @param {string} seat */
function tap(seat) {
    if (saving.has(seat)) return;
    if (view.seats[seat].booking) selected = seat === selected ? undefined : seat;
    else if (selected || nameField.reportValidity()) save(seat);
    draw();
}

async function keepSynchronizing() {
    problem = await outbox.sync().then(
        () => "",
        (error) => error.message,
    );
    drawStatus();
    setTimeout(keepSynchronizing, SYNC_INTERVAL_MS);
}

function start() {
    for (const [seat, button] of buttons) {
        byId("seats").append(Object.assign(button, { textContent: seat, disabled: true, onclick: () => tap(seat) }));
    }
    nameField.maxLength = NAME_LENGTH_MAX;
    nameField.value = localStorage.getItem("name") ?? "";
    nameField.oninput = () => localStorage.setItem("name", nameField.value);
    pauseSwitch.onchange = () => outbox.setPaused(pauseSwitch.checked);
    byId("cancel").onclick = () => selected && save();
    outbox.watch(show);
    keepSynchronizing();
    navigator.serviceWorker?.register("worker.mjs");
}

if (window.isSecureContext) start();
else byId("status").textContent = "This page needs HTTPS to work offline.";
