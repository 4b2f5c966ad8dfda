#include "front/http/server/node_json.h"

#include "base/utf8.h"
#include "json/members.h"

#include <stdio.h>

json_t *node_to_json(node_id node)
{
    return node == NODE_NONE ? json_null() : json_integer(node);
}

json_t *nodes_to_json(node_set nodes)
{
    json_t *list = json_array();
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        members_append(list, json_integer(id));
    return list;
}

json_t *address_to_json(const char *address)
{
    char copy[ADDRESS_BYTES_MAX + 1];
    snprintf(copy, sizeof copy, "%s", address);
    utf8_mend(copy);
    return json_string(copy);
}
