// The changes that can be made to the registry, the cluster's directory of people, invitations and
// moderation decisions. Each change is a function of the type registry_change. Its argument is the
// struct that is declared before it or named in its comment.
//
// Guarantees
//  1. A change is pure. The caller supplies all random values in the argument.
//  2. A change can run any number of times with the same argument until it is committed. A client
//     can also repeat a committed redemption, which creates no second person or credential.
//  3. An invitation is redeemed by at most one credential, and only before it expires.
//  4. A revoked device is never accepted again.
//
// The caller checks permissions and validates names.
#ifndef BRUSIO_PEOPLE_CHANGES_H
#define BRUSIO_PEOPLE_CHANGES_H

#include "people/draft.h"

// A function that reads and writes registry entries in the transaction `draft`. If it returns an
// error, `detail` says what failed and its writes are discarded.
typedef enum err registry_change(struct draft *draft, void *argument, struct errmsg *detail);

// --- people

// The argument of change_person, which creates or edits a person. The edits apply in the order of
// the fields.
struct person_edit {
    bool creates;                 // create the person if there is none with this author key
    struct signing_secret secret; // the author key of a person to create
    uint8_t id[PERSON_ID_BYTES];  // the person to edit; ignored if `creates` is set
    bool revokes_all;             // revoke all grants and credentials
    bool renames;
    char name[PERSON_NAME_BYTES_MAX + 1];
    unsigned grant_count;
    struct grant grants[PERSON_GRANTS_MAX]; // the caller need not set `channel.generation`
    bool adds_credential;
    bool revokes_credential; // revoke the token or device with the ID `credential.id`
    struct credential credential;
    struct person person; // output: the resulting person
};
// Applies a `struct person_edit`. Returns ERR_NOT_FOUND for an unknown person or credential, and
// ERR_TOO_LARGE if there would be too many people, channels or credentials.
registry_change change_person;

// Fills the `struct person` argument with the stored person that has its `id`. Returns
// ERR_NOT_FOUND if there is none.
registry_change change_find_person;

struct person_sign_out {
    uint8_t person[PERSON_ID_BYTES];
    struct browser_session session;
};
// Stores a `struct person_sign_out`.
registry_change change_sign_out;

// --- invitations

// Stores a `struct invitation`. It first records in the invitation how often each channel has been
// deleted and how often the person has been revoked, so that redeeming can detect a later deletion
// or revocation. Returns ERR_NOT_FOUND if the invitation names an unknown person.
registry_change change_invite;

// Fills the `struct invitation` argument with the stored invitation that has its `hash`. Returns
// ERR_NOT_FOUND if that invitation is unknown, used or expired.
registry_change change_find_invitation;

// Deletes the invitation whose ID is the `uint64_t` argument. Returns ERR_NOT_FOUND if that
// invitation is unknown, used or expired.
registry_change change_cancel_invitation;

struct redemption {
    uint8_t secret[INVITATION_SECRET_BYTES];
    struct slice name; // the display name for a new person; not owned; may be empty
    struct credential credential;
    // The id of the person who already owns `credential`, or NULL. That person gains the
    // invitation's channels. A device that is already registered is recognized without this field.
    const uint8_t *existing;
    struct signing_secret author; // the author key for a new person
    struct person person;         // output: the resulting person
};
// Redeems an invitation; the argument is a `struct redemption`. Returns ERR_NOT_FOUND if the
// invitation is unknown, expired or was used by another credential. Returns ERR_DENIED if the
// credential is revoked or belongs to a person for whom the invitation is not meant. Returns
// ERR_INVALID for a bad name, and ERR_TOO_LARGE at a limit.
registry_change change_redeem;

// --- channels

// Stores a `struct moderation`, which bans an author or hides a note, or lifts either. Fills in the
// channel's generation (deletion count) and the record's sequence number.
registry_change change_moderate;

// A moderator's decision. A note that was restored from a backup is also hidden under its ID in the
// source cluster, which stays the same in every later restore.
struct decision {
    struct moderation moderation;
    bool has_original;
    uint8_t original[CONTROL_NOTE_BYTES];
};
// Stores a `struct decision` with change_moderate.
registry_change change_decide;

// Deletes the channel in the `struct channel_name` argument by incrementing its generation
// (deletion count). Stores the new generation in the argument.
registry_change change_delete_channel;

// Updates the registry from a control record that is newer than its entry (adoption.h). The
// argument is a `struct moderation`, whose record may also be a grant, a device or a name.
registry_change change_adopt;

// Returns whether a published grant or name is newer than the person's entry, or grants a channel
// that the entry does not mention.
bool change_is_unknown_to(const struct person *person, const struct moderation *published);

#endif
