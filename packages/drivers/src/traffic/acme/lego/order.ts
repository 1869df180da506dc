import { join } from 'node:path';
import type { AcmeAuthority } from '@idunn/config';
import { type Clock, messageOf, NETWORK_VARIABLES } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { runToEnd } from '@idunn/kernel/programs';
import { openMirrors } from '@idunn/release';
import { makeDirectory, namesIn, readIfThere } from '@idunn/system/files';
import { OrderError } from '../problems.ts';
import { AcmeStore, certificateIn, certificateText } from '../store.ts';
import { installLego } from './install.ts';
import { errorOfLego } from './output.ts';

const OUTPUT_LIMIT_CHARACTERS = 262_144;

export interface WildcardOrder {
  readonly authority: AcmeAuthority;
  /** Such as `*.example.org`. */
  readonly name: string;
  /** lego's code for the DNS provider. */
  readonly provider: string;
  /** These become lego's environment, so the caller must have checked their names. */
  readonly credentials: Readonly<Record<string, string>>;
  /** Further variables, which are not secret. */
  readonly settings: Readonly<Record<string, string>>;
  /** The operator's own lego, with further options. If it is empty, Idunn downloads one. */
  readonly lego: readonly string[];
}

interface LegoSite {
  readonly state: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly signal: AbortSignal;
}

/** The directory with lego's account for one wildcard name. */
export const legoHome = (state: string, name: string): string => join(state, 'acme', 'lego', name.replace('*', '_'));

/** Obtains and stores a wildcard's certificate by DNS-01, or throws. */
export async function obtainWildcard(order: WildcardOrder, site: LegoSite): Promise<void> {
  const program = order.lego[0] ?? (await downloadedLego(site));
  const home = legoHome(site.state, order.name);
  await makeDirectory(home);
  const run = (argv: readonly string[]): Promise<string> => runLego(program, argv, order, site);
  // Detect the version from the help text, because Debian's build calls its version "dev". From version 5 on, options
  // such as `--domains` belong to the command `run`.
  const major = (await run(['--help'])).includes('--domains') ? 4 : 5;
  const path = join(home, `v${major}`);
  const results = join(path, 'certificates');
  // Delete earlier results, because Idunn decides when to renew. If lego found a certificate, it would decide itself.
  await removeTree(results);
  await run(argumentsOf(order, major, path));
  await storeResult(results, order, site);
  await removeTree(results);
}

async function downloadedLego({ state, signal }: LegoSite): Promise<string> {
  try {
    const mirrors = await openMirrors(process.env, signal);
    return await installLego(join(state, 'acme', 'lego'), mirrors.get);
  } catch (error) {
    const reason = `Idunn could not install lego, which orders the certificate: ${messageOf(error)}.`;
    throw new OrderError('certificate-authority-unreachable', reason);
  }
}

function argumentsOf({ authority, name, provider, lego }: WildcardOrder, major: 4 | 5, path: string): string[] {
  if (major === 4 && authority.contact === null) {
    throw new OrderError('acme-not-configured', `${lego[0]} needs an e-mail address in acme.contact of fleet.toml.`);
  }
  const options = [
    '--accept-tos',
    `--server=${authority.directory}`,
    ...(authority.contact === null ? [] : [`--email=${authority.contact}`]),
    `--path=${path}`,
    `--domains=${name}`,
    `--dns=${provider}`,
    ...lego.slice(1),
  ];
  if (major === 4) return [...options, 'run'];
  // Skip lego's check through the machine's resolver, which may long remember that the record was missing. The
  // certificate authority asks the zone's own servers.
  return ['--log.format=json', 'run', '--dns.propagation.disable-rns', ...options];
}

/** Runs lego and returns its output. If the daemon dies, the closed pipe ends lego at its next line of output. */
async function runLego(
  program: string,
  argv: readonly string[],
  order: WildcardOrder,
  site: LegoSite,
): Promise<string> {
  const cwd = legoHome(site.state, order.name);
  const env = {
    ...order.settings,
    ...order.credentials,
    ...Object.fromEntries(NETWORK_VARIABLES.map((name) => [name, process.env[name]])),
    HOME: cwd,
    LEGO_CA_CERTIFICATES: order.authority.caFile ?? undefined,
  };
  const { signal, clock } = site;
  let output = '';
  const keep = (text: string): void => {
    output = (output + text).slice(-OUTPUT_LIMIT_CHARACTERS);
  };
  const { error } = await runToEnd(program, argv, {
    cwd,
    env,
    signal,
    kill: 'SIGKILL',
    stdio: ['ignore', 'pipe', 'pipe'],
    onStdout: keep,
    onStderr: keep,
  });
  if (error === null) return output;
  if (error.errno !== undefined) keep(error.message);
  else if (signal.aborted) keep('The operation was aborted');
  throw errorOfLego(output, order.credentials, clock.wallMs());
}

async function storeResult(results: string, { name, authority }: WildcardOrder, site: LegoSite): Promise<void> {
  const stem = (await namesIn(results)).find((one) => one.endsWith('.key'))?.slice(0, -'.key'.length) ?? name;
  const [key, chain] = await Promise.all(['key', 'crt'].map((kind) => readIfThere(join(results, `${stem}.${kind}`))));
  const atMs = site.clock.wallMs();
  const text = certificateText({ directory: authority.directory, challenge: 'dns-01', atMs }, key ?? '', chain ?? '');
  const store = new AcmeStore(site.state);
  const { certificate: file } = store.filesOf(name);
  if ((certificateIn(file, name, text)?.expiresAtMs ?? 0) <= atMs) {
    throw new OrderError('certificate-refused', `lego ended without a valid certificate for ${name}.`);
  }
  await store.write(file, text);
}
