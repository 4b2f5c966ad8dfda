// Cluster versions, called levels in the source. A cluster version identifies the protocol features
// that nodes may use with each other. Each release adds one version.
//
// A build supports the versions from LEVEL_OLDEST, which is that of the previous release, to
// LEVEL_KNOWN. The cluster map holds the version in effect (cluster_map.level), which is the
// highest one that all members support, including members that are down. Two consecutive releases
// can therefore run side by side during a rolling upgrade. New features are enabled automatically
// once the last member runs the new release.
//
// A node refuses members that use a version below LEVEL_OLDEST. No such process can therefore take
// part, and a stored cluster map with an older version is raised to LEVEL_OLDEST when it is read.
// A roaming peer of LEVEL_OLDEST can still synchronize after the cluster has left that version.
//
// Every addition to the protocol between nodes is assigned a version: a message kind
// (message_level), a request or a request field (request_level), an error code (err_at_level), a
// record flag, or a field of the cluster map or of a message (F_SINCE in wire/messages.def).
// Existing fields keep their meaning. Code must check cluster_map_speaks before it writes a new
// feature into a record or the cluster map.
//
// Test builds (BRUSIO_MUTANTS) support one extra version, which has a dummy addition of each of
// these types. Tests use it to upgrade a cluster to a release that does not exist yet.
#ifndef BRUSIO_BASE_LEVEL_H
#define BRUSIO_BASE_LEVEL_H

enum level {
    LEVEL_0_7 = 18, // lower numbers occur only in stored cluster maps
    LEVEL_0_8,
#ifdef BRUSIO_MUTANTS
    LEVEL_MADE_UP,
#endif
    LEVEL_END
};

#define LEVEL_OLDEST LEVEL_0_7
#define LEVEL_KNOWN (LEVEL_END - 1)

// Expands to its arguments in test builds, which have the dummy cluster version LEVEL_MADE_UP, and
// to nothing in other builds.
#ifdef BRUSIO_MUTANTS
#define IF_MADE_UP(...) __VA_ARGS__
#else
#define IF_MADE_UP(...)
#endif

#endif
