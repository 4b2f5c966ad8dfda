// `brusio-sim epidemic`: how rumors spread among many peers.
#ifndef BRUSIO_SIM_MAIN_SIM_EPIDEMIC_H
#define BRUSIO_SIM_MAIN_SIM_EPIDEMIC_H

// `arguments` begin with the word `epidemic`. Gives the program's exit status: 0 done, 2
// unusable arguments.
int sim_epidemic(int count, char **arguments);

#endif
