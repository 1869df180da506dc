/** What passes a check that a deployment file declares. `curl --fail`, `wget` and Render accept a redirect. */
export const SUCCESS_OR_REDIRECT = [200, 204, 301, 302, 303, 307, 308];

/** The statuses that count as healthy when no health path is known. `/` may ask for a password, or be no page. */
export const ANY_ANSWER = [...SUCCESS_OR_REDIRECT, 401, 403, 404];
