"""The Lua scripts that cases name as {lua:NAME}, or by their digest as {sha:NAME}."""

SCRIPTS = {
    "empty": "return 1",
    "get": "return redis.call('GET', KEYS[1])",
    "long": "".join(f"local function f{i}(a) if a then return a .. 'x{i}' end end " for i in range(150)) + "return 1",
    "lock": """
        if redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', 30000) then return redis.call('DEL', KEYS[1]) end
        return 0""",
    "loop": """
        local sum = 0
        for i = 1, tonumber(ARGV[1]) do sum = sum + math.floor(i / 3) end
        return sum""",
    "strings": """
        local texts = {}
        for i = 1, tonumber(ARGV[1]) do texts[i] = string.format('%d:%s', i, 'x') end
        table.sort(texts)
        return #table.concat(texts)""",
    "json": "return #cjson.encode(cjson.decode(redis.call('GET', KEYS[1])))",
    "msgpack": "return #cmsgpack.unpack(cmsgpack.pack(cjson.decode(redis.call('GET', KEYS[1]))))",
    "hgetall": "return #redis.call('HGETALL', KEYS[1])",
    "range": "return #redis.call('ZRANGE', KEYS[1], 0, -1, 'WITHSCORES')",
    "hgets": """
        local sum = 0
        for i = 0, ARGV[1] - 1 do sum = sum + #redis.call('HGET', KEYS[1], string.format('member:%08d', i)) end
        return sum""",
    "sets": """
        for i = 1, tonumber(ARGV[1]) do redis.call('SET', 'script:' .. i, i) end
        return 1""",
    "drain": """
        for _, member in ipairs(redis.call('ZRANGE', KEYS[1], 0, 999)) do redis.call('ZREM', KEYS[1], member) end
        return 1""",
    "acknowledge_and_delete": """
        redis.call('XACK', KEYS[1], 'g', ARGV[1])
        return {redis.call('XDEL', KEYS[1], ARGV[1])}""",
    "library": """#!lua name=survey
        redis.register_function{
            function_name = 'get', flags = {'no-writes'},
            callback = function(keys) return redis.call('GET', keys[1]) end}
        redis.register_function('incr', function(keys) return redis.call('INCR', keys[1]) end)""",
}
