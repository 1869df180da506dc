import { spawn } from 'node:child_process';
import { type ClientHttp2Session, connect } from 'node:http2';
import { type Answer, answered, type Located } from '@idunn/client';
import type { Environment } from '../edge/environment.ts';
import {
  BRIDGE_COMMAND,
  BRIDGE_VERSION,
  type BridgeGreeting,
  type BridgeRequest,
  CHATTER_LIMIT_BYTES,
  GREETING,
  joined,
  jsonOf,
  readThrough,
  SUDO_BRIDGE_COMMAND,
  WINDOW_BYTES,
} from './greeting.ts';
import { destinationOf, type SshHost } from './host.ts';
import { remoteRefusal, whyNoGreeting } from './no-greeting.ts';

/** Which fleet of which server. */
export interface SshDestination extends BridgeRequest {
  readonly host: SshHost;
  /** A file for ssh to read in place of the user's configuration. */
  readonly configuration: string | null;
  readonly connectSeconds?: number | undefined;
}

export interface Bridged {
  readonly session: ClientHttp2Session;
  readonly located: Located;
  readonly runsCommands: boolean | undefined;
  readonly isTenant: boolean;
}

/** Like scp, this overrides the settings for interactive logins. A dead connection is noticed within a minute. */
const OPTIONS = [
  'RequestTTY=no',
  'RemoteCommand=none',
  'ClearAllForwardings=yes',
  'ForwardAgent=no',
  'ForwardX11=no',
  'PermitLocalCommand=no',
  'ServerAliveInterval=10',
  'ServerAliveCountMax=3',
];

/** The arguments of ssh before its command. */
export const sshWords = (
  { host, configuration, connectSeconds = 30 }: Omit<SshDestination, 'fleet'>,
  mayAsk = true,
): string[] => [
  ...[...OPTIONS, `ConnectTimeout=${connectSeconds}`, ...(mayAsk ? [] : ['BatchMode=yes'])].flatMap((option) => [
    '-o',
    option,
  ]),
  ...destinationOf(host, configuration),
];

/** Long enough for a person to type a passphrase. */
const GREETING_MS = 120_000;
/** A master connection that ssh left running may keep its standard error open. */
const LAST_WORDS_MS = 500;

/** Starts one ssh and the bridge behind it. Both end with the session, or when `signal` aborts. */
export async function dial(
  environment: Pick<Environment, 'after'>,
  { host, configuration, connectSeconds, ...bridgeRequest }: SshDestination,
  { mayAsk, signal }: { readonly mayAsk: boolean; readonly signal: AbortSignal },
): Promise<Answer<Bridged>> {
  const command = host.sudo ? SUDO_BRIDGE_COMMAND : BRIDGE_COMMAND;
  const ssh = spawn('ssh', [...sshWords({ host, configuration, connectSeconds }, mayAsk), command]);
  const exited = new Promise<number | null | Error>((resolve) => ssh.on('exit', resolve).on('error', resolve));
  const saidAll = new Promise((resolve) => ssh.stderr.on('close', resolve));
  let err = '';
  ssh.stderr.setEncoding('utf8').on('data', (text: string) => (err = (err + text).slice(-CHATTER_LIMIT_BYTES)));
  let isGivenUp = false;
  const end = (): void => {
    isGivenUp = ssh.exitCode === null && ssh.signalCode === null;
    signal.removeEventListener('abort', end);
    if (ssh.pid !== undefined) ssh.kill();
    for (const stream of [ssh.stdin, ssh.stdout, ssh.stderr]) stream.destroy();
  };
  signal.addEventListener('abort', end);
  const cancelDeadline = environment.after(GREETING_MS, end);
  // Ignore write errors. The exit of ssh shows why it accepted no input.
  ssh.stdin.on('error', () => undefined).write(`${JSON.stringify(bridgeRequest)}\n`);
  const { found, text } = await readThrough(ssh.stdout, GREETING);
  if (found === null) {
    if (Buffer.byteLength(text) > CHATTER_LIMIT_BYTES) end();
    const exit = await exited;
    cancelDeadline();
    const exitCode = isGivenUp ? 'given-up' : exit;
    const cancelLastWords = environment.after(LAST_WORDS_MS, end);
    await saidAll;
    cancelLastWords();
    end();
    if (exitCode instanceof Error) return { ok: false, refusal: remoteRefusal('ssh-missing', exitCode.message) };
    return { ok: false, refusal: whyNoGreeting(host.url, { exitCode, out: text, err }) };
  }
  cancelDeadline();
  const greeting = greetingOf(host, bridgeRequest, found);
  if (!greeting.ok) {
    end();
    return greeting;
  }
  const session = connect('http://idunn', {
    createConnection: () => joined(ssh.stdout, ssh.stdin),
    settings: { initialWindowSize: WINDOW_BYTES },
  });
  session.on('connect', () => session.setLocalWindowSize(4 * WINDOW_BYTES));
  session.on('error', end).on('close', end);
  const { value: located, runsCommands, isTenant = false } = greeting;
  return answered({ session, located, runsCommands, isTenant });
}

function greetingOf(
  { url }: SshHost,
  { socket }: BridgeRequest,
  [, version, json = '']: readonly string[],
): BridgeGreeting {
  if (Number(version) !== BRIDGE_VERSION) {
    const reason = `the Idunn of ${url} speaks version ${version} of the bridge, this one speaks ${BRIDGE_VERSION}`;
    return { ok: false, refusal: remoteRefusal('host-version-mismatch', reason) };
  }
  const greeting = jsonOf(json) as BridgeGreeting | null | undefined;
  // An older bridge ignores the socket. It would act as the operator, or blame a missing fleet.
  if (socket !== undefined && greeting?.isTenant !== true) {
    const reason = `the Idunn of ${url} is too old for --socket with --host`;
    return { ok: false, refusal: remoteRefusal('host-version-mismatch', reason) };
  }
  if (greeting?.ok === true) return greeting;
  if (greeting?.ok === false) {
    return { ok: false, refusal: { ...greeting.refusal, reason: `on ${url}: ${greeting.refusal.reason}` } };
  }
  return { ok: false, refusal: remoteRefusal('host-answer-unexpected', `the greeting of ${url} cannot be read`) };
}
