// Keeps Idunn's cookies and the header `Idunn-User` apart from what visitors and apps send. Pure.

/** The cookies of the dashboard, of a website's login, and of a copy that is open for a look. */
const OWN_COOKIE = /^[\s=]*(?:__\w+-)?idunn-(?:session|visit|look)\b/i;
/** CGI, WSGI and PHP read `_` or `.` in a name like `-`, so any character counts in that place. */
const USER_LINE = /^idunn.user:[^\n]*\n/gim;
/** A quick test for both. It passes over the router's own `Via: 1.1 idunn`. */
const MAY_HAVE_OWN = /idunn[^\r]/i;

export const withoutUser = (lines: string): string => (MAY_HAVE_OWN.test(lines) ? lines.replace(USER_LINE, '') : lines);

/** A name is percent-encoded wherever it is not printable ASCII, and at `%` itself. */
export const userLine = (user: string): string =>
  `Idunn-User: ${user.toWellFormed().replace(/[^ -$&-~]+/gu, encodeURIComponent)}\r\n`;

/** Removes Idunn's cookies from a request's fields. A line without one stays as it is. */
export function withoutOwnCookies(lines: string): string {
  if (!MAY_HAVE_OWN.test(lines)) return lines;
  return lines.replace(/^(cookie:)([^\r]*)\r\n/gim, (line, name: string, list: string) => {
    const pairs = list.split(';');
    const kept = pairs.filter((pair) => !OWN_COOKIE.test(pair));
    if (kept.length === pairs.length) return line;
    return kept.length === 0 ? '' : `${name} ${kept.join(';').trim()}\r\n`;
  });
}

/** Removes the lines of a response that would set one of Idunn's cookies, also as the value of a nameless cookie. */
export function withoutSettingOwnCookies(lines: string): string {
  if (!MAY_HAVE_OWN.test(lines)) return lines;
  return lines.replace(/^set-cookie:([^\r]*)\r\n/gim, (line, cookie: string) => (OWN_COOKIE.test(cookie) ? '' : line));
}
