#include "prog/brusiod/daemon_metrics.h"

#include "adapter/tls/certificate.h"
#include "base/exposition.h"

#include <stdio.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

static double seconds(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

static double resident_bytes(void)
{
    unsigned long size = 0;
    unsigned long resident = 0;
    FILE *file = fopen("/proc/self/statm", "re");
    if (file == NULL)
        return 0;
    if (fscanf(file, "%lu %lu", &size, &resident) != 2)
        resident = 0;
    fclose(file);
    return (double)resident * (double)sysconf(_SC_PAGESIZE);
}

// Under the names that all exporters use.
static void append_process(struct buf *out)
{
    struct rusage usage;
    struct rlimit files;
    if (getrusage(RUSAGE_SELF, &usage) == 0)
        exposition_add(out, "process_cpu_seconds_total", EXPOSITION_COUNTER,
                       "Processor time of this process.",
                       seconds(usage.ru_utime) + seconds(usage.ru_stime));
    exposition_add(out, "process_resident_memory_bytes", EXPOSITION_GAUGE,
                   "Memory of this process, with what it has mapped of its store.",
                   resident_bytes());
    if (getrlimit(RLIMIT_NOFILE, &files) == 0)
        exposition_add(out, "process_max_fds", EXPOSITION_GAUGE,
                       "Files and connections that it may have open.", (double)files.rlim_cur);
}

static void append_store(struct buf *out, const struct daemon_metrics *metrics)
{
    struct statvfs disk;
    struct log_syncer_counters log = store_logged_syncs(metrics->data);
    exposition_add(out, "brusio_log_syncs_total", EXPOSITION_COUNTER,
                   "How often the log was synced to the disk.", (double)log.syncs);
    exposition_add(out, "brusio_log_sync_seconds_total", EXPOSITION_COUNTER, "How long that took.",
                   (double)log.sync_ns / 1e9);
    exposition_add(out, "brusio_store_backlog_bytes", EXPOSITION_GAUGE,
                   "What the log holds and the store behind it does not hold yet.",
                   (double)store_logged_backlog_bytes(metrics->data));
    exposition_add(out, "brusio_store_room_bytes", EXPOSITION_GAUGE,
                   "What users may still add before their writes are refused.",
                   (double)store_logged_spare_bytes(metrics->data));
    if (statvfs(metrics->directory, &disk) == 0)
        exposition_add(out, "brusio_disk_free_bytes", EXPOSITION_GAUGE,
                       "What is free on the disk of the data directory.",
                       (double)disk.f_bavail * (double)disk.f_frsize);
}

static void append_net(struct buf *out, const struct net_tcp_counters *counters)
{
    exposition_add(out, "brusio_peer_connections_total", EXPOSITION_COUNTER,
                   "Connections to and from other nodes that came to be.",
                   (double)(counters->connected + counters->accepted));
    exposition_add(out, "brusio_peer_refusals_total", EXPOSITION_COUNTER,
                   "Connections that did not prove to know the cluster key, either way.",
                   (double)counters->refused);
    exposition_add(out, "brusio_peer_received_bytes_total", EXPOSITION_COUNTER,
                   "Bytes from other nodes.", (double)counters->bytes_in);
    exposition_add(out, "brusio_peer_sent_bytes_total", EXPOSITION_COUNTER, "Bytes to other nodes.",
                   (double)counters->bytes_out);
    exposition_add(out, "brusio_peer_queued_bytes", EXPOSITION_GAUGE,
                   "Bytes that wait to be sent to other nodes.", (double)counters->bytes_queued);
    exposition_add(out, "brusio_peer_dropped_messages_total", EXPOSITION_COUNTER,
                   "Messages that found no way to a node.", (double)counters->messages_dropped);
}

void daemon_metrics_append(const struct daemon_metrics *metrics, struct buf *out)
{
    struct net_tcp_counters counters = net_tcp_counters(metrics->net);
    append_process(out);
    append_store(out, metrics);
    append_net(out, &counters);
    if (certificate_expiry_s() > 0)
        exposition_add(out, "brusio_certificate_expiry_seconds", EXPOSITION_GAUGE,
                       "When the certificate for HTTPS ends, in seconds since 1970.",
                       (double)certificate_expiry_s());
}
