// The subcommands that run one script (runs/scripted_run.h) of the common run, without its random
// faults.
#ifndef BRUSIO_SIM_MAIN_PRESETS_H
#define BRUSIO_SIM_MAIN_PRESETS_H

struct preset {
    const char *name;
    const char *choices; // as for --with
    const char *usage;
};

// Returns NULL if there is none.
const struct preset *preset_named(const char *name);

#endif
