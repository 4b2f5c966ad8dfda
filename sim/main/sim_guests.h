// The command `brusio-sim guests`.
#ifndef BRUSIO_SIM_MAIN_SIM_GUESTS_H
#define BRUSIO_SIM_MAIN_SIM_GUESTS_H

// `arguments` starts with the command's name. Returns the exit status.
int sim_guests(int count, char **arguments);

#endif
