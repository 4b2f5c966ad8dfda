// Displays a text as a QR code.
import { html } from "../base/library.js";
import { generate } from "../vendor/lean-qr.js";

// Scanners need a light border of four modules.
const BORDER = 4;

/** @param {{text: string}} props */
export function QrCode({ text }) {
    const code = generate(text);
    const side = code.size + 2 * BORDER;
    let path = "";
    for (let y = 0; y < code.size; y++)
        for (let x = 0; x < code.size; x++) if (code.get(x, y)) path += `M${x + BORDER} ${y + BORDER}h1v1h-1z`;
    return html`<svg class="qr" role="img" aria-label="QR code" viewBox=${`0 0 ${side} ${side}`} shape-rendering="crispEdges">
        <rect width=${side} height=${side} fill="#fff" /><path d=${path} fill="#000" />
    </svg>`;
}
