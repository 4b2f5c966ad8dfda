// A shard that continues across cluster maps (rule 66 of docs/internals/strong).
//
// shard.pml assumes that batch numbers and messages belong to one epoch. This model checks that a
// series of maps that continue a shard behaves like one such epoch: the follower applies batches
// without gaps and has each one that commits, although the numbers restart when the shard changes.
//
// Each map continues the shard or changes it. The primary and the follower learn of maps
// independently, and may skip some. A message may be lost, repeated or delayed for any time.
//
// Each mutant removes one clause:
//  - older-shard: A message from before the shard began is dropped (rule 66).
//  - newer-epoch: A message of an epoch that the receiver does not know is dropped (rule 66).
//  - compare-maps: The map decides whether a shard continues, not each node's comparison with its
//    previous map (rule 66).

#define MAPS 3
#define WRITES 3
#define PRIMARY 0
#define FOLLOWER 1

#ifdef MUTANT_OLDER_SHARD
#define IS_OF_THIS_SHARD(node, sent) true
#else
#define IS_OF_THIS_SHARD(node, sent) (sent >= began[epoch[node]])
#endif
#ifdef MUTANT_NEWER_EPOCH
#define IS_KNOWN(node, sent) true
#else
#define IS_KNOWN(node, sent) (sent <= epoch[node])
#endif
#ifdef MUTANT_COMPARE_MAPS
// Two changes restore the replica set, which a node that skips the map between them cannot see.
#define CONTINUES(node) (changes[newest] % 2 == changes[epoch[node]] % 2)
#else
#define CONTINUES(node) (began[newest] == began[epoch[node]])
#endif

#define ADMITS(node, sent) (sent != 0 && IS_OF_THIS_SHARD(node, sent) && IS_KNOWN(node, sent))

byte newest = 1;
byte began[MAPS + 1] = 1; // by epoch: since when the shard is unchanged
byte changes[MAPS + 1];
byte epoch[2] = 1;
byte applied[2];
byte writes;
byte write_of[WRITES + 1]; // by batch number, on the primary
bool stored[WRITES + 1];   // by write, on the follower
byte batch_epoch, batch_number, batch_write, batch_predecessor;
byte ack_epoch, ack_number;

inline learn(node) {
    applied[node] = (CONTINUES(node) -> applied[node] : 0);
    epoch[node] = newest
}

active proctype shard() {
end:
    do
    :: atomic { newest < MAPS ->
        newest++;
        if
        :: began[newest] = began[newest - 1]; changes[newest] = changes[newest - 1]
        :: began[newest] = newest; changes[newest] = changes[newest - 1] + 1
        fi }
    :: atomic { epoch[PRIMARY] < newest -> learn(PRIMARY) }
    :: atomic { epoch[FOLLOWER] < newest -> learn(FOLLOWER) }
    :: atomic { writes < WRITES ->
        writes++;
        applied[PRIMARY]++;
        write_of[applied[PRIMARY]] = writes }
    :: atomic { applied[PRIMARY] > 0 ->
        batch_epoch = epoch[PRIMARY];
        batch_number = applied[PRIMARY];
        batch_write = write_of[batch_number];
        batch_predecessor = write_of[batch_number - 1] }
    :: atomic { ADMITS(FOLLOWER, batch_epoch) && batch_number == applied[FOLLOWER] + 1 ->
        assert(batch_number == 1 || stored[batch_predecessor]);
        applied[FOLLOWER]++;
        stored[batch_write] = true }
    :: atomic { applied[FOLLOWER] > 0 ->
        ack_epoch = epoch[FOLLOWER];
        ack_number = applied[FOLLOWER] }
    :: atomic { ADMITS(PRIMARY, ack_epoch) && ack_number <= applied[PRIMARY] ->
#ifdef WITNESS_CONTINUED
        assert(ack_epoch == epoch[PRIMARY]);
#endif
        assert(stored[write_of[ack_number]]) }
    od
}
