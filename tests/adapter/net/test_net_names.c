// Looking names up, with a resolver of the test's own in the place of the system's.

#include "adapter/net/net_names.h"
#include "base/check.h"
#include "net_testbed.h"
#include "testing.h"

#include <netinet/in.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>

// Names that begin with "slow" have no answer before the test posts one.
static sem_t slow_answers;
static atomic_uint asked;
static atomic_uint answered;

static int make_slow_answers(void **state)
{
    (void)state;
    return sem_init(&slow_answers, 0, 0);
}

TESTS_SHARE(make_slow_answers, NULL)

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints,
                struct addrinfo **out)
{
    (void)service;
    (void)hints;
    atomic_fetch_add(&asked, 1);
    if (strncmp(host, "slow", 4) == 0)
        while (sem_wait(&slow_answers) != 0)
            continue;
    atomic_fetch_add(&answered, 1);
    *out = NULL;
    if (strcmp(host, "nobody") == 0 || strcmp(host, "xn--bro-hoa.example") == 0)
        return EAI_NONAME;
    struct addrinfo *found = memory_zeroed(1, sizeof *found);
    struct sockaddr_in *address = memory_zeroed(1, sizeof *address);
    address->sin_family = AF_INET;
    address->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    found->ai_addr = (struct sockaddr *)address;
    found->ai_addrlen = sizeof *address;
    *out = found;
    return 0;
}

void freeaddrinfo(struct addrinfo *addresses)
{
    free(addresses->ai_addr);
    free(addresses);
}

struct asker {
    struct net_lookup lookup;
    unsigned told;
    int status;
    bool has_address;
};

static void on_found(void *owner, int status, const struct addrinfo *addresses)
{
    struct asker *asker = owner;
    asker->told++;
    asker->status = status;
    asker->has_address = addresses != NULL;
}

static void on_closed(uv_handle_t *handle)
{
    *(bool *)handle->data = true;
}

struct bench {
    struct testbed bed;
    struct net_names names;
    bool closed;
};

static void begin(struct bench *bench)
{
    testbed_init(&bench->bed);
    bench->closed = false;
    atomic_store(&asked, 0);
    atomic_store(&answered, 0);
    net_names_init(&bench->names, &bench->bed.loop, &bench->closed);
}

static void end(struct bench *bench)
{
    net_names_close(&bench->names, on_closed);
    TESTBED_UNTIL(&bench->bed, bench->closed);
    testbed_release(&bench->bed);
}

static void find(struct bench *bench, const char *host, struct asker *asker)
{
    *asker = (struct asker){.told = 0};
    assert_int_equal(net_names_find(&bench->names, host, &asker->lookup, on_found, asker), ERR_OK);
    assert_int_equal(asker->told, 0);
}

TEST(test_net_names__a_name_in_another_alphabet_is_looked_up_as_punycode)
{
    struct bench bench;
    struct asker asker;
    begin(&bench);
    find(&bench, "b\xc3\xbcro.example", &asker);
    TESTBED_UNTIL(&bench.bed, asker.told == 1);
    assert_int_equal(asker.status, EAI_NONAME); // the test's resolver knows every other spelling
    end(&bench);
}

TEST(test_net_names__slow_names_hold_up_no_other)
{
    struct bench bench;
    struct asker slow[NET_NAMES_MAX - 2];
    struct asker quick;
    struct asker nobody;
    char host[32];
    begin(&bench);
    for (unsigned i = 0; i < NET_NAMES_MAX - 2; i++) {
        snprintf(host, sizeof host, "slow-%u", i);
        find(&bench, host, &slow[i]);
    }
    find(&bench, "quick", &quick);
    find(&bench, "nobody", &nobody);
    TESTBED_UNTIL(&bench.bed, quick.told + nobody.told == 2);
    assert_int_equal(quick.status, 0);
    assert_true(quick.has_address);
    assert_int_equal(nobody.status, EAI_NONAME);
    for (unsigned i = 0; i < NET_NAMES_MAX - 2; i++) {
        assert_int_equal(slow[i].told, 0);
        sem_post(&slow_answers);
    }
    for (unsigned i = 0; i < NET_NAMES_MAX - 2; i++)
        TESTBED_UNTIL(&bench.bed, slow[i].told == 1);
    end(&bench);
}

TEST(test_net_names__one_look_up_serves_all_who_ask_meanwhile)
{
    struct bench bench;
    struct asker askers[3];
    begin(&bench);
    for (unsigned i = 0; i < 3; i++)
        find(&bench, "slow", &askers[i]);
    net_lookup_cancel(&askers[1].lookup);
    sem_post(&slow_answers);
    TESTBED_UNTIL(&bench.bed, askers[0].told + askers[2].told == 2);
    assert_int_equal(askers[1].told, 0);
    assert_int_equal(atomic_load(&asked), 1);
    end(&bench);
}

TEST(test_net_names__too_many_are_refused)
{
    struct bench bench;
    struct asker askers[NET_NAMES_MAX];
    struct asker more;
    char host[32];
    begin(&bench);
    for (unsigned i = 0; i < NET_NAMES_MAX; i++) {
        snprintf(host, sizeof host, "slow-%u", i);
        find(&bench, host, &askers[i]);
    }
    assert_int_equal(net_names_find(&bench.names, "quick", &more.lookup, on_found, &more),
                     ERR_BUSY);
    find(&bench, "slow-0", &more);
    for (unsigned i = 0; i < NET_NAMES_MAX; i++)
        sem_post(&slow_answers);
    for (unsigned i = 0; i < NET_NAMES_MAX; i++)
        TESTBED_UNTIL(&bench.bed, askers[i].told == 1);
    assert_int_equal(more.told, 1);
    end(&bench);
}

// As at the end of the process.
TEST(test_net_names__an_end_waits_for_no_answer)
{
    struct bench bench;
    struct asker slow;
    struct asker slower;
    begin(&bench);
    find(&bench, "slow", &slow);
    find(&bench, "slower", &slower);
    net_lookup_cancel(&slow.lookup);
    net_lookup_cancel(&slower.lookup);
    end(&bench);
    assert_int_equal(atomic_load(&answered), 0);
    sem_post(&slow_answers);
    sem_post(&slow_answers);
    testbed_init(&bench.bed);
    TESTBED_UNTIL(&bench.bed, atomic_load(&answered) == 2);
    testbed_release(&bench.bed);
    assert_int_equal(slow.told + slower.told, 0);
}
