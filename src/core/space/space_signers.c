#include "core/space/space_signers.h"

struct signer {
    uint8_t fingerprint[SPACE_FINGERPRINT_BYTES];
    struct signing_secret secret;
};

const struct signing_secret *space_signers_find(const struct space *space, struct slice key)
{
    const struct signer *signers = (const struct signer *)space->signers.bytes;
    size_t count = space->signers.length / sizeof *signers;
    for (size_t i = 0; i < count; i++)
        if (slice_begins(key, slice_of(signers[i].fingerprint, SPACE_FINGERPRINT_BYTES)))
            return &signers[i].secret;
    return NULL;
}

void space_signers_add(struct space *space, struct slice key, const struct signing_secret *author)
{
    if (author == NULL || !space->setting.is_signed || space_signers_find(space, key) != NULL)
        return;
    struct signer signer = {.secret = *author};
    memcpy(signer.fingerprint, key.bytes, SPACE_FINGERPRINT_BYTES);
    buf_append(&space->signers, &signer, sizeof signer);
}
