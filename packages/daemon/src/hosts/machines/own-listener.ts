// Sets up the listener to which agents connect. If the operator has not written `[machines]` in fleet.toml, this writes
// it, with a generated certificate that the agents pin.
import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { isIPv6 } from 'node:net';
import { basename, join } from 'node:path';
import type { ConnectMachineRequest } from '@idunn/client';
import { addressOf, isLoopback, type MachinesSettings } from '@idunn/config';
import { withSetting } from '@idunn/config/toml';
import { placeholderCredentials } from '@idunn/drivers';
import { freePort } from '@idunn/init';
import { type Outcome, ok, refusal, refused, replaceFile } from '@idunn/kernel';
import { withPin } from '@idunn/machine';
import type { DaemonContext } from '../../core/context.ts';
import { changeFleetFile } from '../region/fleet-file.ts';
import { urlOf } from './listener.ts';

const FIRST_PORT = 7443;
/** One file holds the certificate and its key, so that no crash leaves one without the other. */
const PEM_FILE = 'agent-listener.pem';
const LINK_LOCAL = /^(?:fe80:|169\.254\.)/i;
const ANY_HOST = /^[0.:]+$/;
const CANDIDATES_LIMIT = 16;

/** Where agents may reach the daemon. `own` are the addresses of this machine's interfaces. */
export type DaemonAddresses = Pick<ConnectMachineRequest, 'address' | 'reachedAt'> & {
  readonly own: readonly string[];
};

const bracketed = (host: string): string => (isIPv6(host) ? `[${host}]` : host);
const isGenerated = ({ cert_file: file = '' }: MachinesSettings): boolean => basename(file) === PEM_FILE;

/**
 * The hosts at which an agent may reach the daemon, the likeliest first. Behind NAT no interface has the public
 * address, so `reachedAt`, the address that the laptop's ssh uses, comes first.
 */
function hostsOf({ address, reachedAt, own }: DaemonAddresses): readonly string[] {
  if (address !== undefined) return [address.host];
  const all = new Set([...(reachedAt === undefined ? [] : [reachedAt]), ...own]);
  return [...all].filter((host) => !isLoopback(host) && !LINK_LOCAL.test(host)).slice(0, CANDIDATES_LIMIT);
}

/**
 * Chooses a new listener's address and URL. It listens on all addresses, unless the operator has named one of this
 * machine's. Returns `null` if the machine has no usable address.
 */
export function newListener(addresses: DaemonAddresses, port: number): { listen: string; url: string } | null {
  const hosts = hostsOf(addresses);
  const [first] = hosts;
  if (first === undefined) return null;
  const isChosen = addresses.address !== undefined && [...addresses.own, '127.0.0.1'].includes(first);
  const host = isChosen ? first : [...hosts, ...hostsOf({ own: addresses.own })].some(isIPv6) ? '::' : '0.0.0.0';
  return { listen: `${bracketed(host)}:${port}`, url: `wss://${bracketed(first)}:${port}` };
}

/**
 * The URLs that a new agent tries, in order. Further hosts are added only with a generated certificate, because the
 * operator's own certificate is valid only for the configured URL.
 */
export function urlsToTry(settings: MachinesSettings, addresses: DaemonAddresses): string[] {
  const [configured, { address }] = [urlOf(settings), addresses];
  const urlAt = (host: string): string => {
    const url = new URL(configured);
    url.hostname = bracketed(host);
    if (address?.port !== undefined) url.port = String(address.port);
    return url.href;
  };
  if (address !== undefined) return [urlAt(address.host)];
  const isEverywhere = isGenerated(settings) && ANY_HOST.test(addressOf(settings.listen).host);
  return [...new Set([configured, ...(isEverywhere ? hostsOf(addresses).map(urlAt) : [])])];
}

/**
 * Whether the listener serves the requested address. An address that no interface has is accepted, because it may be
 * forwarded to the listener.
 */
function listensAt({ listen }: MachinesSettings, { address, own }: DaemonAddresses): boolean {
  const { host, port } = addressOf(listen);
  if (address === undefined) return true;
  return (
    (address.port ?? port) === port && (ANY_HOST.test(host) || address.host === host || !own.includes(address.host))
  );
}

/**
 * Makes sure that fleet.toml has a `[machines]` table. A table that the operator wrote stays. A generated one follows
 * `--address` until an agent has joined. A lost certificate is replaced, as on a restored server.
 */
export async function ensureListener(
  { fleet, directories, machines }: Pick<DaemonContext, 'fleet' | 'directories' | 'machines'>,
  addresses: DaemonAddresses,
): Promise<Outcome<MachinesSettings>> {
  const written = (await fleet.read()).fleet.machines;
  if (written !== undefined && !isGenerated(written)) return ok(written);

  const isInUse = machines.entries().some(({ publicKey, removed }) => publicKey !== null && removed === null);
  const fixed = isInUse || addresses.address === undefined ? written : undefined;
  if (fixed !== undefined && !listensAt(fixed, addresses)) {
    const reason = `The daemon listens on ${fixed.listen}, where other machines have joined.`;
    const remedy = 'Leave out --address. Or change [machines] in fleet.toml, and repeat idunn machine add for each.';
    return refused(refusal('hub-cannot-listen', reason, { remedy }));
  }

  const chosen = addresses.address?.port ?? (written && addressOf(written.listen).port);
  const port = chosen ?? (await freePort(join(fleet.directory, 'bindings'), FIRST_PORT));
  const place = fixed ?? newListener(addresses, port);
  if (place === null) {
    const remedy = 'Name the address at which the new machine reaches this one: --address HOST';
    return refused(refusal('machines-not-configured', 'The daemon’s machine has no network address.', { remedy }));
  }

  const file = join(directories.state, PEM_FILE);
  const pem = await certificateIn(file);
  if (!pem.ok) return pem;
  const url = withPin(urlOf(place), new X509Certificate(pem.value).fingerprint256);
  const settings = { listen: place.listen, url, cert_file: file, key_file: file };
  const change = await changeFleetFile(fleet.directory, (text) =>
    Object.entries(settings).reduce((all, [key, is]) => withSetting(all, 'machines', key, JSON.stringify(is)), text),
  );
  const changed = change.ok ? await change.value.write() : change;
  return changed.ok ? ok(settings) : changed;
}

async function certificateIn(file: string): Promise<Outcome<string>> {
  try {
    return ok(await readFile(file, 'utf8'));
  } catch (error) {
    // A new certificate locks every agent out, so only a missing file gets one.
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') return refused(refusal('files-unusable', String(error)));
  }
  const { cert, key } = placeholderCredentials('Idunn');
  const saved = await replaceFile(file, cert + key);
  return saved.kind === 'failed' ? refused(refusal('files-unusable', saved.because)) : ok(cert + key);
}
