// Builds URLs that also work when a reverse proxy serves the node under a sub-path.

/**
 * Returns the URL of one of the node's paths, such as "/v1/events". The URL is relative to this file, which is served
 * two levels below the root, at /page/base/url.js.
 * @param {string} path
 */
export const urlOf = (path) => new URL(`../..${path}`, import.meta.url).href;
