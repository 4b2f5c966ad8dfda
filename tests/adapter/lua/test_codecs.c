#include "script_test.h"

#define HEX(value)                                                                                 \
    "return {ok = (" value "):gsub('.', function(c) return ('%02x'):format(c:byte()) end)}"

SCRIPT_TEST(test_codecs__msgpack_uses_the_shortest_encoding)
{
    EXPECT(HEX("cmsgpack.pack(127, 128, 65536, 2^32)"), "+7fcc80ce00010000cf0000000100000000|");
    EXPECT(HEX("cmsgpack.pack(-32, -33, -128, -129, -32769)"), "+e0d0dfd080d1ff7fd2ffff7fff|");
    EXPECT(HEX("cmsgpack.pack(1.5, 0.1)"), "+ca3fc00000cb3fb999999999999a|");
    EXPECT(HEX("cmsgpack.pack({}, {true, 'a'}, {[2] = false}, nil)"), "+9092c3a1618102c2c0|");
    EXPECT(HEX("cmsgpack.pack(('a'):rep(32)):sub(1, 3)"), "+d92061|");
}

SCRIPT_TEST(test_codecs__msgpack_round_trips)
{
    EXPECT("local t = {} for i = 1, 70 do t[i] = -2^(i - 1) end "
           "local u = cmsgpack.unpack(cmsgpack.pack({list = t, text = ('a'):rep(70000)})) "
           "for i = 1, 70 do assert(u.list[i] == t[i]) end return #u.text",
           ":70000|");
    EXPECT("local s = cmsgpack.pack(1, 2, 3) "
           "return {{cmsgpack.unpack_one(s, 1)}, {cmsgpack.unpack_limit(s, 5, 1)}}",
           "*2|*2|:2|:2|*3|:-1|:2|:3|");
    EXPECT("local t = {} t[1] = t return #cmsgpack.pack(t)", ":17|");
}

SCRIPT_TEST(test_codecs__msgpack_refuses_malformed_input)
{
    EXPECT("cmsgpack.unpack('\\221\\255\\255\\255\\255')", "-ERR user_script:1: Missing bytes...");
    EXPECT("cmsgpack.unpack('\\193')", "-ERR user_script:1: Bad data format in input....");
    EXPECT("cmsgpack.unpack(('\\145'):rep(5000))", "-ERR user_script:1: Input is nested too...");
}

SCRIPT_TEST(test_codecs__struct_packs_and_unpacks_every_option)
{
    EXPECT(HEX("struct.pack('>bH<i3xc2s', -1, 258, -2, 'abc', 'd')"), "+ff0102feffff0061626400|");
    EXPECT(HEX("struct.pack('>!4bIf', 1, 2, 1.5)"), "+01000000000000023fc00000|");
    EXPECT("return {struct.unpack('Bc0sld', struct.pack('Bc0sld', 2, 'ab', 'c', -5, 7))}",
           "*5|$2|ab|$1|c|:-5|:7|:22|");
    EXPECT("return struct.size('!bd')", ":16|");
}

SCRIPT_TEST(test_codecs__struct_refuses_malformed_input)
{
    EXPECT("struct.unpack('i', 'abc')", "-ERR user_script:1: bad argument #2 to 'unpack' (data...");
    EXPECT("struct.unpack('bc0', '\\255a')", "-ERR user_script:1: bad argument #2 to 'unpack'...");
    EXPECT("struct.unpack('s', 'abc')", "-ERR user_script:1: unfinished string in data...");
    EXPECT("struct.pack('i99999999999', 1)", "-ERR user_script:1: integral size overflow...");
}

SCRIPT_TEST(test_codecs__json_round_trips_and_reports_errors)
{
    EXPECT("return cjson.encode(cjson.decode('{\"a\":[1,null]}'))", "$14|{\"a\":[1,null]}|");
    EXPECT("return cjson.decode('null') == cjson.null", ":1|");
    EXPECT("cjson.decode('{')", "-ERR user_script:1: Expected object key string but found...");
    EXPECT("local t = {} t[1] = t cjson.encode(t)",
           "-ERR user_script:1: Cannot serialise, excessive nesting (1001)...");
}
