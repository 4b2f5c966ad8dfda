// GET /v1/cluster/join: the options with which a new node serves Redis clients as this one does.
#include "base/address.h"
#include "base/percent.h"
#include "front/http/server/handlers.h"

void handle_cluster_join(struct exchange *exchange)
{
    const struct front *front = exchange->front;
    char listen[ADDRESS_BYTES_MAX + 1] = "";
    size_t length = 0;
    struct buf words;
    if (percent_decode(exchange_argument(exchange, "listen"), (uint8_t *)listen, ADDRESS_BYTES_MAX,
                       &length) != ERR_OK ||
        address_port(listen) == 0) {
        exchange_fail(exchange, 400, "invalid",
                      "'listen' must be the new node's peer address, as HOST:PORT");
        return;
    }
    json_t *options = json_array();
    json_t *answer = exchange_success();
    buf_init(&words, SIZE_MAX);
    if (front->join_options != NULL)
        front->join_options(front->measure_context, listen, &words);
    for (size_t at = 0; at < words.length; at += strlen((const char *)words.bytes + at) + 1)
        json_array_append_new(options, json_string((const char *)words.bytes + at));
    buf_release(&words);
    json_object_set_new(answer, "options", options);
    exchange_answer(exchange, 200, answer);
}
