#include "core/node/posts.h"

void posts_follow(struct recent *posts, size_t bytes_max)
{
    recent_follow(posts, POSTS_MAX, bytes_max);
}

void posts_add(struct recent *posts, const struct post *post)
{
    uint8_t *at = recent_add(posts, sizeof *post + post->channel.length + post->text.length);
    if (at == NULL)
        return;
    slice_copy_to(&at, slice_of(post, sizeof *post));
    slice_copy_to(&at, post->channel);
    slice_copy_to(&at, post->text);
}

void posts_receive(struct recent *posts, const struct agreement *agreement, struct effects *effects,
                   node_id from, const struct message *message)
{
    bool is_query = message->kind == MESSAGE_PUBSUB_QUERY;
    struct post post = {.kind = is_query ? POST_QUERY : POST_ANSWER,
                        .from = from,
                        .id = is_query ? message->pubsub_query.id : message->pubsub_answer.id,
                        .text =
                            is_query ? message->pubsub_query.body : message->pubsub_answer.body};
    if (recent_is_followed(posts))
        posts_add(posts, &post);
    else if (is_query)
        agreement_send(
            agreement, effects, from,
            &(struct message){.kind = MESSAGE_PUBSUB_ANSWER, .pubsub_answer.id = post.id});
}

enum err posts_after(const struct recent *posts, uint64_t after, struct post *out)
{
    struct slice entry;
    enum err error = recent_after(posts, after, &entry);
    if (error != ERR_OK)
        return error;
    memcpy(out, entry.bytes, sizeof *out);
    out->channel.bytes = entry.bytes + sizeof *out;
    out->text.bytes = out->channel.bytes + out->channel.length;
    return ERR_OK;
}
