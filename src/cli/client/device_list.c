#include "cli/client/device_list.h"

#include "cli/util/output.h"
#include "json/members.h"

#include <inttypes.h>

static bool is_within(struct slice name, struct slice keyspace)
{
    return slice_begins(name, keyspace) &&
           (name.length == keyspace.length || name.bytes[keyspace.length] == '/');
}

enum err device_list_fetch(struct client *client, const char *keyspace, json_t **devices,
                           struct errmsg *detail)
{
    json_t *answer = NULL;
    enum err error = client_ask_json(client, METHOD_GET, "/v1/devices", NULL, &answer, detail);
    const json_t *all = json_object_get(answer, "devices");
    *devices = json_array();
    for (size_t i = 0; i < json_array_size(all); i++)
        if (keyspace == NULL ||
            is_within(members_slice(json_array_get(all, i), "keyspace"), slice_of_text(keyspace)))
            json_array_append(*devices, json_array_get(all, i));
    json_decref(answer);
    return error;
}

static void print_field(const char *before, const json_t *device, const char *name,
                        const char *if_empty)
{
    struct slice text = members_slice(device, name);
    fputs(before, stderr);
    output_printable(stderr, text.length > 0 ? text : slice_of_text(if_empty));
}

void device_list_warn(struct client *client, const char *keyspace)
{
    struct errmsg detail = {""};
    json_t *devices = NULL;
    size_t count = 0;
    enum err error = device_list_fetch(client, keyspace, &devices, &detail);
    // The command itself reports a missing permission.
    if (error != ERR_OK && error != ERR_FORBIDDEN && error != ERR_DENIED)
        fprintf(stderr, "cannot list the devices that may hold unsent writes: %s\n", detail.text);
    for (size_t i = 0; i < json_array_size(devices); i++) {
        const json_t *device = json_array_get(devices, i);
        if (slice_equal(members_slice(device, "access"), slice_of_text("read")))
            continue;
        if (count++ == 0)
            fprintf(stderr, "these devices and roaming peers may hold unsent writes:\n");
        print_field("  ", device, "id", "-");
        print_field("  ", device, "name", "-");
        print_field("  ", device, "keyspace", "-");
        print_field("  ", device, "access", "-");
        print_field("  last synchronized ", device, "last_synced", "at an unknown time");
        if (members_number(device, "unsent") > 0)
            fprintf(stderr, ", with %" PRIu64 " unsent", members_number(device, "unsent"));
        fputc('\n', stderr);
    }
    json_decref(devices);
}
