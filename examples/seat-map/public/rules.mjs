// The rules that the phone and the backend share.

export const SEATS = [..."ABCDEF"].flatMap((row) => [..."12345678"].map((number) => row + number));
export const NAME_LENGTH_MAX = 40;
export const EDITS_PER_REQUEST_MAX = 20;

/** @param {Edit} edit */
export const seatsOf = ({ from, to }) => [from, to].filter((seat) => seat !== undefined);

/**
 * Returns the edit with the seat that its booking really leaves, because an earlier edit may have been refused. A move
 * of a booking that has never got a seat books its new one.
 * @param {Edit} edit
 * @param {string | undefined} seat The seat that the booking has got last.
 * @returns {Edit}
 */
export const startingAt = (edit, seat) => ({ ...edit, from: seat ?? (edit.to ? undefined : edit.from) });

/**
 * Returns why the edit cannot be applied to the current seats, or undefined if it can.
 * @param {Edit} edit
 * @param {(seat: string) => Value | undefined} holderOf
 */
export function refusalOf({ booking, from, to }, holderOf) {
    if (from && holderOf(from)?.booking !== booking) return `This booking does not hold ${from}.`;
    if (to && to !== from && holderOf(to)) return `${to} is already taken.`;
    return undefined;
}
