// A second process that tells the voters when the node's process has died (rule 65).
//
// The node sends its exit notice (core/node/health/exit_notice.h) to the notifier over a socket
// pair. The kernel closes the node's end only after the node's last thread has stopped, so the end
// of that stream proves the death. The notifier then sends the notice and exits.
//
// The notifier is normally the node's child. If the program is the first process of a container,
// its exit would kill all others, so the roles are swapped: the notifier keeps PID 1, forwards
// signals to the node, reaps orphans, and exits with the node's status.
//
// Invariants
//  1. A running node never closes its end of the socket pair.
//  2. The notifier holds no listener or file lock, and outlives the node by at most one lease.
//
// The notifier does not restart the node. Without a notifier, a failover waits for the lease.
#ifndef BRUSIO_PROG_BRUSIOD_EXIT_NOTIFIER_H
#define BRUSIO_PROG_BRUSIOD_EXIT_NOTIFIER_H

#include "core/node/health/exit_notice.h"
#include "host/host.h"
#include "prog/brusiod/daemon_options.h"

#include <sys/types.h>

struct exit_notifier {
    bool is_running;
    int socket;
    pid_t child;    // 0 unless the notifier is this process's child
    uint64_t epoch; // of the notice that the notifier has
    // The notice's `used_notes`, in memory that both processes share. NULL if there is none.
    volatile uint64_t *used_notes;
};

// Forks, and returns only in the node's process. Call it before any thread starts or store opens.
// Borrows the arguments of `main`, which the notifier overwrites with its title.
void exit_notifier_start(struct exit_notifier *notifier, char **arguments);

// The other functions also accept a zeroed notifier.

// Replaces the notice if the map has changed.
void exit_notifier_update(struct exit_notifier *notifier, const struct host *host,
                          const struct daemon_options *options);
// Adds the write that the crashing process is running to the notice. Safe in a signal handler.
void exit_notifier_blame(const struct exit_notifier *notifier, const struct write_identity *write);
// Withdraws the notice before an orderly exit, and reaps the child.
void exit_notifier_stop(struct exit_notifier *notifier);

#endif
