#include "adapter/net/net_names.h"

#include "base/check.h"
#include "base/thread.h"

#include <idn2.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

// State that the resolver threads share with the event loop.
struct net_names_mail {
    pthread_mutex_t lock;
    uv_async_t *bell; // wakes the event loop; NULL after net_names_close
    struct list answered;
    unsigned references; // one per resolver thread, plus one until net_names_close
};

// One host name being resolved. Its thread reads `host` and writes `status` and `addresses`. All
// other fields belong to the event loop.
struct name {
    struct list in_names; // link in the list net_names.asked
    struct list in_mail;
    struct list lookups;
    struct net_names_mail *mail;
    struct addrinfo *addresses;
    int status;
    char host[];
};

static void name_free(struct name *name)
{
    if (name->addresses != NULL)
        freeaddrinfo(name->addresses);
    free(name);
}

static void unlock_and_release(struct net_names_mail *mail)
{
    unsigned references = --mail->references;
    CHECK(pthread_mutex_unlock(&mail->lock) == 0);
    if (references > 0)
        return;
    CHECK(pthread_mutex_destroy(&mail->lock) == 0);
    free(mail);
}

static bool is_ascii_name(const char *host)
{
    while (*host != '\0' && (unsigned char)*host < 0x80)
        host++;
    return *host == '\0';
}

static void *run(void *context)
{
    struct name *name = context;
    struct net_names_mail *mail = name->mail;
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    char *ascii = NULL; // DNS knows a name in another alphabet only by its Punycode
    bool is_converted = !is_ascii_name(name->host) &&
                        idn2_to_ascii_8z(name->host, &ascii, IDN2_NONTRANSITIONAL) == IDN2_OK;
    name->status = getaddrinfo(is_converted ? ascii : name->host, NULL, &hints, &name->addresses);
    idn2_free(ascii);
    if (name->status == 0 && name->addresses == NULL)
        name->status = EAI_NONAME;
    CHECK(pthread_mutex_lock(&mail->lock) == 0);
    if (mail->bell != NULL) {
        list_append(&mail->answered, &name->in_mail);
        uv_async_send(mail->bell);
    } else {
        name_free(name);
    }
    unlock_and_release(mail);
    return NULL;
}

static void on_bell(uv_async_t *bell)
{
    struct net_names *names = LIST_ITEM(bell, struct net_names, bell);
    struct list answered;
    struct list *node;
    list_init(&answered);
    CHECK(pthread_mutex_lock(&names->mail->lock) == 0);
    list_move_all(&answered, &names->mail->answered);
    CHECK(pthread_mutex_unlock(&names->mail->lock) == 0);
    // A `found` callback may start or cancel lookups, or close the resolver. Each loop therefore
    // takes one item at a time instead of iterating over its list.
    while ((node = list_take_first(&answered)) != NULL) {
        struct name *name = LIST_ITEM(node, struct name, in_mail);
        list_remove(&name->in_names);
        names->asked_count--;
        while ((node = list_take_first(&name->lookups)) != NULL) {
            struct net_lookup *lookup = LIST_ITEM(node, struct net_lookup, in_name);
            lookup->found(lookup->owner, name->status, name->addresses);
        }
        name_free(name);
    }
}

void net_names_init(struct net_names *names, uv_loop_t *loop, void *bell_data)
{
    struct net_names_mail *mail = memory_zeroed(1, sizeof *mail);
    CHECK(pthread_mutex_init(&mail->lock, NULL) == 0);
    list_init(&mail->answered);
    mail->bell = &names->bell;
    mail->references = 1;
    list_init(&names->asked);
    names->asked_count = 0;
    names->mail = mail;
    CHECK(uv_async_init(loop, &names->bell, on_bell) == 0);
    names->bell.data = bell_data;
}

static struct name *name_new(struct net_names *names, const char *host)
{
    size_t host_bytes = strlen(host) + 1;
    struct name *name = memory_zeroed(1, sizeof *name + host_bytes);
    memcpy(name->host, host, host_bytes);
    list_init(&name->in_mail);
    list_init(&name->lookups);
    name->mail = names->mail;
    CHECK(pthread_mutex_lock(&names->mail->lock) == 0);
    names->mail->references++;
    CHECK(pthread_mutex_unlock(&names->mail->lock) == 0);
    if (thread_start(run, name, NULL) != 0) {
        CHECK(pthread_mutex_lock(&names->mail->lock) == 0);
        unlock_and_release(names->mail);
        name_free(name);
        return NULL;
    }
    list_append(&names->asked, &name->in_names);
    names->asked_count++;
    return name;
}

static struct name *find_asked(const struct net_names *names, const char *host)
{
    for (struct list *at = names->asked.next; at != &names->asked; at = at->next) {
        struct name *name = LIST_ITEM(at, struct name, in_names);
        if (strcmp(name->host, host) == 0)
            return name;
    }
    return NULL;
}

enum err net_names_find(struct net_names *names, const char *host, struct net_lookup *lookup,
                        net_names_found *found, void *owner)
{
    struct name *name = find_asked(names, host);
    net_lookup_init(lookup);
    if (name == NULL && names->asked_count < NET_NAMES_MAX)
        name = name_new(names, host);
    if (name == NULL)
        return ERR_BUSY;
    lookup->found = found;
    lookup->owner = owner;
    list_append(&name->lookups, &lookup->in_name);
    return ERR_OK;
}

void net_lookup_init(struct net_lookup *lookup)
{
    list_init(&lookup->in_name);
}

void net_lookup_cancel(struct net_lookup *lookup)
{
    list_remove(&lookup->in_name);
}

void net_names_close(struct net_names *names, uv_close_cb closed)
{
    struct list *node;
    struct net_names_mail *mail = names->mail;
    // Detach the names that are still being resolved. Each resolver thread frees its `struct name`
    // when getaddrinfo returns.
    while ((node = list_take_first(&names->asked)) != NULL)
        CHECK(list_empty(&LIST_ITEM(node, struct name, in_names)->lookups));
    CHECK(pthread_mutex_lock(&mail->lock) == 0);
    mail->bell = NULL;
    while ((node = list_take_first(&mail->answered)) != NULL)
        name_free(LIST_ITEM(node, struct name, in_mail));
    unlock_and_release(mail);
    uv_close((uv_handle_t *)&names->bell, closed);
}
