// What nodes may say to each other, as one number that grows with the releases.
//
// A build knows every level up to LEVEL_KNOWN. The cluster map names the level that is spoken
// (cluster_map.level): the highest one that all its members know, down ones too. So members of two
// releases work side by side while a cluster is upgraded node by node, and what is new begins by
// itself once the last member runs the new release.
//
// Whatever a release adds between nodes gets a level: a kind of message (message_level), a request
// or a part of one (request_level), an error number (err_at_level), a flag of a record, a field of
// the map. What was there keeps its fields and its meaning; a change is a new kind. Code that puts
// something new into a record or a map asks cluster_map_speaks first.
//
// Builds in which tests can break rules (BRUSIO_MUTANTS) know one level more, with a made-up
// addition of each sort: so a test can upgrade a cluster to a release that does not exist yet.
#ifndef BRUSIO_BASE_LEVEL_H
#define BRUSIO_BASE_LEVEL_H

enum level {
    LEVEL_FIRST, // all that was there when levels began
    LEVEL_EDITS, // changes in place, conditions on values, answers with former ones; records' types
    LEVEL_GROUPS,       // keyspaces with one primary for all their slots
    LEVEL_EXPIRY,       // records of strong keyspaces that expire
    LEVEL_POSTS,        // what clients publish for each other; writes unless the value is this one
    LEVEL_PERMITS,      // named tokens in the map
    LEVEL_TRANSACTIONS, // changes of several keys in one step; sums of decimal numbers
    LEVEL_ENTRANCES,    // where members take Redis clients that find each key's node themselves
    LEVEL_DELETIONS,    // keyspaces that go
    LEVEL_RESTORES,     // raised counters, imported token hashes, full-size annotations with proofs
#ifdef BRUSIO_MUTANTS
    LEVEL_MADE_UP,
#endif
    LEVEL_END
};

#define LEVEL_KNOWN (LEVEL_END - 1)

// Its argument in builds that know the made-up additions, nothing in others.
#ifdef BRUSIO_MUTANTS
#define IF_MADE_UP(...) __VA_ARGS__
#else
#define IF_MADE_UP(...)
#endif

#endif
