// The command `brusio-sim shards`.
#ifndef BRUSIO_SIM_MAIN_SIM_SHARDS_H
#define BRUSIO_SIM_MAIN_SIM_SHARDS_H

// Returns the exit status. `arguments` starts with the command's name.
int sim_shards(int count, char **arguments);

#endif
