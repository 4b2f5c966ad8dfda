#include "sim/gossip/device_sales.h"

// The parts of a transaction have one version, and the oracle follows only one of their keys.
static void note_reported_sale(void *context, const struct lost_decision *decision)
{
    struct device_sales *sales = context;
    for (uint32_t i = 1; i <= sales->oracle->last; i++) {
        const struct device_write *write = &sales->oracle->writes[i];
        if (stamp_compare(write->version, decision->write.version) != 0 ||
            !slice_equal(slice_of(&write->key, 1), decision->write.key))
            continue;
        if (decision->kind == LOST_OUTCOME)
            sales->lacks_outcome[i] = false;
        if (decision->kind == LOST_PUT)
            sales->lacks_value[i] = false;
    }
}

void device_sales_watch(struct device_sales *sales, struct device_oracle *oracle,
                        struct guest_machine *device)
{
    struct space *seats = device_oracle_space(device, DEVICE_SEATS);
    sales->oracle = oracle;
    for (uint32_t i = 1; i <= oracle->last; i++) {
        const struct device_write *write = &oracle->writes[i];
        if (!write->is_seat)
            continue;
        sales->lacks_outcome[i] = device_oracle_outcome(seats, write) == OUTCOME_FINAL;
        sales->lacks_value[i] = device_oracle_read(seats, write->key, SPACE_STABLE) == i;
    }
    device->on_lost_decision = note_reported_sale;
    device->lost_decision_context = sales;
}

void device_sales_check(const struct device_sales *sales)
{
    struct device_oracle *oracle = sales->oracle;
    struct space *seats = device_oracle_space(oracle->world->machines, DEVICE_SEATS);
    for (uint32_t i = 1; i <= oracle->last; i++) {
        bool is_unreported = sales->lacks_outcome[i] || sales->lacks_value[i];
        if (is_unreported && device_oracle_outcome(seats, &oracle->writes[i]) != OUTCOME_FINAL)
            guest_world_violation(oracle->world,
                                  "the final write %u was neither restored nor reported", i);
    }
}
