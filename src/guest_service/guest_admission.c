#include "guest_service/guest_admission.h"

#include "base/check.h"
#include "base/log.h"

#include <inttypes.h>
#include <stdlib.h>

struct application {
    struct guest_admissions *admissions;
    uint64_t connection;
    struct signing_key device;
    uint8_t name[GUEST_NAME_BYTES_MAX];
    struct redemption redemption;
};

static void answer(const struct guest_admissions *admissions, uint64_t connection,
                   struct buf *reply)
{
    const struct guest_net *net = &admissions->net;
    net->ops->send(net->self, connection, buf_slice(reply));
    net->ops->close(net->self, connection);
    buf_release(reply);
}

static void reject(const struct guest_admissions *admissions, uint64_t connection, enum err error,
                   const char *reason)
{
    struct buf reply;
    buf_init(&reply, GUEST_CREDENTIALS_BYTES_MAX);
    guest_rejection_encode(&reply, error, reason[0] != '\0' ? reason : err_sentence(error));
    answer(admissions, connection, &reply);
}

static enum err admit(const struct application *application)
{
    const struct guest_admissions *admissions = application->admissions;
    const struct person *person = &application->redemption.person;
    struct guest_identity identity = {.role = GUEST_ROLE_GUEST};
    struct guest_admission admission = {.person = person->number, .author = person->secret};
    struct buf chain, reply;
    memcpy(identity.author, person->id, sizeof identity.author);
    memcpy(admission.beacon_key, admissions->root.beacon_key, sizeof admission.beacon_key);
    buf_init(&chain, GUEST_CHAIN_BYTES_MAX);
    enum err error = guest_certificate_issue(&admissions->root.authority, &application->device,
                                             &identity, &chain);
    if (error == ERR_OK) {
        admission.chain = buf_slice(&chain);
        buf_init(&reply, GUEST_CREDENTIALS_BYTES_MAX);
        guest_admission_encode(&reply, &admission);
        answer(admissions, application->connection, &reply);
        log_line(LOG_INFO, "device %016" PRIx64 " has accepted an invitation",
                 application->redemption.credential.id);
    }
    buf_release(&chain);
    return error;
}

static void on_redeemed(void *context, enum err error, const struct errmsg *detail)
{
    struct application *application = context;
    struct guest_admissions *admissions = application->admissions;
    if (error != ERR_OK)
        reject(admissions, application->connection, error, detail != NULL ? detail->text : "");
    else if (admit(application) != ERR_OK)
        reject(admissions, application->connection, ERR_IO, "cannot issue a certificate");
    admissions->pending--;
    free(application);
}

static enum err guest_admission_submit(struct guest_admissions *admissions, uint64_t connection,
                                       const struct guest_application *request)
{
    struct application *application = memory_zeroed(1, sizeof *application);
    struct redemption *redemption = &application->redemption;
    uint8_t *name = application->name;
    application->admissions = admissions;
    application->connection = connection;
    application->device = request->device;
    memcpy(redemption->secret, request->secret, sizeof redemption->secret);
    redemption->name = slice_copy_to(&name, request->name);
    redemption->credential = (struct credential){
        .kind = CREDENTIAL_DEVICE,
        .id = guest_device_id(&request->device),
        .hash = sha256_of(slice_of(request->device.bytes, sizeof request->device.bytes))};
    enum err error = registry_redeem(admissions->registry, redemption, on_redeemed, application);
    if (error == ERR_OK)
        admissions->pending++;
    else
        free(application);
    return error;
}

void guest_admissions_take(struct guest_admissions *admissions, uint64_t connection,
                           struct slice message)
{
    struct guest_application request;
    enum err error = guest_application_decode(message, &request);
    if (error == ERR_OK)
        error = admissions->pending < GUEST_APPLICATIONS_MAX
                    ? guest_admission_submit(admissions, connection, &request)
                    : ERR_BUSY;
    if (error != ERR_OK)
        reject(admissions, connection, error, "");
}
