import { once } from 'node:events';
import type { PageLink, PageRole, Sessions } from '@idunn/client';
import { type CommonOptions, type Context, openContext, refuse, show, withSuggestion } from '../context.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { instantMs } from '../program/when.ts';
import { printable, printJson, printLines } from '../render/print.ts';
import { table } from '../render/table.ts';
import { browserOf, sendBrowser } from './browser.ts';
import { openStarted } from './first-start.ts';
import { portsFor, startRelay } from './relay.ts';

export interface OpenOptions extends CommonOptions {
  readonly role?: readonly PageRole[];
  readonly for?: string;
  readonly expires?: string;
  readonly port?: number;
  readonly print?: boolean;
  readonly reason?: string;
}

/** `idunn open [TARGET]`. */
export async function open(environment: Environment, target: string | undefined, options: OpenOptions) {
  const json = options.json ?? false;
  const opened = await openStarted(environment, options);
  if (!opened.ok) return refuse(environment, json, opened.refusal);
  const { client, located, server } = opened.value;
  const page = await client.page();
  if (!page.ok) {
    const isOlder = page.refusal.code === 'request-invalid';
    const remedy = isOlder ? 'The daemon is older than the page: run idunn upgrade.' : page.refusal.remedy;
    return refuse(environment, json, { ...page.refusal, remedy });
  }

  const { origin, problem } = page.value;
  if (problem !== null) printLines(environment.err, [`${problem.code}: ${problem.reason} A relay takes its place.`]);
  // Use the page's own address, without a relay, only if it is reachable. For a remote server that takes HTTPS, because
  // the server's loopback address cannot be reached from here.
  const isDirect = options.port === undefined && origin?.startsWith(server === undefined ? 'http' : 'https') === true;
  const ports = options.port === undefined ? portsFor(located.directory) : [options.port];
  const relay = isDirect ? null : await startRelay(client, ports);
  if (relay?.ok === false) return refuse(environment, json, relay.refusal);
  if (relay !== null) relay.value.sshHost = server?.name;

  const stop = new AbortController();
  const stopListening = environment.onInterrupt(() => stop.abort());
  try {
    const nowMs = environment.nowMs();
    const link = await client.pageLink({
      roles: [...(options.role ?? ['operate'])],
      ...(target !== undefined && { target }),
      ...(relay !== null && { port: relay.value.port }),
      ...(options.for !== undefined && { person: options.for }),
      ...(options.reason !== undefined && { reason: options.reason }),
      ...(options.expires !== undefined && { lifetimeMs: instantMs(options.expires, nowMs) - nowMs }),
    });
    if (!link.ok) return refuse(environment, json, withSuggestion(link.refusal));
    if (relay !== null) relay.value.session = link.value.id;
    if (json) printJson(environment, link.value);
    else {
      printLines(environment.out, [link.value.url]);
      printLines(environment.err, adviceOn(link.value, opened.value, relay !== null));
    }

    // Do not use up a link that is meant for another person.
    const browser = json || options.print || options.for !== undefined ? null : browserOf(environment);
    const browserOpened = browser === null || (await sendBrowser(environment, browser, link.value.url, stop.signal));
    if (!browserOpened && !stop.signal.aborted)
      printLines(environment.err, [`${browser} opened no browser: use the link.`]);

    if (relay === null) return EXIT.done;
    if (!stop.signal.aborted) await once(stop.signal, 'abort');
    stopListening();
    // The session is useless without its relay. End it to keep the session list accurate.
    await client.endSessions({ id: link.value.id, reason: 'idunn open has ended' });
    return EXIT.done;
  } finally {
    stopListening();
    relay?.value.close();
  }
}

export const minuteOf = (instant: string): string => `${instant.slice(0, 10)} ${instant.slice(11, 16)}`;

type Caller = Pick<Context, 'server'> & { environment: Pick<Environment, 'variable' | 'user' | 'root'> };

/** The advice that is printed with the link. */
export function adviceOn(link: PageLink, caller: Caller, isRelayed: boolean): string[] {
  const { protocol, host, port } = new URL(link.url);
  const until = `${minuteOf(link.expiresAt).slice(11)} UTC`;
  return [
    `The link logs in once, until ${until}, as ${link.actor} with the role ${link.roles.join(', ')}.`,
    ...(protocol === 'http:' ? forwardAdvice(caller, port, 'open', host) : []),
    ...(isRelayed ? ['The page and its session last while this command runs; Ctrl-C ends them.'] : []),
  ];
}

/** How a browser on another computer reaches a port on loopback. Empty unless the command runs in an ssh session. */
export function forwardAdvice(
  { environment, server }: Caller,
  port: string,
  command: string,
  host: string = `127.0.0.1:${port}`,
): string[] {
  const [, , address, sshPort = '22'] = environment.variable('SSH_CONNECTION')?.split(' ') ?? [];
  // sudo drops SSH_CONNECTION, so a command under sudo may also come from an ssh session.
  const sudoUser = environment.root ? environment.variable('SUDO_USER') : undefined;
  if (server !== undefined || (address ?? sudoUser) === undefined) return [];
  const user = sudoUser ?? environment.user.name;
  const name = address?.includes(':') ? `[${address}]` : (address ?? 'SERVER');
  const [flag, suffix] = sshPort === '22' ? ['', ''] : [` -p ${sshPort}`, `:${sshPort}`];
  return [
    'If your browser is on another computer, run this there first:',
    `  ssh -N -L ${port}:${host}${flag} ${user}@${address ?? name}`,
    'Where Idunn is installed there, one command does it all:',
    `  idunn --host ssh${sudoUser === undefined ? '' : '+sudo'}://${user}@${name}${suffix} ${command}`,
  ];
}

function renderSessions({ sessions }: Sessions, emptyText: string): string[] {
  const rows = sessions.map(({ id, state, actor, roles, origin, expiresAt }) => [
    id,
    state === 'link' ? 'unused link' : 'logged in',
    printable(actor),
    roles.join(','),
    origin,
    minuteOf(expiresAt),
  ]);
  return rows.length === 0 ? [emptyText] : table([['id', 'state', 'who', 'roles', 'at', 'expires (UTC)'], ...rows]);
}

/** `idunn session list`. */
export async function listSessions(environment: Environment, options: CommonOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  return show(opened.value, opened.value.client.sessions(), (all) => renderSessions(all, 'Nobody is logged in.'));
}

/** `idunn session end ID|--all`. */
export async function endSessions(environment: Environment, id: string | null, options: OpenOptions): Promise<number> {
  const opened = await openContext(environment, options);
  if (!opened.ok) return refuse(environment, options.json ?? false, opened.refusal);
  const ended = opened.value.client.endSessions({
    id,
    ...(options.reason !== undefined && { reason: options.reason }),
  });
  return show(opened.value, ended, ({ sessions }) =>
    sessions.length === 0
      ? ['Nobody was logged in.']
      : sessions.map((session) => `ended ${session.id} of ${session.actor}`),
  );
}
