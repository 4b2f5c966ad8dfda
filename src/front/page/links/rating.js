// Ratings from 0 to 5: stars, the average of a thread, and the input field.
import { count } from "../base/format.js";
import { html } from "../base/library.js";

const RATING_MAX = 5;

/** @param {{rating: number}} props */
export function Stars({ rating }) {
    return html`<span class="stars" role="img" aria-label=${`${rating} out of ${RATING_MAX}`}>
        ${"★".repeat(rating)}<span class="faint">${"★".repeat(RATING_MAX - rating)}</span>
    </span>`;
}

/** @param {{rating: number | null, ratings: number, isShort?: boolean}} props */
export function AverageRating({ rating, ratings, isShort }) {
    if (rating === null) return html`<span class="quiet">No ratings yet</span>`;
    const average = rating.toFixed(1).replace(/\.0$/, "");
    const scale = `${average} out of ${RATING_MAX}`;
    if (!isShort) return html`<strong>${scale}</strong>, ${count(ratings, "rating")}`;
    return html`<span class="caution" role="img" aria-label=${scale} title=${count(ratings, "rating")}>★ ${average}</span>`;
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
