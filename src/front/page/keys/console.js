// The Console view, which runs Redis commands. Its history is only in memory, because commands can hold secrets.
import { useAccess } from "../base/access.js";
import { Confirm, Form, fieldOf, NOT_SUBMITTED, Pending } from "../base/components.js";
import { html, useEffect, useRef, useState } from "../base/library.js";
import { hrefOf, navigate } from "../base/route.js";
import { remembered } from "../base/tab.js";
import { complete, lookUp, useCommandDocs } from "./completion.js";
import { NoSuchKeyspace, useKeyspaces } from "./keys.js";
import { binaryOf, pipeline, readable } from "./redis.js";
import { forgetReports } from "./usage.js";

/** @typedef {{text: string, commands: string[][]}} Input */
/** @typedef {Input & {replaced: string, settle: (hasRun: boolean) => void}} Unconfirmed */
/** @typedef {{text: string, isError: boolean}} Printed */

const HISTORY_MAX = 100;
const SUGGESTIONS_MAX = 12;
const ELEMENTS_MAX = 1000;
const REPLY_LENGTH_MAX = 50000;

// The commands that delete data, or may do so. The second pattern applies to a command with its first argument.
const DESTRUCTIVE =
    /DEL|^.REM|POP|TRIM|FLUSH|STORE|EXPIRE(AT)?$|^(UNLINK|RENAME|XACK|EVAL|EVALSHA|FCALL|IMPORT|BITOP)$/i;
const DESTRUCTIVE_PAIR = /^(XGROUP|SCRIPT|FUNCTION|CLIENT|CONFIG|SLOWLOG) (DE|FLUSH|RES|KILL|SET$|SETID)/i;
const OVERWRITING_OPTION = /^(REPLACE|STORE|STOREDIST|MAXLEN|MINID)$/i;

/** @param {string[]} words */
const isDestructive = ([name, ...rest]) =>
    DESTRUCTIVE.test(name) ||
    DESTRUCTIVE_PAIR.test(`${name} ${rest[0]}`) ||
    rest.slice(1).some((word) => OVERWRITING_OPTION.test(word));

/**
 * Returns the keys to which a command writes a string, whatever their type.
 * @param {string[]} words
 */
function overwrittenKeys([name, ...rest]) {
    if (/^MSET$/i.test(name)) return rest.filter((_, at) => at % 2 === 0);
    const keepsCollection = /^SET$/i.test(name) && rest.slice(2).some((word) => /^(NX|GET)$/i.test(word));
    return /^(SET|P?SETEX)$/i.test(name) && !keepsCollection ? rest.slice(0, 1) : [];
}

/**
 * Describes each collection that the commands would replace with a string.
 * @param {string} keyspace
 * @param {string[][]} commands
 */
async function replacedCollections(keyspace, commands) {
    const keys = [...new Set(commands.flatMap(overwrittenKeys))];
    const questions = keys.map((key) => ["TYPE", key]);
    return (await pipeline(keyspace, questions)).flatMap((type, at) =>
        typeof type === "string" && type !== "none" && type !== "string" ? `the ${type} ${readable(keys[at])}` : [],
    );
}

const WORD = /(?:"((?:\\.|[^"\\])*)"|'((?:\\'|[^'])*)'|([^ \t"'][^ \t]*))(?=[ \t]|$)|[^ \t]/g;
/** @type {Record<string, string>} */
const ESCAPES = { n: "\n", r: "\r", t: "\t", b: "\b", a: "\x07" };

/**
 * Splits a line into binary strings, with the quotes and escapes of redis-cli.
 * @param {string} line
 */
function wordsOf(line) {
    return Array.from(binaryOf(line).matchAll(WORD), ([, double, single, bare]) => {
        const unescaped = double?.replace(/\\(?:x([0-9a-fA-F]{2})|(.))/g, (_, hex, letter) =>
            hex ? String.fromCharCode(Number.parseInt(hex, 16)) : (ESCAPES[letter] ?? letter),
        );
        const word = unescaped ?? single?.replaceAll("\\'", "'") ?? bare;
        if (word === undefined) throw new Error("A quote is not closed, or is not followed by a space.");
        return word;
    });
}

/**
 * Each input runs on a new connection, so this refuses commands whose effect would silently be lost.
 * @param {string} text
 */
function parse(text) {
    const lines = text.split(/\r?\n/).map(wordsOf);
    const commands = lines.filter((words) => words.length > 0);
    const names = commands.map(([name]) => name.toUpperCase());
    if (names.includes("SELECT")) throw new Error("Choose the database in the list of keyspaces.");
    if (Math.max(names.lastIndexOf("MULTI"), names.lastIndexOf("WATCH")) > names.lastIndexOf("EXEC"))
        throw new Error("Enter the whole transaction at once, up to EXEC. Shift+Enter starts a new line.");
    return { text, commands };
}

/**
 * @param {RedisReply} reply
 * @returns {string}
 */
function print(reply) {
    if (reply === null) return "(nil)";
    if (reply instanceof Error) return `(error) ${reply.message}`;
    if (typeof reply === "bigint") return `(integer) ${reply}`;
    if (typeof reply === "string") {
        const text = readable(reply, REPLY_LENGTH_MAX);
        // Quotes tell a string from the other replies, which start with a parenthesis or a number.
        return /^([("]|\d+\) )/.test(text) ? `"${text}"` : text || "(empty string)";
    }
    const lines = reply.slice(0, ELEMENTS_MAX).map((element, at, { length }) => {
        const number = `${at + 1}) `.padStart(`${length}) `.length);
        return number + print(element).replaceAll("\n", `\n${" ".repeat(number.length)}`);
    });
    if (reply.length > ELEMENTS_MAX) lines.push(`… and ${reply.length - ELEMENTS_MAX} more`);
    return lines.join("\n") || "(empty array)";
}

/** @param {ReturnType<typeof lookUp> & {choose: (line: string) => void}} props */
function Suggestions({ matches, named, choose }) {
    const buttons = matches
        .slice(0, SUGGESTIONS_MAX)
        .map(
            ({ name, summary }) =>
                html`<button type="button" key=${name} title=${summary} onClick=${() => choose(`${name} `)}>${name}</button>`,
        );
    return html`<div class="hints">
        <div aria-live="polite">${named && html`<p><code><strong>${named.name}</strong> ${named.syntax}</code><br /><span class="quiet">${named.summary}</span></p>`}</div>
        ${
            buttons.length > 0 &&
            html`<p class="row suggestions mono" role="group" aria-label="Completions">${buttons}
            ${matches.length > SUGGESTIONS_MAX && html`<span class="quiet">and ${matches.length - SUGGESTIONS_MAX} more</span>`}</p>`
        }
    </div>`;
}

/** @param {{keyspace: string, history: string[], submit: (data: FormData) => Promise<unknown>}} props */
function Prompt({ keyspace, history, submit }) {
    const docs = useCommandDocs(keyspace);
    // Only the last line is completed.
    const [line, setLine] = useState("");
    const { matches, named } = lookUp(docs, line);
    const field = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
    const recalled = useRef(0);
    useEffect(() => {
        recalled.current = history.length;
    }, [history]);
    useEffect(() => {
        field.current?.form?.nextElementSibling?.scrollIntoView({ block: "nearest" });
    }, [history, line, docs]);
    /** @param {string} completed */
    const choose = (completed) => {
        const input = field.current;
        if (!input) return;
        input.value = input.value.slice(0, input.value.lastIndexOf("\n") + 1) + completed;
        input.focus();
        setLine(completed);
    };
    /** @param {string} text */
    const onText = (text) => setLine(text.slice(text.lastIndexOf("\n") + 1));
    /** @param {KeyboardEvent & {currentTarget: HTMLTextAreaElement}} event */
    const onKeyDown = (event) => {
        const { key, currentTarget: input } = event;
        const step = { ArrowUp: -1, ArrowDown: 1 }[key];
        if (event.shiftKey || event.ctrlKey || event.metaKey || event.isComposing) return;
        if (key === "Enter") input.form?.requestSubmit();
        else if (key === "Tab" && matches.length > 0 && !line.endsWith(" ")) choose(complete(matches, line));
        else if (step && input.value === (history[recalled.current] ?? "")) {
            recalled.current = Math.max(0, Math.min(recalled.current + step, history.length));
            input.value = history[recalled.current] ?? "";
            onText(input.value);
        } else return;
        event.preventDefault();
    };
    return html`<${Form} class="row fields" draftId="console" submit=${submit} onReset=${() => setLine("")}>
        <label>Redis command <textarea name="command" class="mono" rows="2" ref=${field} required autofocus
            autocapitalize="off" spellcheck=${false} placeholder="LRANGE jobs 0 9" onKeyDown=${onKeyDown}
            onInput=${(event) => onText(event.currentTarget.value)}></textarea></label>
        <button class="primary">Run</button>
    <//>
    <${Suggestions} ...${{ matches, named, choose }} />`;
}

/** @param {ViewProps} props */
export function Console({ route: [keyspaceName] }) {
    const access = useAccess();
    const { keyspaces, error, reload } = useKeyspaces(access.keyspaces);
    const log = remembered("console", () => /** @type {{command: string, replies: Printed[]}[]} */ ([]));
    const kept = remembered("console history", () => ({ lines: /** @type {string[]} */ ([]) }));
    const [history, setHistory] = useState(kept.lines);
    const [unconfirmed, setUnconfirmed] = useState(/** @type {Unconfirmed | null} */ (null));
    if (!keyspaces) return html`<${Pending} error=${error} retry=${reload} />`;
    const names = keyspaces.filter(({ family }) => !family).map(({ name }) => name);
    const keyspace = keyspaceName || names[0];
    if (keyspaceName && !names.includes(keyspace))
        return html`<h1>Console</h1><${NoSuchKeyspace} name=${keyspace} href=${hrefOf("console")} />`;
    if (!keyspace) return html`<h1>Console</h1><p>This node has no Redis database that you can use.</p>`;
    /** @param {Input} input */
    const run = async ({ text, commands }) => {
        forgetReports();
        const replies = await pipeline(keyspace, commands, { isRecorded: true });
        const printed = replies.map((reply) => ({ text: print(reply), isError: reply instanceof Error }));
        log.push({ command: `${keyspace}> ${text}`, replies: printed });
        log.splice(0, log.length - HISTORY_MAX);
        kept.lines = [...history.filter((earlier) => earlier !== text), text].slice(-HISTORY_MAX);
        setHistory(kept.lines);
    };
    /** @param {FormData} data */
    const submit = async (data) => {
        const input = parse(fieldOf(data, "command"));
        const replaced = (await replacedCollections(keyspace, input.commands)).join(", ");
        if (!replaced && !input.commands.some(isDestructive)) return run(input);
        const hasRun = await new Promise((settle) => setUnconfirmed({ ...input, replaced, settle }));
        setUnconfirmed(null);
        return hasRun || NOT_SUBMITTED;
    };
    const entries = log.map(
        ({ command, replies }) => html`<pre><strong>${command}</strong>
            ${replies.map(({ text, isError }) => html`<div class=${isError ? "error" : undefined}>${text}</div>`)}</pre>`,
    );
    const isGlobal = unconfirmed?.commands.some(([name]) => name.toUpperCase() === "FLUSHALL");
    return html`
        <h1>Console</h1>
        <label class="short">Keyspace <select value=${keyspace} onChange=${(event) => navigate("console", event.currentTarget.value)}>
            ${names.map((name) => html`<option key=${name}>${name}</option>`)}</select></label>
        <div role="log" aria-label="Replies" class=${log.length > 0 ? "card replies-log" : undefined}>${entries}</div>
        <${Prompt} keyspace=${keyspace} history=${history} submit=${submit} />
        <p class="quiet">Tab completes a command's name, Enter runs it, Shift+Enter adds another, and the up arrow recalls earlier ones.</p>
        ${
            unconfirmed &&
            html`<${Confirm} title="Run this command?" verb="Run" danger action=${() => run(unconfirmed).then(() => unconfirmed.settle(true))} onClose=${() => unconfirmed.settle(false)}>
            <pre>${unconfirmed.text}</pre>
            ${unconfirmed.replaced && html`<p>It replaces ${unconfirmed.replaced} with a string.</p>`}
            <p>${isGlobal ? "It deletes the keys of all keyspaces." : `It runs in the keyspace ${keyspace}, and its effect cannot be undone.`}</p>
        <//>`
        }`;
}
