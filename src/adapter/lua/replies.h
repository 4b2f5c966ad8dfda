// Converts between Lua values and RESP replies, by the rules of Redis.
//
//   RESP                   Lua
//   integer                number; a fraction is dropped
//   bulk string            string
//   array                  table; the array ends at the first nil
//   null                   false in RESP2, nil in RESP3
//   status, error          {ok = text}, {err = text}
//   double, map, set       {double = number}, {map = table}, {set = {[member] = true}}
//   verbatim string        {verbatim_string = {format = "txt", string = text}}
//   big number             {big_number = text}
#ifndef BRUSIO_ADAPTER_LUA_REPLIES_H
#define BRUSIO_ADAPTER_LUA_REPLIES_H

#include "adapter/lua/interpreter.h"

#define NUMBER_TEXT_BYTES_MAX 32

// Formats a number so that it parses back exactly. Lua's own conversion keeps only 14 digits. The
// result points into `memory`.
struct slice replies_format_number(lua_Number number, char memory[NUMBER_TEXT_BYTES_MAX]);

// Pushes a command's reply, which must be well-formed.
void replies_push(lua_State *lua, struct slice reply);

// Pushes the table {[field] = text}.
void replies_push_field(lua_State *lua, const char *field, struct slice text);

// Appends the value on top of the stack as the script's reply, and pops it.
void replies_write(lua_State *lua, struct buf *out);

// Appends text to a status or error line, with spaces in place of line breaks. The text ends at its
// first NUL byte.
void replies_append_line(struct buf *out, const char *text);

#endif
