// Translates the errors of the HTTP API and of Redis commands into the page's words. The node's own messages are written
// for programmers, and name routes, headers and options that a user of the page cannot act on.

/** A failed request. The message is shown to the user. */
export class ApiError extends Error {
    /**
     * @param {number} status the HTTP status, or 0 if there was no response from the node
     * @param {string} message
     */
    constructor(status, message) {
        super(message);
        this.status = status;
    }
}

export const UNREACHABLE =
    "This node is not responding. It may be stopped or still starting. Try again, or open another node's page.";
export const NAME_TAKEN = "A key with this name already exists. Choose another name.";

const FORBIDDEN = "Your token does not allow this. Sign in with another token, or ask an administrator.";
const NOT_DONE = "The node could not do this just now, and nothing was changed. Try again.";
const UNAVAILABLE = "Too few nodes are running or reachable. Try again later, or open another node's page.";
const UNCONFIRMED = "The cluster did not confirm this in time, so it may or may not have happened. Try again.";
const NOT_YET = "This is not possible until all nodes have been upgraded. Try again afterwards.";
const OTHER_TYPE = "Another client has replaced this key with one of another type. Open the key again.";

/**
 * The message for each code of docs/reference/errors.md. For other codes, the node describes the particular cause.
 * @type {Record<string, string>}
 */
const HTTP_MESSAGES = {
    unauthorized: "Your session has ended. Sign in again.",
    forbidden: FORBIDDEN,
    not_from_page: "A proxy has changed the request. Ask an administrator to check the proxy's configuration.",
    type: OTHER_TYPE,
    mismatch: "Someone else has changed this in the meantime. Reload the page to see the change.",
    slow_down: "Too many wrong tokens were sent from your address. Wait a minute, and try again.",
    io: "The node has a disk error. Ask an administrator to check its log, or open another node's page.",
    busy: "The node is overloaded. Try again in a moment.",
    halted: "The cluster has halted after a rollback, and waits for an administrator.",
    cut_off: "This node is cut off from the cluster. Open another node's page.",
    not_yet: NOT_YET,
    retry: NOT_DONE,
    confirm: NOT_DONE,
    roaming: "This node is not a member of the cluster. Open a member's page.",
    unavailable: UNAVAILABLE,
    outcome_unknown: UNCONFIRMED,
    undecided: UNCONFIRMED,
    timeout: UNCONFIRMED,
};

/**
 * The messages that replace the general ones on some screens, by the paths that these screens request.
 * @type {[RegExp, Record<string, string>][]}
 */
const SCREEN_MESSAGES = [
    [/^\/v1\/session/, { unauthorized: "This token is not valid. Check that you have copied all of it." }],
    [/^\/v1\/(kv|collections)\/[^/]+\//, { not_found: "This key does not exist." }],
    [/^\/v1\/(kv|usage)\//, { forbidden: "Your token has no access to these keys. Choose a prefix within its scope." }],
    [
        /^\/v1\/(annotation|moderation|channels)/,
        { forbidden: "Your access to this channel does not allow this. Ask an administrator for more access." },
    ],
];

/**
 * Advice of the node for which the page has a control.
 * @type {[RegExp, string][]}
 */
const REWORDINGS = [
    [/: pass --dates.*/, ". Choose the order of day and month under Options."],
    [/, as in --charset.*/, " under Options."],
];

// A clause that names a route, a header, a query parameter, an option or a command.
const TECHNICAL_CLAUSE =
    /(^|[:;] )[^:;]*(\/v1\/|\bheader\b(?! row)|\bparameter\b|If-(None-)?Match| --[a-z]|`brusio ).*/;

/** @param {string} message */
function withoutTechnicalAdvice(message) {
    const reworded = REWORDINGS.reduce((text, [advice, own]) => text.replace(advice, own), message);
    return reworded.replace(TECHNICAL_CLAUSE, "");
}

/**
 * @param {string} path
 * @param {Response} response
 */
export async function errorOfResponse(path, response) {
    /** @type {{error?: string, message?: string}} */
    const { error: code = "", message = "" } = await response.json().catch(() => ({}));
    const specific = SCREEN_MESSAGES.find(([paths, messages]) => paths.test(path) && code in messages)?.[1];
    const text = specific?.[code] ?? HTTP_MESSAGES[code] ?? withoutTechnicalAdvice(message);
    return new ApiError(response.status, text || "The node has refused this. Check your input, and try again.");
}

/** @type {[RegExp, string][]} */
const REDIS_MESSAGES = [
    [/^CROSSSLOT/, "In this keyspace, both names need the same part in braces, as in {user1}:old and {user1}:new."],
    [/^WRONGTYPE/, OTHER_TYPE],
    [/^NOPERM/, FORBIDDEN],
    [/^OOM/, "The keyspace or a node's disk is full. Delete some keys, or ask an administrator for more space."],
    [/^(CLUSTERDOWN|LOADING)/, UNAVAILABLE],
    [/^TRYAGAIN/, NOT_DONE],
    [/^ERR outcome unknown/, UNCONFIRMED],
    [/^ERR .* is not available yet/, NOT_YET],
    [/^ERR .*not a (valid )?float/, "A score must be a number, such as 1.5, -inf or +inf."],
    [/^ERR invalid expire time/, "The TTL is too long. Enter a shorter time."],
];

/** @param {Error} reply an error reply, whose message starts with its code */
export function errorOfReply({ message }) {
    const known = REDIS_MESSAGES.find(([reply]) => reply.test(message))?.[1];
    return new Error(known ?? withoutTechnicalAdvice(message.replace(/^[A-Z]+ /, "")));
}
