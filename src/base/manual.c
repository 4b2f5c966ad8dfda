#include "base/manual.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

// Escapes one line for roff, which reads a leading dot or quote as a request and '-' as a hyphen.
static void print_escaped(const char *text, size_t length, bool begins_line)
{
    if (begins_line && length > 0 && (text[0] == '.' || text[0] == '\''))
        fputs("\\&", stdout);
    for (size_t i = 0; i < length; i++) {
        if (text[i] == '\\')
            fputs("\\e", stdout);
        else if (text[i] == '-')
            fputs("\\-", stdout);
        else
            putchar(text[i]);
    }
}

static void print_lines(const char *text)
{
    while (text != NULL && text[0] != '\0') {
        size_t length = strcspn(text, "\n");
        print_escaped(text, length, true);
        putchar('\n');
        text = text[length] == '\n' ? text + length + 1 : NULL;
    }
}

void manual_begin(const char *page, const char *version, const char *summary)
{
    size_t name = strcspn(page, "(");
    printf(".TH %.*s %c \"\" \"brusio %s\"\n.SH NAME\n", (int)name, page, page[name + 1], version);
    printf("%.*s \\- ", (int)name, page);
    print_lines(summary);
}

void manual_heading(const char *name)
{
    printf(".SH %s\n", name);
}

void manual_subheading(const char *name)
{
    printf(".SS %s\n", name);
}

void manual_text(const char *text)
{
    puts(".PP");
    print_lines(text);
}

void manual_lines(const char *text)
{
    puts(".PP\n.nf");
    print_lines(text);
    puts(".fi");
}

void manual_term(const char *name, const char *operands, const char *text)
{
    fputs(".TP\n\\fB", stdout);
    print_escaped(name, strlen(name), false);
    fputs("\\fR ", stdout);
    print_escaped(operands, strlen(operands), false);
    putchar('\n');
    print_lines(text);
}

void manual_example(const char *lines)
{
    puts(".IP\n.EX");
    print_lines(lines);
    puts(".EE");
}

void manual_option(const struct option_spec *spec)
{
    char name[64];
    snprintf(name, sizeof name, "--%s", spec->name);
    manual_term(name, spec->value_name != NULL ? spec->value_name : "", spec->help);
}
