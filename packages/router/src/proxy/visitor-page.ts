import type { Code } from '@idunn/kernel';

type Wording = readonly [title: string, advice: string];

const BUSY: Wording = ['This site is busy', 'Please try again in a moment.'];
const FAILING: Wording = ['This site is not responding', 'The problem is on the server. Please try again later.'];
const UNREADABLE: Wording = ['This request did not work', 'Please check the address, and try again.'];

const WORDINGS: Partial<Record<Code, Wording>> = {
  'route-in-maintenance': ['Down for maintenance', 'This site will be back soon. Please try again later.'],
  'route-without-member': [
    'This site is not running',
    'It is stopped, or has not started yet. Please try again later.',
  ],
  'wake-failed': ['This site could not start', FAILING[1]],
  'request-hold-expired': ['This site is not ready', 'It may be starting. Please try again in a moment.'],
  'request-hold-full': BUSY,
  'request-password-busy': BUSY,
  'route-connections-exhausted': BUSY,
  'request-misdirected': ['There is no site at this address', 'Please check its spelling. The site may be gone.'],
  'request-path-unrouted': ['There is no page at this address', 'Please check its spelling.'],
  'request-password-needed': ['This site is private', 'Reload the page to enter the user name and the password.'],
  'request-login-needed': ['This site is private', 'To log in, reload the page, or open it in a tab of its own.'],
  'request-login-failed': ['The login did not work', 'Allow cookies for this site, and open its front page again.'],
  'request-login-foreign': ['This site is private', 'It does not accept forms that another site has sent.'],
  'route-login-unavailable': ['Nobody can log in here', 'The site’s owner sees the cause with idunn doctor.'],
  'request-address-forbidden': ['This site is private', 'It does not accept visitors from your network.'],
  'request-body-too-large': ['This upload is too large', 'Please go back, and choose a smaller file.'],
};

/** Whether a request names HTML among the types that it accepts. A program that accepts anything does not. */
export const acceptsHtml = (lines: string): boolean =>
  /^accept:[^\r]*\btext\/html(?![\w+-]|[ \t]*;[ \t]*q=0(?:\.0*)?[ \t]*[,\r])/im.test(lines);

/** The router's answer for a browser. It repeats nothing of the request, and names no service. */
export function visitorPage(code: Code, status: number): Buffer {
  const [title, advice] = WORDINGS[code] ?? (status >= 500 ? FAILING : UNREADABLE);
  return Buffer.from(`<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>${title}</title>
<style>
body { font: 1.05rem/1.5 system-ui, sans-serif; margin: 22vh auto 0; max-width: 32rem; padding: 0 1.5rem }
h1 { font-size: 1.75rem; line-height: 1.2; margin: 0 }
small { border-top: 1px solid #8885; display: block; margin-top: 2rem; opacity: .7; padding-top: 1rem }
</style>
<main>
<h1>${title}</h1>
<p>${advice}</p>
<small>Error ${status} · ${code}</small>
</main>
</html>
`);
}
