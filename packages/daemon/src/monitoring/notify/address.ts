// Parses the address that a user gives to `idunn notify add`. The address is a secret, so no refusal quotes it (F30).
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { AddChannelRequest } from '@idunn/schemas';

type NotifyKind = NonNullable<AddChannelRequest['kind']>;

export interface ChannelAddress {
  readonly kind: NotifyKind;
  readonly url: string;
  readonly to: readonly string[];
  readonly from?: string | undefined;
}

/** Matched against the host and path. */
const KINDS: readonly (readonly [RegExp, NotifyKind])[] = [
  [/^hooks\.slack(?:-gov)?\.com\//, 'slack'],
  [/^(?:\w+\.)?discord(?:app)?\.com\/api\/(?:v\d+\/)?webhooks\//, 'discord'],
  [/^api\.telegram\.org\//, 'telegram'],
  [/^ntfy\./, 'ntfy'],
  [/\/hooks\/[a-z0-9]{26}$/, 'mattermost'],
  [/^(?:hc-ping\.com|cronitor\.link|nosnch\.in|heartbeat\.uptimerobot\.com)\//, 'heartbeat'],
  [/\/api\/(?:push|v1\/heartbeat)\/|\/ping\/[0-9a-f-]{36}$/, 'heartbeat'],
];
const MAILBOX = /^[^\s\p{Cc}@<>(),;:"\\]+@[^\s\p{Cc}@<>(),;:"\\]+$/u;
const ENCODE = 'In a user name or password, write % as %25, / as %2F, ? as %3F and # as %23.';

const invalid = (reason: string, remedy: string): Outcome<never> =>
  refused(refusal('notify-address-invalid', reason, { remedy }));

export const isLoopback = ({ hostname }: URL): boolean => /^(?:localhost|\[::1\]|127(?:\.\d+){3})$/.test(hostname);

/** Rewords OpenSSL's obscure error for a plain HTTP server. An address without a scheme counts as https. */
export const explained = (error: NodeJS.ErrnoException): Error =>
  error.code === 'EPROTO' ? new Error('the server does not speak https; if it speaks http, begin with http://') : error;

export function destinationOf(request: AddChannelRequest): Outcome<ChannelAddress> {
  const text = request.url.trim();
  // BotFather hands out only a token, and ntfy shows its topics without a scheme.
  const whole = /^\d+:[\w-]{30,}$/.test(text) ? `https://api.telegram.org/bot${text}` : text;
  const url = URL.parse(whole.includes('://') ? whole : `https://${whole}`);
  if (url === null || !/^(?:http|smtp)s?:$/.test(url.protocol) || url.hostname === '' || loginOf(url) === null) {
    return invalid('This is not an https, http, smtp or smtps URL.', `Paste the whole URL, in quotes. ${ENCODE}`);
  }

  const isSmtp = url.protocol.startsWith('smtp');
  const kind = request.kind ?? (isSmtp ? 'mail' : KINDS.find(([form]) => form.test(url.hostname + url.pathname))?.[1]);
  if (kind === undefined) {
    const remedy =
      'Add --kind slack, discord, mattermost, telegram, ntfy, heartbeat or webhook. Mail takes an smtp:// URL.';
    return invalid('Idunn cannot tell which service this URL belongs to.', remedy);
  }
  if (isSmtp !== (kind === 'mail')) return invalid('Mail, and only mail, takes an smtp:// URL.', 'Leave --kind out.');
  if (kind === 'mail') return mail(url, request);

  if (url.protocol === 'http:' && !isLoopback(url) && (url.password !== '' || url.searchParams.has('auth'))) {
    const remedy = 'Use the service’s https URL.';
    return refused(refusal('notifier-token-exposed', 'The password would cross a network unencrypted.', { remedy }));
  }
  if (request.from !== undefined || (request.to !== undefined && kind !== 'telegram')) {
    return invalid('--to is for mail and Telegram, and --from for mail.', 'Leave the option out.');
  }
  if (kind === 'heartbeat' && request.deployments) {
    return invalid('A heartbeat carries no messages.', 'Leave --deployments out.');
  }
  if (kind === 'webhook' && request.deployments) {
    return invalid('A plain webhook gets only incidents.', 'Leave --deployments out.');
  }
  return kind === 'telegram' ? telegram(url, request) : ok({ kind, url: url.href, to: [] });
}

function telegram(url: URL, { to = url.searchParams.getAll('chat_id') }: AddChannelRequest): Outcome<ChannelAddress> {
  const [bot] = /^.*\/bot\d+:[\w-]+/.exec(url.pathname) ?? [];
  if (bot === undefined) return invalid('The URL has no bot token.', 'Give the token that @BotFather sent you.');
  if (to.length !== 1) {
    const remedy = 'Write to your bot, find the chat’s id at api.telegram.org/botTOKEN/getUpdates, and add --to ID.';
    return invalid('Telegram needs the one chat to write to.', remedy);
  }
  url.pathname = `${bot}/sendMessage`;
  for (const name of ['chat_id', 'text', 'parse_mode']) url.searchParams.delete(name);
  return ok({ kind: 'telegram', url: url.href, to });
}

function mail(url: URL, { to = [], from }: AddChannelRequest): Outcome<ChannelAddress> {
  if (`${url.pathname}${url.search}${url.hash}`.length > 1) {
    return invalid('A mail server’s URL is smtp://USER:PASSWORD@HOST:PORT, and ends there.', ENCODE);
  }
  const sender = from ?? [loginOf(url)?.user, to[0]].find((address) => MAILBOX.test(address ?? ''));
  return to.length > 0 && [...to, sender].every((address) => MAILBOX.test(address ?? ''))
    ? ok({ kind: 'mail', url: url.href, to, from: sender })
    : invalid('Mail needs a recipient, and only plain addresses.', 'Add --to you@example.org, once for each.');
}

/** Decodes the login of a URL. Returns `null` if its percent-encoding is broken. */
export function loginOf({ username, password }: URL): { readonly user: string; readonly pass: string } | null {
  try {
    return { user: decodeURIComponent(username), pass: decodeURIComponent(password) };
  } catch {
    return null;
  }
}

export function maskedAddress(address: string, to: readonly string[] = []): string {
  const { protocol, host } = new URL(address);
  return `${protocol}//${host}/…${to.length === 0 ? '' : ` to ${to.join(', ')}`}`;
}

/** Removes every part of the URL that may be secret from a text, such as an error page that quotes the request. */
export function masked(text: string, address: string): string {
  const url = new URL(address);
  const parts = [...`${url.pathname}${url.search}`.split(/[/:?&=]/), ...url.searchParams.values()];
  return [...parts.filter((part) => part.length > 3), url.password, loginOf(url)?.pass ?? '']
    .filter((part) => !/^(?:|services|webhooks|hooks)$/.test(part))
    .toSorted((a, b) => b.length - a.length)
    .reduce((rest, part) => rest.replaceAll(part, '…'), text);
}
