// Checks that each sale that was final on a device survives a restore or a rollback: the cluster
// has it afterwards, or that device has reported it as lost (rule R45).
#ifndef BRUSIO_SIM_GOSSIP_DEVICE_SALES_H
#define BRUSIO_SIM_GOSSIP_DEVICE_SALES_H

#include "sim/gossip/device_oracle.h"

// The final writes of one device's replica that the device has not reported, by their numbers.
struct device_sales {
    struct device_oracle *oracle;          // borrowed
    bool lacks_outcome[DEVICE_WRITES_MAX]; // no report has the write's outcome
    bool lacks_value[DEVICE_WRITES_MAX];   // it was its key's value, and no report has that
};

// Notes the device's final writes, and follows its reports. `sales` must outlive the device.
void device_sales_watch(struct device_sales *sales, struct device_oracle *oracle,
                        struct guest_machine *device);

// Call this once all devices have recovered.
void device_sales_check(const struct device_sales *sales);

#endif
