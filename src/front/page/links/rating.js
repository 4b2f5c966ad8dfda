// Ratings from 0 to 5: stars, the average of a thread, and the input field.
import { count } from "../base/format.js";
import { html } from "../base/library.js";

const RATING_MAX = 5;

/**
 * Returns one rating per author, taken from the author's newest note that has one.
 * @param {Annotation[]} notes
 */
function latestRatings(notes) {
    /** @type {Map<string, {rating: number, modified: string}>} */
    const latest = new Map();
    for (const { author, rating, modified } of notes) {
        const previous = latest.get(author);
        if (rating !== null && (!previous || previous.modified < modified)) latest.set(author, { rating, modified });
    }
    return [...latest.values()].map(({ rating }) => rating);
}

/** @param {{rating: number}} props */
export function Stars({ rating }) {
    return html`<span class="stars" role="img" aria-label=${`${rating} out of ${RATING_MAX}`}>
        ${"★".repeat(rating)}<span class="faint">${"★".repeat(RATING_MAX - rating)}</span>
    </span>`;
}

/** @param {{notes: Annotation[]}} props */
export function AverageRating({ notes }) {
    const ratings = latestRatings(notes);
    if (ratings.length === 0) return html`<span class="quiet">No ratings yet</span>`;
    const average = ratings.reduce((sum, rating) => sum + rating, 0) / ratings.length;
    return html`<strong>${average.toFixed(1).replace(/\.0$/, "")} out of ${RATING_MAX}</strong>, ${count(ratings.length, "rating")}`;
}

const TOOLTIPS = ["No rating", "1: bad or fake", "2", "3", "4", "5: excellent"];

/**
 * Offers "None" and 1 to 5. A rating of 0, which other clients can set, appears as "None".
 * @param {{rating?: number | null}} props
 */
export function RatingField({ rating }) {
    const choices = TOOLTIPS.map(
        (tooltip, value) => html`<label title=${tooltip}>
        <input type="radio" name="rating" value=${value === 0 ? "" : value} defaultChecked=${(rating ?? 0) === value} />
        ${value === 0 ? "None" : value}
    </label>`,
    );
    return html`<fieldset class="choice"><legend>Rating</legend>${choices}</fieldset>`;
}
