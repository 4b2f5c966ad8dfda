// brusio devices list and revoke.
#include "app/annotations/cli/annotate_commands.h"
#include "app/annotations/cli/naming.h"
#include "app/annotations/cli/sharing.h"
#include "cli/client/device_list.h"
#include "json/members.h"

#include <inttypes.h>

enum { ROWS_MAX = GRID_CELLS_MAX / GRID_COLUMNS_MAX };

static void add_device_count(struct grid *grid, const json_t *device, const char *name)
{
    if (json_is_integer(json_object_get(device, name)))
        grid_add(grid, COLOR_NONE, "%" PRIu64, members_number(device, name));
    else
        grid_add(grid, COLOR_DIM, "-");
}

static void print_devices(const struct session *session, const json_t *answer)
{
    static const char *const titles[] = {"ID",      "NAME",        "KEYSPACE", "ACCESS",
                                         "RELEASE", "LAST SYNCED", ">UNSENT",  ">BEHIND"};
    static const char *const texts[] = {"id", "name", "keyspace", "access", "release"};
    const json_t *devices = json_object_get(answer, "devices");
    struct grid grid;
    if (json_array_size(devices) == 0) {
        printf(
            "there are no devices or roaming peers; use 'brusio invite --keyspace' to add one\n");
        return;
    }
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(devices) && i < ROWS_MAX; i++) {
        const json_t *device = json_array_get(devices, i);
        for (size_t j = 0; j < sizeof texts / sizeof *texts; j++)
            sharing_add_text(&grid, members_slice(device, texts[j]));
        sharing_add_time(&grid, device, "last_synced");
        add_device_count(&grid, device, "unsent");
        add_device_count(&grid, device, "behind");
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    if (json_array_size(devices) > ROWS_MAX)
        printf("and %zu more: use --json to see all\n", json_array_size(devices) - ROWS_MAX);
}

enum exit_code devices_list_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *devices = NULL;
    enum err error = device_list_fetch(&session->client, session->options.text[OPTION_KEYSPACE],
                                       &devices, &detail);
    return sharing_finish(session, error, &detail,
                          json_pack("{ss,so}", "status", "success", "devices", devices),
                          print_devices);
}

// Finds the person that stands for a device. Only the devices that still have access are searched,
// so that a replacement can have the same name.
static enum err find_device(struct session *session, char id[NAMING_ID_BYTES],
                            char person[NAMING_ID_BYTES], struct errmsg *detail)
{
    json_t *devices = NULL;
    enum err error = device_list_fetch(&session->client, NULL, &devices, detail);
    for (size_t i = json_array_size(devices); i-- > 0;)
        if (slice_equal(members_slice(json_array_get(devices, i), "access"),
                        slice_of_text("revoked")))
            json_array_remove(devices, i);
    if (error == ERR_OK)
        error = naming_match(devices, session->words[0], "device with access", id, detail);
    for (size_t i = 0; i < json_array_size(devices); i++)
        if (slice_equal(members_slice(json_array_get(devices, i), "id"), slice_of_text(id)))
            members_copy(person, NAMING_ID_BYTES, json_array_get(devices, i), "person");
    json_decref(devices);
    if (error == ERR_OK && person[0] == '\0')
        return errmsg_set(detail, ERR_INVALID,
                          "cannot revoke %s: a roaming peer has the cluster key; rotate that key",
                          id);
    return error;
}

static void print_revoked_device(const struct session *session, const json_t *answer)
{
    (void)session;
    printf("revoked the device ");
    output_printable(stdout, members_slice(answer, "id"));
    putchar('\n');
}

enum exit_code devices_revoke_command(struct session *session)
{
    struct errmsg detail = {0};
    char id[NAMING_ID_BYTES] = "";
    char person[NAMING_ID_BYTES] = "";
    enum err error = find_device(session, id, person, &detail);
    if (error == ERR_OK)
        error = sharing_ask(session, METHOD_DELETE, NULL, NULL, &detail,
                            "/v1/people/%s/credentials/%s", person, id);
    return sharing_finish(session, error, &detail,
                          json_pack("{ss,ss}", "status", "success", "id", id),
                          print_revoked_device);
}
