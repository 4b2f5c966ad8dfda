// What the signed-in user may do. The page hides the actions that the node would refuse.
import { createContext, useContext } from "./library.js";

/** @param {Session} session */
export function accessOf({ name, role, roaming, keyspaces, prefix, person }) {
    const isAdmin = !person && role === "admin";
    return {
        name: person ? person.name : name === "default" ? "root" : name,
        role: person ? "guest" : role,
        isPerson: Boolean(person),
        isAdmin,
        isMember: !roaming,
        /** Invitations, guests and the deletion of channels require a member's registry. */
        canManagePeople: isAdmin && !roaming,
        canWrite: isAdmin || (!person && role === "write"),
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
