// Protocol rules that a test can break on purpose.
//
// In a normal build RULE(x) is the constant true and costs nothing. In the mutants build one rule
// at a time can be broken by name, so that a test shows that the simulator notices: a check that
// was never seen to fail is not a check. docs/internals/strong and docs/internals/optimistic
// say what each name breaks.
#ifndef BRUSIO_BASE_RULE_H
#define BRUSIO_BASE_RULE_H

#define RULE_TABLE(X)                                                                              \
    X(WHOLE_LIST, "whole-list")           /* a commit needs every list member, down ones too */    \
    X(TAKEOVER, "takeover")               /* in-flight records are re-sent in each new map */      \
    X(GREATEST_RECORD, "greatest-record") /* a new primary orders on the greatest record */        \
    X(KEEP_MARKS, "keep-marks")           /* what was in flight is so after a restart */           \
    X(DONE_ONCE, "done-once")             /* a write that is tried again is not done again */      \
    X(EARLY_ENTRY, "early-entry")         /* an early entry of the expiry index is moved */        \
    X(FIELD_PRIMARY, "field-primary")     /* only the primary decides that a field expired */      \
    X(FIELD_TIMER, "field-timer")         /* a hash's timer follows its earliest field */          \
    X(PROBE_SHARDS, "probe-shards")       /* a write whose shard has split is looked up */         \
    X(DIVIDE_RECEIPT, "divide-receipt")   /* each part of a split shard keeps the receipt */       \
    X(DRAIN_BATCHES, "drain-batches")     /* a drain waits until the replicas have its batches */  \
    X(DRAIN_CONFIRM, "drain-confirm")     /* a primary confirms a split only after its drain */    \
    X(SPLIT_LATER, "split-later")         /* no request splits a shard during a failover */        \
    X(WATCH_ABSENT, "watch-absent")       /* a watch notices a key that was created and deleted */ \
    X(ADMIT_IDLE, "admit-idle")           /* a full tail does not starve an idle shard */          \
    X(REWRITE_TAIL, "rewrite-tail")       /* the tail restores its damaged stored records */       \
    X(NO_GAPS, "no-gaps")                 /* a replica applies batches in order */                 \
    X(COMMIT_BY_BATCH, "commit-by-batch") /* a commit does not cover later batches */              \
    X(HOLD_READS, "hold-reads")           /* a reply waits for the records that it read */         \
    X(ASK_LEARNERS, "ask-learners")       /* a takeover collects the learners' tails too */        \
    X(SYNC_IN_STEP, "sync-in-step")       /* a catch-up answer applies at exactly its batch */     \
    X(SHARD_EPOCH, "shard-epoch")         /* a shard takes no message from before it began */      \
    X(JOIN_ID, "join-id")                 /* a promotion is of this very join */                   \
    X(LEASE, "lease")                     /* a node serves only while it holds a lease */          \
    X(LEASE_RAN_OUT, "lease-ran-out")     /* restricted only when the grants have run out */       \
    X(WITHHOLD, "withhold")               /* nothing is granted to who is restricted */            \
    X(RESTART_WAIT, "restart-wait")       /* a restarted voter waits for one lease */              \
    X(NEW_VOTER_WAIT, "new-voter-wait")   /* so does one of a changed set of voters */             \
    X(RELEASE_EPOCH, "release-epoch")     /* a release is for one base epoch */                    \
    X(CONFIRM_BALLOT, "confirm-ballot")   /* a shrink is confirmed again just before ACCEPT */     \
    X(LONGEST_PREFIX, "longest-prefix")   /* of suspects the one with the greatest stamp counts */ \
    X(PREFIX_MARKS, "prefix-marks")       /* who was only joining has no prefix */                 \
    X(PREFIX_SWEPT, "prefix-swept") /* a prefix reaches as far as the deletes swept from it */     \
    X(READY_OPTIMISTIC, "ready-optimistic") /* a ready member has the optimistic keyspaces */      \
    X(CLEAR_DELETED, "clear-deleted")       /* what deleted keyspaces leave is removed */          \
    X(KNOWN_DATA, "known-data")       /* an older copy claims no data that others know it lacks */ \
    X(SAVE_ROLLBACK, "save-rollback") /* a node remembers its missing writes across restarts */    \
    X(AWAIT_TAKEOVER, "await-takeover") /* a restarted node serves reads only after a takeover */  \
    X(KNOWN_VOTES, "known-votes")       /* nor votes where it may have voted before */             \
    X(EXIT_INCARNATION, "exit-incarnation") /* an exit notice applies to one process */            \
    X(KEEP_MINIMUM, "keep-minimum") /* a down replica stays in sync while too few others are up */ \
    X(NEWEST_COPY, "newest-copy")   /* a recovery continues from the newest complete copy */       \
    X(HALT_ON_ROLLBACK, "halt-on-rollback") /* proof of a missed rollback halts the cluster */     \
    X(CLUSTER_TIME, "cluster-time")         /* keys expire by the median of the voters' clocks */  \
    X(CONFIRM_WAITER, "confirm-waiter")     /* a pop for a remote waiter needs its confirmation */ \
    X(FINISH_WRITES, "finish-writes")       /* a stopping node waits for its clients' writes */    \
    X(STAY_WITHDRAWN, "stay-withdrawn")     /* a node refuses Redis clients until it serves */     \
    X(COMMIT_MESSAGES, "commit-messages")   /* a transaction's messages are part of its commit */  \
    X(MESSAGE_MARGIN, "message-margin")     /* subscribers learn when all senders have failed */   \
    X(SEND_EVENTS, "send-events")           /* a batch carries all of its keyspace events */       \
    X(KEEP_EVENTS, "keep-events")           /* uncommitted events outlast a new map */             \
    X(NOTIFY_ONCE, "notify-once")           /* a takeover repeats no keyspace event */             \
    X(AWAIT_POP_ACK, "await-pop-ack")       /* a reply in the socket is not delivered yet */       \
    X(DRAIN_POPS, "drain-pops")             /* a stopping node first confirms its pops */          \
    X(PROMPT_ACK, "prompt-ack")             /* a pop's reply is acknowledged before a reset */     \
    X(SEND_NOTES, "send-notes")             /* other members learn of a pop's delivery */          \
    X(WITHDRAW_NOTES, "withdraw-notes")     /* an unacknowledged reply loses its note */           \
    X(SEPARATE_POPS, "separate-pops")       /* each pop of a request has its own record */         \
    X(FLUSH_POPS, "flush-pops")             /* a pop from before a flush does not return */        \
    X(AWAIT_PERMITS, "await-permits")       /* a stop waits for the pops that depend on it */      \
    X(DRAIN_REMOVED, "drain-removed")       /* a removal waits for the node's clients */           \
    X(POLL_EVENTS, "poll-events")           /* a node that is not in sync gets events too */       \
    X(STALE_INPUT, "stale-input")   /* writes behind a pause or a failed write do not run */       \
    X(FLUSH_CACHES, "flush-caches") /* a gap in the change feed flushes clients' caches */         \
    X(BUSY, "busy")                 /* timeouts wait for a member that sends BUSY */               \
    X(WRITE_STALL, "write-stall")   /* timeouts wait for a flush that advances */                  \
    X(RESUME, "resume") /* after a long turn, messages are read before timeouts are checked */     \
    X(DIRECT_LEASE, "direct-lease")         /* a direct read needs a lease */                      \
    X(DIRECT_COMMITTED, "direct-committed") /* and sees only committed records */                  \
    X(GROUP_RESULTS, "group-results")       /* each member of a group gets its own results */      \
    X(GROUP_OUTCOME, "group-outcome")       /* a hang-up leaves the other members their replies */ \
    X(GROUP_ONCE, "group-once")             /* a group that may have run is not dissolved */       \
    X(GROUP_PAUSE, "group-pause")           /* a group from before a pause is not submitted */     \
    X(GROUP_HEADER, "group-header")         /* the members of a group have the same header */      \
    X(RERUN_COMBINED, "rerun-combined")     /* combined writes that fail run again one by one */   \
    X(READ_SNAPSHOT, "read-snapshot")       /* a suspended read continues on a snapshot */         \
    X(YIELD_BALLOT, "yield-ballot")         /* a voter lets another proposer finish its ballot */  \
    X(SYNC_FIRST_MAP, "sync-first-map") /* a new cluster serves once its first map is durable */   \
    X(COUNT_LOSSES, "count-losses")     /* other shards do not hide a batch that never arrives */  \
    X(BLAME_REPORTER, "blame-reporter") /* a primary that reaches no majority is replaced */       \
    X(REFUTE_REPORTS, "refute-reports") /* a blamed primary confirms no other report */            \
    X(AUTO_MINIMUM, "auto-minimum")     /* by default, no write is acknowledged on one copy */     \
    X(URGENT_REPAIR, "urgent-repair")   /* a shard below its minimum is repaired at once */        \
    X(DEFER_PROMOTIONS, "defer-promotions") /* one map promotes a learner in many shards */        \
    X(READY_IN_SYNC, "ready-in-sync")       /* a member that leaves an in-sync set is not ready */ \
    X(EQUAL_COPIES, "equal-copies")         /* only suspects with equal digests stay in sync */    \
    X(SET_ASIDE, "set-aside")               /* a shard without replicas blocks no other shard */   \
    X(EXCLUSION, "exclusion")               /* broken links and slow disks keep a member down */   \
    X(CHECK_DIGEST, "check-digest")         /* a slot that does not match its digest is damaged */ \
    X(HOLD_DAMAGED, "hold-damaged")         /* requests wait for the repair of a damaged slot */   \
    X(CHECK_SOURCE, "check-source") /* only a checked source deletes or downgrades records */      \
    X(COMPARE_LEARNER, "compare-learner") /* a learner's digests must equal the primary's */       \
    X(JOURNAL_VERSION, "journal-version") /* a journal's record must have the listed version */    \
    X(REPAIR_IN_STEP, "repair-in-step")   /* a repair never undoes a later commit */               \
    X(OVERDRAFT, "overdraft")             /* one client at a time may exceed the input limit */    \
    X(SYNC_PROMOTION, "sync-promotion")   /* a learner syncs its copy before it reports */         \
    X(SYNC_PARTING, "sync-parting")       /* replicas sync before their slots separate */          \
    X(CHECK_SUCCESSOR, "check-successor") /* a moved slot stays until its primary has it */        \
    X(KEEP_COPY, "keep-copy")             /* a placeholder destroys no readable record */          \
    X(OLDER_COPY, "older-copy")           /* an uncommitted copy does not hide the right one */    \
    X(PROVE_COPY, "prove-copy")           /* only its own version restores a lost record */        \
    X(USE_LATE_ANSWER, "use-late-answer") /* writes to other keys do not delay a repair */         \
    X(DOUBT_TAIL, "doubt-tail")           /* a node with a damaged tail is a suspect */            \
    X(END_TRANSFERS, "end-transfers")     /* the send queue for a dead process is dropped */       \
    X(ABANDON_REMOVED, "abandon-removed") /* no repair waits for a removed dead member */          \
    X(DOUBT_UNHEARING, "doubt-unhearing") /* no map waits for an answer over a broken link */      \
    X(FOLLOW_MAPS, "follow-maps")         /* a removed node learns who the members are */          \
    X(KEEP_CONTACT, "keep-contact")       /* a change of voters is no change of contact */         \
    X(KEEP_UNREAD, "keep-unread")         /* a failed store removes no optimistic key */           \
    X(RESTORE_UNDONE, "restore-undone")   /* an unchecked source deletes only on trial */          \
    X(SHOW_LOST, "show-lost") /* FLUSHDB does not hide a placeholder that awaits repair */         \
    X(REQUEST_DROPPED,                                                                             \
      "request-dropped") /* a replica requests a batch that it had no room to defer */             \
    X(EXCLUDE_ADMITTED, "exclude-admitted") /* only an admitted voter excludes members */          \
    X(DOUBT_FLUSHED, "doubt-flushed") /* a delete fails if a flush may have hidden the lost key */ \
    X(SENT_FORMER, "sent-former")     /* the sender accounts for a damaged record */               \
    X(BOUND_CONFIRMATIONS,                                                                         \
      "bound-confirmations") /* a request that cannot run is not confirmed forever */              \
    X(REFUSE_GATHERING, "refuse-gathering") /* a read waits only briefly for the slots to merge */ \
    X(STOP_AT_DAMAGE, "stop-at-damage") /* no write passes a pipelined write to a damaged key */   \
    X(HEAR_QUORUM, "hear-quorum")       /* a voter that hears no quorum proposes nothing */        \
    X(DELETE_BEFORE_REVERT,                                                                        \
      "delete-before-revert")   /* a learner tries deletes before older versions */                \
    X(RELAY_VOTE, "relay-vote") /* a restarted voter's promises report the others' votes */        \
    X(ADMIT_BEFORE_SHRINK,                                                                         \
      "admit-before-shrink") /* no shrink relies on a process that the same map admits */          \
    X(END_RELOCATION, "end-relocation") /* a deleted collection's relocation record is removed */  \
    X(VOTER_ORIGIN, "voter-origin")     /* a map records the origin of the only voter */           \
    X(INTACT_WITNESS, "intact-witness") /* a halt recommends no known older copy */                \
    X(EVICT_BY_POLICY, "evict-by-policy") /* volatile-lru spares the keys without a TTL */         \
    X(SYNC_MAJORITY, "sync-majority")     /* a majority syncs a batch before it commits */         \
    X(SYNC_LAG_NOTE, "sync-lag-note")     /* the lag note precedes early acknowledgments */        \
    X(SYNC_SHRINK, "sync-shrink")         /* the remaining replicas sync before a shrink */        \
    X(PREFIX_QUORUM, "prefix-quorum")     /* more prefixes than the lag limit are compared */      \
    X(RECLAIM_FIRST, "reclaim-first")     /* deleted pages are freed before a key is evicted */    \
    X(ESTIMATE_SIZES, "estimate-sizes")   /* a missing size report frees no space */               \
    X(REPORT_READS, "report-reads")       /* a read at any replica protects a key */               \
    X(UPDATE_CACHE, "update-cache")       /* a write replaces the cached record */                 \
    X(CLEAR_CACHE, "clear-cache")         /* damage and new maps invalidate the cache */           \
    X(CHECK_DELTA, "check-delta")         /* a delta applies only to its own base */               \
    X(DELTA_IN_SYNC, "delta-in-sync")     /* learners receive whole records */                     \
    X(FETCH_BASE, "fetch-base")           /* an uncached base is read in the background */         \
    X(LOG_BASE, "log-base")               /* the WAL has a whole value before its deltas */        \
    X(DISCARD_STAGED, "discard-staged")   /* an abandoned restore's pages are deleted */           \
    X(STAGE_ONCE, "stage-once")           /* a restore skips a chunk that it already has */        \
    X(STAGE_EXPIRY, "stage-expiry")       /* a restored collection keeps its TTL */                \
    X(FRESH_ORIGIN, "fresh-origin")       /* a run writes under an origin of its own */            \
    X(LIVE_FIRST, "live-first")           /* a write names what is live before all else */         \
    X(CHECK_SIBLINGS, "check-siblings")   /* a merge fails if a version has arrived since */       \
    X(KEEP_UNSEEN, "keep-unseen")         /* a write with one version's ETag spares the others */  \
    X(MERGE_ALL, "merge-all")             /* a merge replaces all versions that it has read */     \
    X(TIDY_CONTEXT, "tidy-context")       /* a header goes only if others cover all it covers */   \
    X(HORIZON, "horizon")                 /* garbage is dropped under the horizon only */          \
    X(CLOSE_LAST, "close-last")           /* knowledge is taken over when a session ends well */   \
    X(BEHIND, "behind") /* who missed what was dropped since compares everything */                \
    X(DROP_UNDER_HORIZON, "drop-under-horizon") /* what is dead elsewhere is dropped */            \
    X(BUNDLE_SINCE, "bundle-since") /* a bundle's close counts for who knows its beginning */      \
    X(LIST_AGAIN, "list-again")     /* what became live behind the list is listed again */         \
    X(GUEST_GRANT, "guest-grant")   /* a guest can use only the channels granted to it */          \
    X(GUEST_REVOCATION, "guest-revocation") /* a revoked or banned guest has no access */          \
    X(GUEST_AUTHOR, "guest-author")         /* a guest uploads only its person's notes */          \
    X(GUEST_ORIGIN, "guest-origin")         /* a guest uploads only dots in its person's range */  \
    X(GUEST_CONTEXT, "guest-context")       /* a guest's context names only dots that exist */     \
    X(GUEST_CLAIM, "guest-claim")           /* a guest claims only dots in its person's range */   \
    X(GUEST_BARE, "guest-bare")             /* guests accept no bare headers from each other */    \
    X(GUEST_REPAIR, "guest-repair")         /* a guest repairs its replica from a member */        \
    X(GUEST_KEEP_UNKNOWN, "guest-keep-unknown") /* a repair keeps notes new to the member */       \
    X(GUEST_QUOTA, "guest-quota")               /* uploads are limited for each person */          \
    X(GUEST_RELAY_ORIGIN, "guest-relay-origin") /* a relayed dot is in its author's range */       \
    X(GUEST_RELAY_BAN, "guest-relay-ban")       /* only authors who may write are relayed */       \
    X(GUEST_RELAY_DEVICE, "guest-relay-device") /* nor those who have a revoked device */          \
    X(GUEST_LATE_DROP, "guest-late-drop")       /* a repair downloads again before it drops */     \
    X(DEVICE_TENTATIVE, "device-tentative")     /* a device uploads no decisions */                \
    X(DEVICE_VERSION, "device-version")         /* its versions are in its own range */            \
    X(DEVICE_CONTEXT, "device-context")         /* its tentative writes supersede nothing */       \
    X(DEVICE_PARENT, "device-parent")           /* they wait only for writes that exist */         \
    X(QUEUE_TOGETHER, "queue-together")         /* reads show a queued transaction whole */        \
    X(QUEUE_RECOVER, "queue-recover")           /* queued writes outlast a restore */              \
    X(DEVICE_CLOCK, "device-clock")             /* it cannot use up the logical clock */           \
    X(GUEST_RECOVER, "guest-recover") /* a guest writes its notes again after a restore */         \
    X(GUEST_RECOVER_OBSOLETE, "guest-recover-obsolete") /* and repeats its deletions */            \
    X(HOLD_DOUBTS, "hold-doubts")       /* a repair restores no value that may be deleted */       \
    X(SECOND_COPY, "second-copy")       /* a member acknowledges a write that two members have */  \
    X(FINAL_BASE, "final-base")         /* only a write that has seen a final value replaces it */ \
    X(FINAL_QUORUM, "final-quorum")     /* a majority stores a decision before it spreads */       \
    X(FINAL_TOGETHER, "final-together") /* the parts of a transaction have one outcome */          \
    X(FINAL_CHECKPOINT, "final-checkpoint") /* decisions are hidden until all have arrived */      \
    X(FINAL_WATERMARK, "final-watermark")   /* a forgotten write still counts as decided */        \
    X(MOST_CLOCKS, "most-clocks")           /* what has expired goes when most clocks say so */

enum rule {
#define X(name, text) RULE_##name,
    RULE_TABLE(X)
#undef X
        RULE_COUNT
};

// "whole-list"; never NULL.
const char *rule_name(enum rule rule);

#ifdef BRUSIO_MUTANTS
extern enum rule rule_broken; // RULE_COUNT: none
#define RULE(name) (rule_broken != RULE_##name)
#else
#define RULE(name) 1
#endif

#endif
