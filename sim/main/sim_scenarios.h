// The commands of brusio-sim that run one scenario per seed.
#ifndef BRUSIO_SIM_MAIN_SIM_SCENARIOS_H
#define BRUSIO_SIM_MAIN_SIM_SCENARIOS_H

// Each returns the exit status. `arguments` starts with the command's name.
int sim_liveness(int count, char **arguments);
int sim_recovery(int count, char **arguments);
int sim_damage(int count, char **arguments);
int sim_eviction(int count, char **arguments);
int sim_jobs(int count, char **arguments);
int sim_connections(int count, char **arguments);
int sim_crashes(int count, char **arguments);
int sim_expiry(int count, char **arguments);
int sim_pipelines(int count, char **arguments);
int sim_busy(int count, char **arguments);
int sim_clocks(int count, char **arguments);

#endif
