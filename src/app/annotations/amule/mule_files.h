// The list of an aMule's files, as a JSON object that is keyed by link identity (link.h):
//
//     "ed2k:<hash>:<size>": {"link": "ed2k://|file|...|/", "name": "a b.avi", "shared": true,
//                            "comment": "", "rating": 0}
//
// All strings are valid UTF-8, whatever aMule sends. Links are rebuilt from the name, size and
// hash, because aMule's own links may contain the user's IP address.
#ifndef BRUSIO_APP_ANNOTATIONS_AMULE_MULE_FILES_H
#define BRUSIO_APP_ANNOTATIONS_AMULE_MULE_FILES_H

#include "app/annotations/ed2k.h"

#include <jansson.h>

struct mule_file {
    struct slice name;
    uint64_t size_bytes;
    uint8_t hash[ED2K_HASH_BYTES];
    bool shared; // aMule accepts comments only on shared files
    struct slice comment;
    uint64_t rating; // 0 to 5
};

// Adds or replaces a file, except that a download never replaces a shared file. A file without a
// size or name is skipped, because it has no valid link.
void mule_files_add(json_t *files, const struct mule_file *file);

// Extracts the eD2k hash from a file's identity.
void mule_files_hash(const char *identity, uint8_t out[ED2K_HASH_BYTES]);

#endif
