// Declarations of the command handlers, grouped by source file.
#ifndef BRUSIO_FRONT_RESP_HANDLERS_H
#define BRUSIO_FRONT_RESP_HANDLERS_H

#include "front/resp/commands.h"

// connection.c
command_handler handle_auth;
command_handler handle_client;
command_handler handle_echo;
command_handler handle_hello;
command_handler handle_ping;
command_handler handle_quit;
command_handler handle_reset;
command_handler handle_select;

// clustering.c
command_handler handle_asking;
command_handler handle_clustering;
command_handler handle_readonly;
command_handler handle_readwrite;

// server_commands.c
command_handler handle_command;
command_handler handle_config;
command_handler handle_latency;
command_handler handle_module;
command_handler handle_slowlog;
command_handler handle_time;
command_handler handle_wait;

// info.c
command_handler handle_info;

// pubsub.c
command_handler handle_psubscribe;
command_handler handle_publish;
command_handler handle_pubsub;
command_handler handle_punsubscribe;
command_handler handle_subscribe_to;
command_handler handle_unsubscribe_from;

// transaction.c
command_handler handle_discard;
command_handler handle_exec;
command_handler handle_multi;
command_handler handle_unwatch;
command_handler handle_watch_keys;

// several_keys.c
command_handler handle_copy;
command_handler handle_mset;
command_handler handle_msetnx;
command_handler handle_rename;
command_handler handle_renamenx;

// strings.c
command_handler handle_get;
command_handler handle_getrange;
command_handler handle_set;
command_handler handle_setnx;
command_handler handle_strlen;

// edits.c
command_handler handle_append;
command_handler handle_decr;
command_handler handle_decrby;
command_handler handle_delex;
command_handler handle_delifeq;
command_handler handle_getdel;
command_handler handle_getset;
command_handler handle_incr;
command_handler handle_incrby;
command_handler handle_incrbyfloat;
command_handler handle_setrange;
// Replies with the previous value or null, whether or not the write was applied.
client_respond respond_former;
// Replies with 1 if a conditional write was applied, and with 0 otherwise.
client_respond respond_changed;

// lcs.c
command_handler handle_lcs;

// dumps.c
command_handler handle_dump;
command_handler handle_restore;

// flush.c
command_handler handle_flushall;
command_handler handle_flushdb;

// object.c
command_handler handle_object;
command_handler handle_randomkey;

// command_docs.c
command_handler handle_command_docs;

// keys.c
command_handler handle_memory;
command_handler handle_type;

// expiry.c
command_handler handle_expire;
command_handler handle_expireat;
command_handler handle_expiretime;
command_handler handle_getex;
command_handler handle_persist;
command_handler handle_pexpire;
command_handler handle_pexpireat;
command_handler handle_pexpiretime;
command_handler handle_psetex;
command_handler handle_pttl;
command_handler handle_setex;
command_handler handle_ttl;

// each_key.c
command_handler handle_del;
command_handler handle_exists;
command_handler handle_mget;

// walk.c
command_handler handle_dbsize;
command_handler handle_keys;
command_handler handle_scan;

#endif
