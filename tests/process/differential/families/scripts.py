"""Lua scripts: conversions, libraries and error messages. The mode "lua" covers the commands that scripts call."""

import hashlib
import random

from ..grammar import Command, Difference, Family

VALUES = [
    "1", "-3.75", "2^53", "1e300", "'text'", "''", "true", "false", "nil", "{}", "{1, {2, 'x'}, nil, 4}", "{1.5, true}",
    "{ok = 'fine'}", "{err = 'MINE no'}", "{ok = 1}", "{double = 2.5}", "{double = 1/0}", "{big_number = '123'}",
    "{map = {a = 1}}", "{set = {a = true}}", "{verbatim_string = {format = 'txt', string = 'a'}}", "{[2] = 1}",
    "KEYS", "ARGV", "ARGV[1]", "-129", "70000", "2^32", "-2^40", "0.5", "'a/b\\n\\0'", "'MINE two words'", "'-x'",
]
# Each {} stands for one of the values.
TEMPLATES = [
    "return {}", "redis.setresp(3) return {}", "return {{{}, {}}}", "return redis.pcall('echo', {})",
    "redis.call('set', 'string1', {}) return redis.call('incr', 'string1')", "return redis.error_reply({})",
    "return redis.status_reply({})", "return redis.sha1hex({})", "redis.setresp({})", "redis.set_repl({})",
    "return cjson.encode({})", "return cjson.decode(cjson.encode({{{}}}))", "return cjson.decode({})",
    "return cmsgpack.pack({}, {})", "return {{cmsgpack.unpack(cmsgpack.pack({}, {}))}}",
    "return {{cmsgpack.unpack({})}}", "return {{cmsgpack.unpack_one(cmsgpack.pack({}, 1))}}",
    "return struct.pack('>i3s', {}, {})", "return struct.pack('!4bdc2', 1, {}, {})",
    "return {{struct.unpack('Bc0', {})}}", "return {{struct.unpack('<h', {})}}", "return struct.size('!bi2c3d')",
    "return bit.tohex(bit.bxor({}, 255), -4)", "return {{string.find({}, '(%a)(.?)')}}",
    "return {{string.gsub({}, '%w', {})}}", "return string.rep({}, 2)", "return tostring({}):len() > 0",
    "local t = {{3, {}, 1}} table.sort(t) return t", "return {{unpack({})}}", "return #{}",
    "return {{bit.band({0}, {1}), bit.bor({0}, {1}, 4), bit.bnot({0}), bit.bswap({0}), bit.tobit({1})}}",
    "return {{bit.lshift({0}, {1}), bit.rshift({0}, {1}), bit.arshift({0}, {1}), bit.rol({0}, {1}), bit.ror({0}, 3)}}",
    "return bit.tohex({}, 3)", "return cjson.encode({{[{}] = {}}})",
]
FIXED = [
    "return +", "x = 1", "return x", "redis.call = 1", "rawset(_G, 'x', 1)", "redis.call()", "redis.call('nothing')",
    "redis.call('get')", "redis.call('multi')", "redis.call('eval', 'return 1', 0)", "error('oops')",
    "error({err = 'MINE oops'})", "\n\nlocal function f() error('deep') end\nf()", "redis.log(9, 'x')",
    "return {pcall(redis.call, 'incr', 'list1')}", "return redis.acl_check_cmd('get', 'k')",
    "return redis.replicate_commands()", "math.randomseed(7) return {math.random(100), math.random(5, 9)}",
    "local t = {} for i = 1, 7999 do t[i] = 'x' end return redis.call('exists', unpack(t))",
    "return cjson.encode({[20] = 1})", "return cjson.encode(0/0)", "return cjson.encode(type)",
    "return {cjson.encode_sparse_array(), cjson.decode_max_depth(), cjson.encode_invalid_numbers()}",
    "cjson.encode_number_precision(15)", "return cjson.decode(('['):rep(1001))",
    "return redis.call('publish', 'news', 'x')",
    "#!lua\nreturn 1", "#!lua flags=no-writes\nreturn redis.call('del', 'string1')", "#!lua flags=x\nreturn 1",
    "#!lua name=x\nreturn 1", "#!python\nreturn 1", "#!lua", "",
]
JSON_SCALARS = ["0", "-0", "12", "-1.5e3", "1e15", "123456789012345", "0.1", "true", "false", "null", '""',
                r'"a/\/\"\\\b\t"', r'"\u00e9\u20ac\ud83d\ude00\u0000\u007f"', '"é"', "0x1f", "+1", "007"]
JSON_DEFECTS = ["", " ", ",", ":", "]", "}", '"', "\\", "\\u12", "\\ud83d", "\\ude00", "-", "nan", "Infinity",
                "tru", "\0"]
IN_MULTI = "Inside MULTI, SCRIPT commands run last, and a script of EVAL is stored before the transaction runs."
STORED = ["return {KEYS, ARGV}", "return redis.call('incr', 'string2')"]


def script(rng: random.Random) -> str:
    if rng.random() < 0.25:
        return rng.choice(FIXED)
    return rng.choice(TEMPLATES).format(rng.choice(VALUES), rng.choice(VALUES))


def json_value(rng: random.Random, depth: int) -> str:
    kind = rng.randrange(3) if depth > 0 else 0
    if kind == 0:
        return rng.choice(JSON_SCALARS)
    items = [json_value(rng, depth - 1) for _ in range(rng.randrange(4))]
    if kind == 1:
        return f"[{', '.join(items)}]"
    return "{" + ",".join(f'"{rng.choice(["id", "job", "a", ""])}": {item}' for item in items) + "}"


def json_text(rng: random.Random) -> str:
    text = json_value(rng, 3)
    at = rng.randrange(len(text) + 1)
    return text if rng.random() < 0.5 else text[:at] + rng.choice(JSON_DEFECTS) + text[at + rng.randrange(2):]


FAMILY = Family(
    pools={
        "json": json_text,
        "json-script": ["return cjson.encode(cjson.decode(ARGV[1]))"],
        "script": script,
        "stored-script": STORED,
        "digest": [*(hashlib.sha1(text.encode()).hexdigest() for text in STORED), "f" * 40, "short"],
    },
    commands=[
        Command("EVAL <script> #[<key>...] [<value>]", 20),
        Command("EVAL <json-script> 0 <json>", 10),
        Command("EVAL_RO <script> #[<key>] [<value>]", 4),
        Command("EVAL <stored-script> #[<key>] [<value>]"),
        Command("EVALSHA <digest> #[<key>...] [<value>]", 2),
        Command("EVALSHA_RO <digest> #[<key>]"),
        Command("SCRIPT LOAD (<stored-script> | <script>)", may_mutate=False),
        Command("SCRIPT EXISTS <digest>...", may_mutate=False),
        Command("SCRIPT FLUSH [SYNC | ASYNC]", 0.5, may_mutate=False),
        Command("SCRIPT KILL", 0.2, may_mutate=False),
    ],
    differences=[
        Difference("Valkey's errors do not name Redis", "", redis="calling command from script", mode="lua"),
        Difference(IN_MULTI, "^SCRIPT EXISTS", mode="multi"),
        Difference(IN_MULTI, "^EVALSHA", redis="NOSCRIPT", mode="multi"),
        Difference(IN_MULTI, "^EVALSHA", brusio="NOSCRIPT", mode="multi"),
        Difference("The error was reworded", "", redis="Invalid debug level", brusio="Invalid log level", until=(7, 4)),
    ],
)
