// Any settings file is either rejected or yields only options from the table.
#include "base/check.h"
#include "base/settings.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

enum { OPTION_NAME, OPTION_LIST, OPTION_FLAG, OPTION_PORT, OPTION_FILE, OPTION_COUNT };

static const struct option_spec specs[OPTION_COUNT] = {
    [OPTION_NAME] = SPEC_TEXT("the-name", "NAME", "a text"),
    [OPTION_LIST] = SPEC_TEXT("list", "ITEM", "a list of texts", .is_list = true),
    [OPTION_FLAG] = SPEC_FLAG("flag", "a flag"),
    [OPTION_PORT] = SPEC_NUMBER("port", "[PORT]", 1, 9, "a value that may be left out"),
    [OPTION_FILE] = SPEC_TEXT("config", "FILE", "the file"),
};

static const struct settings_table table = {.specs = specs,
                                            .count = OPTION_COUNT,
                                            .shared_count = OPTION_FILE,
                                            .config = OPTION_FILE,
                                            .alone = OPTION_COUNT,
                                            .program = "fuzz",
                                            .prefix = "FUZZ_SETTINGS_"};

int LLVMFuzzerInitialize(int *count, char ***arguments)
{
    (void)count;
    (void)arguments;
    stderr = fopen("/dev/null", "w"); // the sanitizers write to descriptor 2
    CHECK(stderr != NULL);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t length)
{
    static struct settings settings;
    int file = memfd_create("settings", MFD_CLOEXEC);
    char path[32];
    CHECK(file >= 0 && write(file, bytes, length) == (ssize_t)length);
    snprintf(path, sizeof path, "/dev/fd/%d", file);
    char *arguments[] = {"fuzz", "--config", path, NULL};
    bool read = settings_read(&table, 3, arguments, &settings);
    const struct setting *setting;
    for (size_t at = 0; read && (setting = settings_next(&settings, &at)) != NULL;) {
        CHECK(setting->option < OPTION_COUNT);
        CHECK(setting->value != NULL || setting->option == OPTION_FLAG ||
              setting->option == OPTION_PORT);
        CHECK(setting->value == NULL || setting->option != OPTION_FLAG);
    }
    settings_release(&settings);
    close(file);
    return 0;
}
