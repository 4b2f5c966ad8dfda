// The handlers of all routes. Each answers its exchange, or asks the host and names who will.
#ifndef BRUSIO_FRONT_HTTP_SERVER_HANDLERS_H
#define BRUSIO_FRONT_HTTP_SERVER_HANDLERS_H

#include "front/http/server/exchange.h"

// page.c: what people open in a browser. page_is_wanted: whether a browser asks.
void handle_page(struct exchange *exchange);
bool page_is_wanted(const struct exchange *exchange);

// records.c: keys and values as JSON, in keyspace `default`.
void handle_write(struct exchange *exchange);
void handle_read(struct exchange *exchange);
void handle_delete(struct exchange *exchange);

// sessions.c: signing in, for browsers.
void handle_session(struct exchange *exchange);
void handle_session_begin(struct exchange *exchange);
void handle_session_end(struct exchange *exchange);

// permits.c: named tokens.
void handle_tokens(struct exchange *exchange);
void handle_token_make(struct exchange *exchange);
void handle_token_revoke(struct exchange *exchange);

// drills.c: making a node fail and recover.
void handle_fail(struct exchange *exchange);
void handle_recover(struct exchange *exchange);

// nodes.c: who is there, and who is to leave.
void handle_nodes(struct exchange *exchange);
void handle_v1_nodes(struct exchange *exchange);
void handle_v1_node_remove(struct exchange *exchange);
void handle_rollback_resolve(struct exchange *exchange);

// cluster.c: how the cluster does, in words.
void handle_cluster(struct exchange *exchange);
void handle_cluster_events(struct exchange *exchange);

// metrics_history.c: what this node did, as numbers.
void handle_history(struct exchange *exchange);

// cluster_reports.c: the reports of all members.
void handle_cluster_history(struct exchange *exchange);
void handle_cluster_commands(struct exchange *exchange);
void handle_cluster_clients(struct exchange *exchange);
void handle_cluster_cross_slot(struct exchange *exchange);

// cluster_plan.c: what a change would do.
void handle_cluster_join(struct exchange *exchange);
void handle_cluster_plan(struct exchange *exchange);

// events.c: all that a page follows.
void handle_events(struct exchange *exchange);

// watch.c: what changes in a keyspace.
void handle_watch(struct exchange *exchange);

// optimistic_watch.c: continues handle_watch after the event ID `from`, which may be empty.
void begin_optimistic_watch(struct exchange *exchange, struct slice from);

// changes.c: the changes of an optimistic keyspace since a cursor.
void handle_changes(struct exchange *exchange);

// writes.c: the outcomes of writes in a first-wins keyspace.
void handle_write_get(struct exchange *exchange);
void handle_write_dismiss(struct exchange *exchange);
void handle_rejected(struct exchange *exchange);

// handover.c: a planned change of a keyspace's primary.
void handle_keyspace_handover(struct exchange *exchange);

// durations.c: the lease length and the time limit.
void handle_lease(struct exchange *exchange);
void handle_lease_change(struct exchange *exchange);
void handle_time_limit(struct exchange *exchange);
void handle_time_limit_change(struct exchange *exchange);

// compaction.c: returning the unused disk space of this node's store.
void handle_compaction(struct exchange *exchange);
void handle_compaction_start(struct exchange *exchange);

// catch_up.c: fetching the optimistic writes of the other members.
void handle_catch_up(struct exchange *exchange);
void handle_catch_up_start(struct exchange *exchange);

// scrub.c: checking this node's store for damage.
void handle_scrub(struct exchange *exchange);
void handle_scrub_copy(struct exchange *exchange);
void handle_scrub_start(struct exchange *exchange);

// counters.c: the epoch and the next keyspace id, which a restore raises.
void handle_counters(struct exchange *exchange);
void handle_counters_raise(struct exchange *exchange);

// lineage.c: the identity that a restore gives the optimistic keyspaces.
void handle_lineage(struct exchange *exchange);
void handle_lineage_step(struct exchange *exchange);

// placement.c: where the keys of keyspace `default` are.
void handle_set_strategy(struct exchange *exchange);
void handle_nodes_for_key(struct exchange *exchange);

// kv.c: keys and values as raw bytes, in every keyspace. handle_kv_get lists when no key is named.
void handle_kv_get(struct exchange *exchange);
void handle_kv_put(struct exchange *exchange);
void handle_kv_delete(struct exchange *exchange);

// many.c: many keys at once, in every keyspace.
void handle_kv_post(struct exchange *exchange);

// optimistic_kv.c: what kv.c asks for when the keyspace is an optimistic one.
void ask_optimistic_get(struct exchange *exchange, struct request *request);
void ask_optimistic_write(struct exchange *exchange, struct request *request);

// listing.c: the keys of a keyspace.
void handle_kv_list(struct exchange *exchange);

// txn.c: conditions, reads and writes in one transaction.
void handle_txn(struct exchange *exchange);

// call.c: Redis commands.
void handle_call(struct exchange *exchange);

// usage.c: the sizes of keys, by prefix and type.
void handle_usage(struct exchange *exchange);

// collections.c: one page of a list, set, sorted set, hash or stream.
void handle_collection(struct exchange *exchange);

// values.c: the values of many keys in one request.
void handle_values(struct exchange *exchange);

// entries.c: one key of any type, as the entries of a backup.
void handle_entries(struct exchange *exchange);

// keyspaces.c
void handle_keyspaces(struct exchange *exchange);
void handle_keyspace(struct exchange *exchange);
void handle_keyspace_create(struct exchange *exchange);
void handle_keyspace_change(struct exchange *exchange);
void handle_keyspace_regroup(struct exchange *exchange);
void handle_keyspace_resume(struct exchange *exchange);
void handle_keyspace_delete(struct exchange *exchange);

// devices.c: the invited devices and the roaming peers.
void handle_devices(struct exchange *exchange);

// peers.c: whom this node exchanges optimistic keyspaces with.
void handle_peers(struct exchange *exchange);

// spaces.c: an optimistic keyspace, or channel, as this node keeps it.
void handle_stability(struct exchange *exchange);
void handle_subscribe(struct exchange *exchange);
void handle_unsubscribe(struct exchange *exchange);
void handle_exchange(struct exchange *exchange);

// bundles.c: the operations of an optimistic keyspace, to be carried as a file.
void handle_bundle_export(struct exchange *exchange);
void handle_bundle_import(struct exchange *exchange);
void handle_replica_export(struct exchange *exchange);
void handle_replica_import(struct exchange *exchange);

// snapshots.c: strong keyspaces as they were at one moment.
void handle_snapshot_begin(struct exchange *exchange);
void handle_snapshot_read(struct exchange *exchange);
void handle_snapshot_end(struct exchange *exchange);
void handle_hold(struct exchange *exchange);
void handle_hold_end(struct exchange *exchange);

// health.c
void handle_livez(struct exchange *exchange);
void handle_metrics(struct exchange *exchange);
void handle_readyz(struct exchange *exchange);

// openapi.c: the description of the interface, docs/openapi.json as text. Tests hold it and the
// router's paths and methods together.
extern const char openapi_text[];
void handle_openapi(struct exchange *exchange);

#endif
