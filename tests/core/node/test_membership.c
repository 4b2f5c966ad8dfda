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

// The request may come from a process that ran at the address before the member did.
TEST(test_membership__drops_a_request_for_the_address_of_a_live_member)
{
    assert_false(keeps_request("a:1", NODE_UP));
    assert_true(keeps_request("a:1", NODE_DOWN));
    assert_true(keeps_request("b:1", NODE_UP));
}
