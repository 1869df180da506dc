import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';

const FORM_FIELD = 'payload=';

/** Takes a delivery's body piece by piece, so that a stranger's request occupies no memory. */
export interface SignatureCheck {
  update(chunk: Buffer): void;
  matches(): boolean;
}

const digestOf = (text: string): Buffer => createHash('sha256').update(text).digest();
const isEqual = (one: string, other: string): boolean => timingSafeEqual(digestOf(one), digestOf(other));

/** Checks a delivery in the way that its headers call for. Every way needs the secret, so a sender may choose any. */
export function signatureCheck(secret: string, headers: IncomingHttpHeaders): SignatureCheck {
  const header = (name: string): string => String(headers[name] ?? '');
  // GitLab's signing token follows Standard Webhooks. Its older secret token is sent as it is.
  if (header('webhook-signature') !== '' && header('x-gitlab-token') === '') {
    const hmac = createHmac('sha256', Buffer.from(secret.replace(/^whsec_/, ''), 'base64'));
    hmac.update(`${header('webhook-id')}.${header('webhook-timestamp')}.`);
    const isAmong = (own: string): boolean =>
      header('webhook-signature')
        .split(' ')
        .some((one) => isEqual(one, own));
    return { update: (chunk) => void hmac.update(chunk), matches: () => isAmong(`v1,${hmac.digest('base64')}`) };
  }
  if (header('x-gitlab-token') !== '') {
    return { update: () => undefined, matches: () => isEqual(header('x-gitlab-token'), secret) };
  }
  const hmac = createHmac('sha256', secret);
  const ofGitea = header('x-forgejo-signature') || header('x-gitea-signature');
  const signature = ofGitea === '' ? header('x-hub-signature-256') : `sha256=${ofGitea}`;
  // GitHub signs a form's bytes. Forgejo and Gitea sign the decoded value of its one field.
  const isDecoded = ofGitea !== '' && header('content-type').startsWith('application/x-www-form-urlencoded');
  const decode = isDecoded ? formDecoder() : (chunk: Buffer): Buffer => chunk;
  return {
    update: (chunk) => void hmac.update(decode(chunk)),
    matches: () => isEqual(signature, `sha256=${hmac.digest('hex')}`),
  };
}

function formDecoder(): (chunk: Buffer) => Buffer {
  let [offset, rest] = [0, ''];
  return (chunk) => {
    const text = rest + chunk.toString('latin1', Math.max(0, FORM_FIELD.length - offset));
    offset += chunk.length;
    // A chunk may end inside an escape.
    rest = /%.?$/.exec(text.slice(-2))?.[0] ?? '';
    // Unlike `decodeURIComponent`, `unescape` decodes single bytes, and never throws.
    return Buffer.from(unescape(text.slice(0, text.length - rest.length).replaceAll('+', ' ')), 'latin1');
  };
}
