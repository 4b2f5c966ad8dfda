// The changes that can be made to the registry. Each is a function of the type registry_change, and
// takes the struct that is declared before it as its argument.
//
// Guarantees
//  1. A change is pure. The caller supplies all random values in the argument.
//  2. A change can run any number of times with the same argument until it is committed. A client
//     can also repeat a committed redemption, which creates no second person or credential.
//  3. An invitation is redeemed by at most one credential, and only before it expires.
//  4. A revoked device is never accepted again.
//
// The caller checks permissions and validates names.
#ifndef BRUSIO_REGISTRY_CHANGES_H
#define BRUSIO_REGISTRY_CHANGES_H

#include "registry/draft.h"

// On an error, `detail` says what failed and the draft's writes are discarded.
typedef enum err registry_change(struct draft *draft, void *argument, struct errmsg *detail);

// --- people

// Creates or edits a person. The edits apply in the order of the fields.
struct person_edit {
    bool creates;                 // create the person if there is none with this author key
    struct signing_secret secret; // the author key of a person to create
    uint8_t id[PERSON_ID_BYTES];  // the person to edit; ignored if `creates` is set
    bool revokes_all;             // revoke all grants and credentials
    bool renames;
    char name[PERSON_NAME_BYTES_MAX + 1];
    unsigned grant_count;
    struct grant grants[PERSON_GRANTS_MAX]; // the change fills in the generations
    bool adds_credential;
    bool revokes_credential; // only `credential.id` is used
    struct credential credential;
    struct person person; // the result
};
// Returns ERR_NOT_FOUND for an unknown person or credential, and ERR_TOO_LARGE at a limit.
registry_change change_person;

// Reads the person with the id `person.id` into `struct person`. Returns ERR_NOT_FOUND.
registry_change change_find_person;

// --- invitations

// Stores a `struct invitation`, after filling in its generations and its count of revocations.
// Returns ERR_NOT_FOUND if it names an unknown person.
registry_change change_invite;

// Reads the open invitation with the hash `invitation.hash` into `struct invitation`. Returns
// ERR_NOT_FOUND if it is unknown, used or expired.
registry_change change_find_invitation;

// Deletes the invitation whose id is the `uint64_t` argument. Returns ERR_NOT_FOUND unless it is
// open.
registry_change change_cancel_invitation;

struct redemption {
    uint8_t secret[INVITATION_SECRET_BYTES];
    struct slice name; // for a new person; borrowed; may be empty
    struct credential credential;
    // The id of the person who already owns `credential`, or NULL. That person gains the
    // invitation's channels. A device that is already registered is recognized without this field.
    const uint8_t *existing;
    struct signing_secret author; // the author key for a new person
    struct person person;         // the result
};
// Returns ERR_NOT_FOUND if the invitation is unknown, expired or was used by another credential,
// ERR_DENIED if the credential is revoked or belongs to a person for whom the invitation is not
// meant, ERR_INVALID for a bad name, and ERR_TOO_LARGE at a limit.
registry_change change_redeem;

// --- channels

// Stores a `struct moderation`, after filling in its generation and sequence number.
registry_change change_moderate;

// Increments the generation of a `struct channel_name`, and stores the result there.
registry_change change_delete_channel;

#endif
