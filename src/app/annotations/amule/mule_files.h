// The files that aMule shares or downloads, as a JSON object. Each key is a file's identity, that
// is, the canonical form of its ed2k link (link.h):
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

// Adds `file` to `files`, replacing an entry with the same hash and size. The entry of a shared
// file is never replaced by that of a download. A file without a size or name is skipped, because
// it has no valid link.
void mule_files_add(json_t *files, const struct mule_file *file);

// Extracts the eD2k hash from a file's identity, a string of the form "ed2k:<hash>:<size>".
void mule_files_hash(const char *identity, uint8_t out[ED2K_HASH_BYTES]);

#endif
