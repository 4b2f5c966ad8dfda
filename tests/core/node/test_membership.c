// Which requests to join a node keeps when the cluster map changes.

#include "core/node/membership.h"
#include "testing.h"

// Returns whether a new node's request for `address` survives a map with one member at "a:1".
static bool keeps_request(const char *address, enum node_state state)
{
    struct agreement agreement = {.map = {.epoch = 2, .node_count = 1}};
    struct membership membership = {.agreement = &agreement, .candidate_count = 1};
    struct effects effects;
    agreement.map.nodes[0] =
        (struct map_node){.id = 1, .store_id = 10, .state = state, .peer_address = "a:1"};
    struct want_admit *admit = &membership.candidates[0].admit;
    *admit = (struct want_admit){.store_id = 20, .incarnation = 1, .fresh = true};
    assert_true(address_copy(admit->peer_address, slice_of_text(address)));
    effects_init(&effects);
    membership_on_map(&membership, &effects);
    effects_release(&effects);
    return membership.candidate_count == 1;
}

// A primary that reports a stuck replica has something new to say in every step.
TEST(test_membership__frequent_requests_move_on_from_a_voter_that_does_not_act)
{
    static struct coordinator coordinator;
    static struct membership membership;
    struct agreement agreement = {
        .identity.store_id = 20,
        .map = {.epoch = 2,
                .lease_ms = LEASE_MS_DEFAULT,
                .node_count = 2,
                .voters = node_bit(1) | node_bit(2),
                .nodes = {{.id = 1, .store_id = 10}, {.id = 2, .store_id = 20}}}};
    struct effects effects;
    effects_init(&effects);
    membership = (struct membership){.agreement = &agreement, .outgoing.bump = true};
    for (unsigned step = 0; step < 30; step++) {
        effects.now_us += 10 * 1000;
        membership_tell(&membership, &effects, &coordinator);
        assert_int_equal(coordinator.wants.bump, step >= 20);
    }
    effects_release(&effects);
}

// The request may come from a process that ran at the address before the member did.
TEST(test_membership__drops_a_request_for_the_address_of_a_live_member)
{
    assert_false(keeps_request("a:1", NODE_UP));
    assert_true(keeps_request("a:1", NODE_DOWN));
    assert_true(keeps_request("b:1", NODE_UP));
}
