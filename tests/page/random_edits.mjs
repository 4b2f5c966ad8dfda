// Makes random edits through the page while another client changes the same keys, and compares the keys with a model.
//
// The other client writes between the moment at which the user sees a key and the moment at which the user saves. The page
// must show a conflict if that write has changed the part that the user changes, and must keep the write otherwise.
// BRUSIO_SEED and BRUSIO_ROUNDS select another run.
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import test from "node:test";
import { button, nodes, withSession } from "./browser.mjs";
import { openKey } from "./key_steps.mjs";
import { connect } from "./redis.mjs";

const { BRUSIO_SEED: seed = "1", BRUSIO_ROUNDS: rounds = "32" } = process.env;
const redis = connect(3);
const FIELDS = ["a", "b", "c"];

let draws = 0;
const pick = (choices) => choices[createHash("sha256").update(`${seed} ${draws++}`).digest()[0] % choices.length];
let written = 0;
/** Returns a value that no key has had, and that is also a score. */
const fresh = () => String(++written);

const hours = async (key) => Math.round((await redis.ttl(key)) / 3600);

/**
 * Each type has parts, which the user and the other client change. `read` returns their values, `write` changes one
 * with Redis commands or removes it, and `field` labels its input.
 */
const TYPES = {
    string: {
        parts: ["Value", "TTL"],
        read: async (key) => ({ Value: await redis.get(key), TTL: String(await hours(key)) }),
        write: (key, part, value) =>
            part === "TTL" ? redis.expire(key, value * 3600) : redis.set(key, value, "KEEPTTL"),
    },
    hash: {
        parts: FIELDS,
        field: "Value",
        read: (key) => redis.hgetall(key),
        write: (key, part, value) => (value === null ? redis.hdel(key, part) : redis.hset(key, part, value)),
    },
    zset: {
        parts: FIELDS,
        field: "Score",
        read: async (key) =>
            Object.fromEntries(
                (await redis.zmscore(key, ...FIELDS)).flatMap((score, at) => (score ? [[FIELDS[at], score]] : [])),
            ),
        write: (key, part, value) => (value === null ? redis.zrem(key, part) : redis.zadd(key, value, part)),
    },
};

/** Submits a form, and answers a conflict at random. Returns whether there was one, and whether the change was applied. */
async function finish(page, scope, verb, done) {
    const conflict = page.getByRole("list", { name: "Conflicting versions" });
    await button(scope, verb).click();
    await conflict.or(done).first().waitFor();
    if (!(await conflict.isVisible())) return { hasConflict: false, isApplied: true };
    const isApplied = pick([true, false]);
    await button(scope, isApplied ? /^(Save mine|Remove it anyway)$/ : /^(Cancel|Keep theirs)$/).click();
    await conflict.waitFor({ state: "detached" });
    return { hasConflict: true, isApplied };
}

/** Changes or removes an item through its dialog, and calls `interfere` before it confirms. */
async function changeItem(page, item, field, value, interfere) {
    const dialog = page.getByRole("dialog");
    await button(page, `${value === null ? "Remove" : "Edit"} ${item}`).click();
    if (value !== null) await dialog.getByLabel(field).fill(value);
    await interfere();
    return finish(page, dialog, value === null ? "Remove" : "Save", page.locator("body:not(:has(dialog))"));
}

async function editPart(page, key, { parts, field, read, write }) {
    const model = Object.fromEntries(parts.map((part) => [part, fresh()]));
    for (const part of parts) await write(key, part, model[part]);
    const choose = () => [pick(parts), field && pick([true, false, false]) ? null : fresh()];
    const [[part, value], [theirPart, theirValue]] = [choose(), choose()];
    const interfere = () => write(key, theirPart, theirValue);
    await openKey(page, key);
    const editString = async () => {
        await page.getByRole("textbox", { name: part }).fill(part === "TTL" ? `${value}h` : value);
        await interfere();
        return finish(page, page, "Save", page.getByText("Saved.", { exact: true }));
    };
    const { hasConflict, isApplied } = await (field ? changeItem(page, part, field, value, interfere) : editString());
    assert.equal(hasConflict, part === theirPart, key);
    Object.assign(model, { [theirPart]: theirValue }, isApplied && { [part]: value });
    assert.deepEqual(
        await read(key),
        Object.fromEntries(Object.entries(model).filter(([, each]) => each !== null)),
        key,
    );
}

/** The model follows each element by its identity, because the list has equal values. */
async function editList(page, key) {
    const model = Array.from({ length: 5 }, () => ({ value: pick(["job", "job", fresh()]) }));
    await redis.rpush(key, ...model.map(({ value }) => value));
    const [index, value] = [pick([0, 1, 2]), pick([fresh(), null])];
    const [element, at, theirs] = [model[index], pick([0, 1, 2]), { value: pick(["job", fresh()]) }];
    const interfere = pick([
        () => redis.lpop(key).then(() => model.shift()),
        () => redis.lpush(key, theirs.value).then(() => model.unshift(theirs)),
        () => redis.rpush(key, theirs.value).then(() => model.push(theirs)),
        () => redis.lset(key, at, theirs.value).then(() => model.splice(at, 1, theirs)),
    ]);
    await openKey(page, key);
    const { hasConflict, isApplied } = await changeItem(page, index, "Value", value, interfere);
    // After a conflict, the user has chosen to change the element that the dialog showed at the index.
    const isReplacedByEqual = !model.includes(element) && model[index].value === element.value;
    const target = hasConflict || isReplacedByEqual ? index : model.indexOf(element);
    assert.ok(target >= 0, `${key}: the element was gone, but the page showed no conflict`);
    if (isApplied) model.splice(target, 1, ...(value === null ? [] : [{ value }]));
    assert.deepEqual(
        await redis.lrange(key, 0, -1),
        model.map((each) => each.value),
        key,
    );
}

test(`no write is lost without a conflict, with seed ${seed}`, () =>
    withSession(nodes[1], async (page) => {
        for (let round = 0; round < Number(rounds); round++) {
            const type = pick([...Object.keys(TYPES), "list"]);
            const key = `random-${type}-${round}`;
            await (type === "list" ? editList(page, key) : editPart(page, key, TYPES[type]));
            await redis.del(key);
        }
    }));
