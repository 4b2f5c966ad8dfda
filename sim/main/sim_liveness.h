// `brusio-sim liveness`: checks that a cluster keeps serving during a lasting partial failure.
#ifndef BRUSIO_SIM_MAIN_SIM_LIVENESS_H
#define BRUSIO_SIM_MAIN_SIM_LIVENESS_H

// `arguments` begin with the word `liveness`. Returns the program's exit status.
int sim_liveness(int count, char **arguments);

#endif
