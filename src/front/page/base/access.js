// What the signed-in user may do. The page hides the actions that the node would refuse.
import { userOf } from "../offline/storage.js";
import { createContext, useContext } from "./library.js";

/**
 * The node calls the root token "default", and a named token can be called "root".
 * @param {string} [name]
 */
export function tokenLabel(name) {
    if (name === "default") return "root";
    return name === "root" ? "named token “root”" : name;
}

/** @param {Session} session */
export function accessOf(session) {
    const { name, role, roaming, guest_node: isGuestNode, keyspaces, prefix, person } = session;
    const isAdmin = !person && role === "admin";
    const canWrite = isAdmin || (!person && role === "write");
    const isGuest = Boolean(person || isGuestNode);
    return {
        user: userOf(session),
        name: (person?.name ?? tokenLabel(name)) || "unnamed",
        role: isGuest ? "guest" : role,
        /** A guest uses either a personal token on a member, or a node that `brusio join` has started. */
        isGuest,
        isGuestNode,
        isAdmin,
        isMember: !roaming,
        /** Invitations, guests and the deletion of channels require a member's registry. */
        canManagePeople: isAdmin && !roaming,
        canWrite,
        canAddChannels: canWrite && !isGuest,
        /** A person's mutes are private, but those of a token apply to the whole node. */
        canMute: canWrite || Boolean(person),
        canDrill: isAdmin || role === "drill",
        hasAnnotations: Boolean(person) || (!prefix && (keyspaces?.includes("annotations") ?? true)),
        keyspaces,
        prefix: prefix ?? "",
    };
}

/** @typedef {ReturnType<typeof accessOf>} Access */

export const AccessContext = createContext(/** @type {Access | null} */ (null));

/** The views are rendered only while a user is signed in, so the result is never null. */
export const useAccess = () => /** @type {Access} */ (useContext(AccessContext));
