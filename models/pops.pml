// Redelivery of popped elements (rule 97 of docs/internals/strong).
//
// One connection pops jobs. The store is a single copy, because the other models check replication.
// A request, a reply or a confirmation can be delayed for any time. The gateway can give up on a
// request, which may still run, and a crash or a broken connection loses the socket's bytes.
//
// Every job is always in the queue, in a pending pop, or at the client.
//
// Each mutant removes one clause:
//  - confirm-sent: A confirmation waits for the acknowledgment of the reply.
//  - confirm-any-version: A confirmation removes only the pop with its version.
//  - reuse-undelivered: A series is used again only after all replies were acknowledged.
//  - reuse-unanswered: A series is not used again after a request without a reply.
//
// Each witness shows that an event is reachable:
//  - repeated-job: A job arrives twice.

#define JOBS 2
#define REQUESTS 4
#define ALL_JOBS ((1 << JOBS) - 1)

byte queue = ALL_JOBS; // sets of jobs have one bit for each
byte received;

// The pending pops, by series. A pop's version is the number of its request.
byte pending_job[REQUESTS + 1];
byte pending_version[REQUESTS + 1];

byte requests;
byte awaited;     // the request for whose reply the gateway waits
byte last_series; // 0 if it may not be used again
byte in_socket;   // the number of replies that the client's machine has not acknowledged
byte connection;

#define PENDING (pending_job[1] | pending_job[2] | pending_job[3] | pending_job[4])
#define check() assert((queue | PENDING | received) == ALL_JOBS)

proctype request(byte number; byte series; byte own_connection)
{
    byte job;
end_pop:
    atomic {
        queue != 0 ->
        job = ((queue & 1) != 0 -> 1 : 2);
        queue = queue & ~job;
        pending_job[series] = job;
        pending_version[series] = number;
        check()
    }
end_reply:
    atomic { awaited == number -> awaited = 0; last_series = series; in_socket++ }
end_acknowledgment:
    if
    :: atomic {
        connection == own_connection ->
#ifdef WITNESS_REPEATED_JOB
        assert((received & job) == 0);
#endif
        received = received | job;
        in_socket--
    }
#ifdef MUTANT_CONFIRM_SENT
    :: skip
#endif
    fi;
    atomic {
        if
#ifdef MUTANT_CONFIRM_ANY_VERSION
        :: pending_job[series] = 0
#endif
        :: pending_version[series] == number -> pending_job[series] = 0
        :: pending_version[series] != number
        fi;
        check()
    }
}

active proctype gateway()
{
end:
    do
    :: atomic {
        awaited == 0 && requests < REQUESTS ->
        requests++;
        awaited = requests;
        if
#ifdef MUTANT_REUSE_UNDELIVERED
        :: last_series != 0 ->
#else
        :: last_series != 0 && in_socket == 0 ->
#endif
            run request(requests, last_series, connection);
#ifndef MUTANT_REUSE_UNANSWERED
            last_series = 0
#endif
        :: else -> run request(requests, requests, connection)
        fi
    }
    :: atomic { awaited != 0 -> awaited = 0 }
    :: atomic { connection == 0 -> connection++; awaited = 0; last_series = 0; in_socket = 0 }
    od
}

active proctype timeouts()
{
    byte series;
end:
    do
    :: atomic {
        PENDING != 0 ->
        select(series : 1 .. REQUESTS);
        queue = queue | pending_job[series];
        pending_job[series] = 0;
        series = 0
    }
    od
}
