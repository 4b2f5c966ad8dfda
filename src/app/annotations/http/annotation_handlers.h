// The handlers of the annotation routes. As in front/http, a handler either sends the HTTP response
// or sends a request to the host (host/host.h) with a callback that continues the work.
#ifndef BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H
#define BRUSIO_APP_ANNOTATIONS_HTTP_ANNOTATION_HANDLERS_H

#include "app/annotations/http/annotation_target.h"

// channels.c: annotation channels.
void handle_channels(struct exchange *exchange);
void handle_channel_subscribe(struct exchange *exchange);
void handle_channel_unsubscribe(struct exchange *exchange);
// Records whether this node's user is subscribed to the channel, and then calls `respond`.
void channels_set_subscribed(struct exchange *exchange, struct slice channel, bool is_subscribed,
                             exchange_respond *respond);
// Adds "author", "author_name", "nearby" and "lost" to a response. `kept` has the caller's
// channels.
void channels_put_caller(struct exchange *exchange, const struct annotation_channels *kept,
                         json_t *json);

// sync.c: the changes since a client's last request, and the normalized form of a link.
void handle_annotation_changes(struct exchange *exchange);
void handle_link(struct exchange *exchange);

// channel_deletion.c: deletes a channel on every peer.
void handle_channel_delete(struct exchange *exchange);

// annotation_list.c: sorted listings of annotations.
void handle_annotations(struct exchange *exchange);

// links.c and tags.c: listings of the annotations' links and tags.
void handle_links(struct exchange *exchange);
void handle_tags(struct exchange *exchange);

// annotation_unsorted.c: listings of annotations in storage order.
void handle_annotations_unsorted(struct exchange *exchange);

// annotations.c: single annotations, and dispatch of the other paths below /v1/annotations/.
void handle_annotation_create(struct exchange *exchange);
void handle_annotation_get(struct exchange *exchange);
void handle_annotation_post(struct exchange *exchange);
void handle_annotation_restore(struct exchange *exchange);
void handle_annotation_patch(struct exchange *exchange);
void handle_annotation_delete(struct exchange *exchange);

// annotation_export.c, annotation_import.c and annotation_feed.c: export, import and the feed of
// changes.
void handle_annotation_export(struct exchange *exchange);
void handle_annotation_import(struct exchange *exchange);
void handle_annotation_feed(struct exchange *exchange);

// annotation_atom.c: Atom feeds.
void handle_atom(struct exchange *exchange);
void handle_atom_address(struct exchange *exchange);

// author_names.c: the display name of this node's user.
void handle_author_name(struct exchange *exchange);
void handle_author_name_set(struct exchange *exchange);
void handle_author_name_delete(struct exchange *exchange);

// authors.c: muted authors.
void handle_muted(struct exchange *exchange);
void handle_mute(struct exchange *exchange);
void handle_unmute(struct exchange *exchange);

// moderation.c: bans and hidden notes.
void handle_moderation(struct exchange *exchange);
void handle_moderation_change(struct exchange *exchange);

// people.c: people and their credentials.
void handle_people(struct exchange *exchange);
void handle_person_create(struct exchange *exchange);
void handle_person(struct exchange *exchange);
void handle_person_change(struct exchange *exchange);
void handle_person_token_create(struct exchange *exchange);
void handle_person_revoke(struct exchange *exchange);
// Renames the person who has sent the request. `exchange->key` holds the new display name, which
// must be valid.
void handle_person_rename_self(struct exchange *exchange);

// invitations.c: creating, listing, cancelling and accepting invitations.
void handle_invitations(struct exchange *exchange);
void handle_invitation_create(struct exchange *exchange);
void handle_device_invitation_create(struct exchange *exchange);
void handle_invitation_cancel(struct exchange *exchange);
void handle_invitation(struct exchange *exchange);
void handle_invitation_accept(struct exchange *exchange);

// registry_backup.c: backup and restore of people and moderation decisions.
void handle_registry_export(struct exchange *exchange);
void handle_registry_restore(struct exchange *exchange);

#endif
