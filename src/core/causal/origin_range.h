// The origins (writer IDs) that belong to a person's guest devices (rule R23).
//
// Such an origin consists of a 16-bit marker, the person's 20-bit number and 28 random bits.
// Members and roaming peers never generate an origin that has the marker.
#ifndef BRUSIO_CORE_CAUSAL_ORIGIN_RANGE_H
#define BRUSIO_CORE_CAUSAL_ORIGIN_RANGE_H

#include <stdbool.h>
#include <stdint.h>

#define ORIGIN_MARKER UINT64_C(0xb705)
#define ORIGIN_RANDOM_BITS 28
#define ORIGIN_PERSON_BITS 20
#define ORIGIN_PERSON_MAX ((1u << ORIGIN_PERSON_BITS) - 1)

// Returns the number of the person who owns the origin, or 0 if no person owns it.
static inline uint32_t origin_person(uint64_t origin)
{
    uint64_t head = origin >> ORIGIN_RANDOM_BITS;
    return head >> ORIGIN_PERSON_BITS == ORIGIN_MARKER ? (uint32_t)(head & ORIGIN_PERSON_MAX) : 0;
}

// Returns the origin in the person's range that has the low bits of `random`.
static inline uint64_t origin_of_person(uint32_t person, uint64_t random)
{
    uint64_t head = ORIGIN_MARKER << ORIGIN_PERSON_BITS | (person & ORIGIN_PERSON_MAX);
    return head << ORIGIN_RANDOM_BITS | (random & ((UINT64_C(1) << ORIGIN_RANDOM_BITS) - 1));
}

// Returns whether the origin is an *alias*, which is in the range of the person number 0. Nobody
// writes under an alias. It stands for a lost origin in the context of a recovered note (rule R29).
static inline bool origin_is_alias(uint64_t origin)
{
    return origin == origin_of_person(0, origin);
}

#endif
