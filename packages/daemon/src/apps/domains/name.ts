import { isIP } from 'node:net';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';

const HOST_NAME = /^(?=.{1,253}$)(?:[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z](?:[a-z0-9-]{0,61}[a-z0-9])?$/;

/** The domain in a typed name or a pasted URL: lower case, ASCII, and without a port, a path or a trailing dot. */
export function domainOf(typed: string): Outcome<string> {
  const text = typed.trim();
  const hasScheme = /^[a-z]+:\/\//i.test(text);
  const name = URL.parse(`https://${text.replace(/^[a-z]+:\/\//i, '')}`)?.hostname.replace(/\.$/, '') ?? '';
  const not = (why: string, remedy = 'Give a name such as shop.example.org.'): Outcome<never> =>
    refused(refusal('request-invalid', why, { remedy }));
  if (name.includes('*'))
    return not(
      'A domain cannot be a wildcard.',
      'Add each name by itself. One wildcard certificate can serve them all.',
    );
  if (isIP(name) !== 0 || isIP(text) !== 0 || name.startsWith('[')) return not('An IP address is not a domain.');
  // The parser of URLs would drop a line break, and read an email address as a login.
  const isMisread = /[\t\r\n]/.test(text) || (!hasScheme && /^[^/]*@/.test(text));
  return HOST_NAME.test(name) && !isMisread ? ok(name) : not(`${JSON.stringify(text)} is not a domain.`);
}

/** `www.NAME` for a bare name, and the bare name for `www.NAME`. */
export const twinOf = (name: string): string => (/^www\..+\./.test(name) ? name.slice('www.'.length) : `www.${name}`);
