// The assembler puts docs/openapi.json into the program, so that the text stands once.
#include "front/http/server/handlers.h"

__asm__(".section .rodata\n"
        ".global openapi_text\n"
        "openapi_text:\n"
        ".incbin \"" OPENAPI_FILE "\"\n"
        ".byte 0\n"
        ".previous\n");

void handle_openapi(struct exchange *exchange)
{
    exchange_bytes(exchange, 200, "application/json", slice_of_text(openapi_text));
}
