#include "app/annotations/files/import_loss.h"

#include "base/utf8.h"
#include "json/members.h"

static const char *const loss_codes[LOSS_KINDS] = {[LOSS_INVALID_ITEM] = "invalid_item",
                                                   [LOSS_INTERNAL_LINK] = "internal_link",
                                                   [LOSS_REPEATED_ITEM] = "repeated_item",
                                                   [LOSS_IGNORED_FIELD] = "ignored_field",
                                                   [LOSS_TOO_LONG] = "too_long",
                                                   [LOSS_INVALID_TEXT] = "invalid_text",
                                                   [LOSS_INVALID_DATE] = "invalid_date",
                                                   [LOSS_INVALID_RATING] = "invalid_rating",
                                                   [LOSS_ROUNDED_RATING] = "rounded_rating",
                                                   [LOSS_PARTIAL_LISTING] = "partial_listing",
                                                   [LOSS_FOREIGN] = "foreign",
                                                   [LOSS_UNPROVEN] = "unproven"};

void import_losses_add(struct import_losses *losses, enum import_loss kind, uint64_t count,
                       const char *example)
{
    if (losses->counts[kind] == 0) {
        errmsg_set(&losses->examples[kind], ERR_INVALID, "%s", example);
        utf8_mend(losses->examples[kind].text);
    }
    losses->counts[kind] += count;
}

bool import_losses_parse(const char *codes, unsigned *kinds)
{
    for (*kinds = 0; *codes != '\0';) {
        struct slice code = slice_of(codes, strcspn(codes, ","));
        unsigned kind = 0;
        while (kind < LOSS_KINDS && !slice_equal(code, slice_of_text(loss_codes[kind])))
            kind++;
        if (kind == LOSS_KINDS)
            return false;
        *kinds |= 1u << kind;
        codes += code.length + (codes[code.length] == ',');
    }
    return true;
}

bool import_losses_are_accepted(const struct import_losses *losses, unsigned accepted)
{
    for (unsigned kind = 0; kind < LOSS_KINDS; kind++)
        if (losses->counts[kind] > 0 && (accepted >> kind & 1) == 0)
            return false;
    return true;
}

json_t *import_losses_json(const struct import_losses *losses)
{
    json_t *array = json_array();
    for (unsigned kind = 0; kind < LOSS_KINDS; kind++)
        if (losses->counts[kind] > 0)
            members_append(array, json_pack("{ss,sI,ss}", "code", loss_codes[kind], "count",
                                            (json_int_t)losses->counts[kind], "message",
                                            losses->examples[kind].text));
    return array;
}
