// Requests and responses of aMule's External Connections (EC) protocol.
//
// A login takes two round trips. aMule answers ec_ask_login with EC_SALT, and ec_answer_salt with
// EC_LOGGED_IN. It may answer either with EC_REFUSED. Every later request gets one response.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_EC_MESSAGES_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_EC_MESSAGES_H

#include "app/annotations/amule/ec_packet.h"
#include "app/annotations/amule/mule_files.h"

enum ec_operation {
    EC_DONE = 0x01,
    EC_REFUSED = 0x03,
    EC_LOGGED_IN = 0x04,
    EC_DOWNLOADS = 0x1F,
    EC_SHARED = 0x22,
    EC_SALT = 0x4F,
};

// Length of the hash of aMule's remote-access password, which is the password's MD5 in lowercase
// hexadecimal, as stored in amule.conf.
#define EC_PASSWORD_DIGITS 32
void ec_hash_password(struct slice password, char out[EC_PASSWORD_DIGITS + 1]);

void ec_ask_login(struct buf *out);
void ec_answer_salt(struct buf *out, struct ec_tags salt, const char password[EC_PASSWORD_DIGITS]);
void ec_ask_downloads(struct buf *out);
void ec_ask_shared(struct buf *out);
void ec_set_opinion(struct buf *out, const uint8_t hash[ED2K_HASH_BYTES], struct slice comment,
                    uint64_t rating);

// Returns aMule's reason for the refusal in an EC_REFUSED packet, or an empty slice. The slice
// points into the packet.
struct slice ec_refusal(struct ec_tags tags);

// Adds the files that aMule lists in an EC_DOWNLOADS or EC_SHARED packet to `files`. Returns
// ERR_INVALID if the packet is malformed.
WARN_UNUSED enum err ec_read_files(uint8_t operation, struct ec_tags tags, json_t *files);

#endif
