// `brusio-sim epidemic run`: peers of an optimistic keyspace amid faults, seed after seed.
#ifndef BRUSIO_SIM_MAIN_SIM_EPIDEMIC_RUN_H
#define BRUSIO_SIM_MAIN_SIM_EPIDEMIC_RUN_H

// `arguments` begin with the word `run`. Gives the program's exit status: 0 all seeds passed,
// 1 one failed, 2 unusable arguments.
int sim_epidemic_run(int count, char **arguments);

#endif
