// Cluster versions, called levels in the source. A cluster version is a number that identifies the
// protocol features that nodes may use with each other.
//
// A build supports every version up to LEVEL_KNOWN. The cluster map holds the version in effect
// (cluster_map.level), which is the highest one that all members support, including members that
// are down. Two releases can therefore run side by side during a rolling upgrade. New features are
// enabled automatically once the last member runs the new release.
//
// Every addition to the protocol between nodes is assigned a version: a message kind
// (message_level), a request or a request field (request_level), an error code (err_at_level), a
// record flag, or a field of the cluster map. Existing messages keep their fields and their
// meaning, so a change needs a new message kind. Code must check cluster_map_speaks before it
// writes a new feature into a record or the cluster map.
//
// Test builds (BRUSIO_MUTANTS) support one extra version, which has a dummy addition of each of
// these types. Tests use it to upgrade a cluster to a release that does not exist yet.
#ifndef BRUSIO_BASE_LEVEL_H
#define BRUSIO_BASE_LEVEL_H

enum level {
    LEVEL_FIRST, // the features that existed before cluster versions were introduced
    // read-modify-write operations, conditions on values, replies with the old value, value types
    LEVEL_EDITS,
    LEVEL_GROUPS,       // single-primary keyspaces
    LEVEL_EXPIRY,       // key expiry (TTL) in strong keyspaces
    LEVEL_POSTS,        // pub/sub messages; writes on the condition that the value differs
    LEVEL_PERMITS,      // named API tokens in the cluster map
    LEVEL_TRANSACTIONS, // multi-key transactions; decimal increments
    LEVEL_ENTRANCES,    // nodes advertise their address for Redis Cluster clients
    LEVEL_DELETIONS,    // deletion of keyspaces
    // Backup restore: the epoch and the next keyspace ID can be raised, and token hashes can be
    // imported. An annotation may exceed the old size limit to keep its original signature.
    LEVEL_RESTORES,
    LEVEL_PEOPLE, // the reserved keyspaces for people and moderation; deletion of channels
    // Replication of ordered batches, commands that run on the primary, and keys of up to 64 KiB.
    LEVEL_SHARDS,
    LEVEL_ZONES, // zones and reasons for marking a node as down in the cluster map; health reports
    LEVEL_0_2,   // everything that release 0.2.0 adds
#ifdef BRUSIO_MUTANTS
    LEVEL_MADE_UP,
#endif
    LEVEL_END
};

#define LEVEL_KNOWN (LEVEL_END - 1)

// Expands to its arguments in test builds, which have the dummy cluster version LEVEL_MADE_UP, and
// to nothing in other builds.
#ifdef BRUSIO_MUTANTS
#define IF_MADE_UP(...) __VA_ARGS__
#else
#define IF_MADE_UP(...)
#endif

#endif
