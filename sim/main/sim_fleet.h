// The command `brusio-sim epidemic fleet`.
#ifndef BRUSIO_SIM_MAIN_SIM_FLEET_H
#define BRUSIO_SIM_MAIN_SIM_FLEET_H

// Returns the exit status.
int sim_fleet(int count, char **arguments);

#endif
