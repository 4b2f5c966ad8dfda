// Repair and catch-up of one slot while writes continue (rules 60, 62 and 64 of
// docs/internals/strong).
//
// Node 0 copies from node 1. Both apply the same numbered writes, which alternate between two keys.
// A record is its version, or 0 if the disk has lost it. A digest is modelled without collisions, as
// the versions that the node should have.
//
// By default, both are in sync, and node 0 repairs a lost record. Either may be ahead, and an answer
// may be delayed for any time. Whatever an answer writes must be the version that node 0 should have.
//
// With LEARNER, node 0 has missed writes, its journal may lack any of them, and the source may have
// lost a record. The learner must keep every current record, and be complete when it is promoted.
//
// With RESENT, node 0 follows node 1, and gets only the newest versions of the batches that it has
// missed. Its records can become unreadable at any time. Its digest, here a sum with one bit for each
// version, must always describe what it should have.
//
// Each mutant removes one clause:
//  - repair-early: A repair's answer applies only if the node has every batch that the source had
//    (rule 62).
//  - repair-late: It skips a record that was committed after the request (rule 62).
//  - own-digest: A follower takes the primary's digest when resent batches replace a damaged record
//    (rule 60).
//  - trust-source: Only an intact source deletes or downgrades a learner's record (rule 64).
//  - trust-journal: A learner is complete only if its digest matches (rule 64).

#define WRITES 4
#define KEY(version) ((version) % 2)
// The version of a key after the first `count` writes.
#define EXPECTED(key, count) (KEY(count) == (key) -> (count) : (count) - 1)

#ifdef MUTANT_REPAIR_EARLY
#define HAS_ITS_BATCHES true
#else
#define HAS_ITS_BATCHES (applied[0] >= batch)
#endif
#ifdef MUTANT_REPAIR_LATE
#define HAD_THE_COMMITS true
#else
#define HAD_THE_COMMITS (EXPECTED(1, committed) == EXPECTED(1, committed_at_request))
#endif
#ifdef MUTANT_OWN_DIGEST
#define TAKES_DIGEST false
#else
#define TAKES_DIGEST true
#endif
#ifdef MUTANT_TRUST_SOURCE
#define IS_SOURCE_INTACT true
#else
#define IS_SOURCE_INTACT (source[0] == EXPECTED(0, applied[1]) && source[1] == EXPECTED(1, applied[1]))
#endif
#ifdef MUTANT_TRUST_JOURNAL
#define DIGESTS_MATCH true
#else
#define DIGESTS_MATCH (own[0] == EXPECTED(0, applied[1]) && own[1] == EXPECTED(1, applied[1]))
#endif

byte applied[2] = 2;
byte committed = 2; // as far as node 0 knows
byte own[2] = {2, 1};
byte source[2] = {2, 1};

#if defined(RESENT)
#define RESENT_WRITES 6
#define DIGEST(count) ((1 << EXPECTED(0, count)) + (1 << EXPECTED(1, count)))

// A write names the version that it has replaced on the primary.
inline replace(key) {
    if
    :: source[key] > applied[0] ->
       met_damage = met_damage || own[key] == 0;
       digest = digest - (1 << (own[key] != 0 -> own[key] : source[key] - 2)) + (1 << source[key]);
       own[key] = source[key]
    :: else
    fi
}

active proctype follow()
{
    short digest = DIGEST(2);
    bool met_damage;
    do
    :: own[0] = 0
    :: own[1] = 0
    :: atomic { applied[1] < RESENT_WRITES -> applied[1]++; source[KEY(applied[1])] = applied[1] }
    :: atomic {
           applied[0] < applied[1] ->
           met_damage = false;
           replace(0);
           replace(1);
#ifdef WITNESS_SKIPPED
           assert(digest == DIGEST(applied[1]));
#endif
           if
           :: met_damage && applied[1] > applied[0] + 1 && TAKES_DIGEST -> digest = DIGEST(applied[1])
           :: else
           fi;
           applied[0] = applied[1];
           assert(digest == DIGEST(applied[0]))
       }
    od
}
#elif !defined(LEARNER)
active proctype repair()
{
    byte committed_at_request, batch, answer;
    bool is_asked;
    own[1] = 0;
end:
    do
    :: atomic { applied[0] < WRITES -> applied[0]++; own[KEY(applied[0])] = applied[0] }
    :: atomic { applied[1] < WRITES -> applied[1]++; source[KEY(applied[1])] = applied[1] }
    :: atomic { committed < applied[0] && committed < applied[1] -> committed++ }
    :: atomic { is_asked = true; committed_at_request = committed; batch = 0 }
    :: atomic { is_asked -> batch = applied[1]; answer = source[1] }
    :: atomic {
           batch > 0 && HAS_ITS_BATCHES && HAD_THE_COMMITS && EXPECTED(1, applied[0]) <= committed ->
           own[1] = answer;
           assert(own[1] == EXPECTED(1, applied[0]));
#ifdef WITNESS_REPAIRED
           assert(false);
#endif
       }
    od
}
#else
inline copy(key) {
    if
    :: IS_SOURCE_INTACT || source[key] > own[key] ->
       assert(own[key] != EXPECTED(key, applied[1]) || source[key] == own[key]);
       own[key] = source[key]
    fi
}

active proctype catch_up()
{
    do
    :: atomic { applied[1] < WRITES -> applied[1]++; source[KEY(applied[1])] = applied[1] }
    :: break
    od;
    do
    :: source[0] = 0
    :: source[1] = 0
    :: atomic { copy(0) }
    :: atomic { copy(1) }
    :: DIGESTS_MATCH -> break
    od;
    assert(own[0] == EXPECTED(0, applied[1]) && own[1] == EXPECTED(1, applied[1]));
#ifdef WITNESS_SALVAGED
    assert(applied[1] == 2 || source[0] != 0);
#endif
}
#endif
