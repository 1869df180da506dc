import { posix } from 'node:path';
import { DockerfileFault, expandWords, type Instruction, type Variables } from '@idunn/kernel/dockerfile';

export interface PreviewRules {
  /** The build arguments that every command gets. */
  readonly variables: readonly string[];
  /** Set if the engine's bind mounts are unsafe. Tells whether a path of the context may be mounted all the same. */
  readonly isSafeSource?: (path: string) => boolean;
}

interface FlagContext {
  readonly preview?: PreviewRules;
  /** Whether the builder gets the flag `--link`. */
  readonly keepsLinks?: boolean;
  readonly variables: Variables;
  /** Translates the value of a `from` flag into the container engine's name for it. */
  readonly source: (written: string) => string;
  readonly cacheScope: string;
  readonly hasHostNetwork: boolean;
  /**
   * Requests the secret with this id, and returns whether the runner has it. `variable` is set if the instruction wants
   * the secret in an environment variable.
   */
  readonly takeSecret: (id: string, variable?: { readonly name: string; readonly file: string }) => boolean;
}

/** An instruction that needs the machine's network, which the binding does not grant. */
export class NeedsNetwork extends DockerfileFault {}

/** The flags that reach nothing outside the build. */
const HARMLESS: Readonly<Record<string, readonly string[]>> = {
  COPY: ['chown', 'chmod', 'parents', 'exclude'],
  ADD: ['chown', 'chmod', 'checksum', 'exclude', 'keep-git-dir', 'unpack'],
  HEALTHCHECK: ['interval', 'timeout', 'start-period', 'retries'],
};
/** Flags that older container engines lack, and that do not change the image's files. */
const DROPPED = ['link', 'start-interval'];
const MOUNT_OPTIONS = new Set([
  'type',
  'from',
  'source',
  'src',
  'target',
  'dst',
  'destination',
  'id',
  'sharing',
  'mode',
  'uid',
  'gid',
  'size',
  'ro',
  'readonly',
  'rw',
  'readwrite',
]);
/** Allows no space, quote, comma or variable, so an engine cannot parse a further option out of the value. */
const PLAIN = /^[\w@%+:./*?~=-]*$/;

/** I11: returns an instruction's flags for the rewritten Dockerfile. Throws on a flag that Idunn does not know. */
export function flagsOf({ keyword, flags, text, line }: Instruction, context: FlagContext): readonly string[] {
  if (/^[^!-~]*--/.test(text)) throw new DockerfileFault(line, `${keyword} has a flag that cannot be read`);
  return flags.flatMap(({ name, value }) => {
    if (name === 'link' && context.keepsLinks && ['', 'true'].includes(value)) return '--link';
    if (DROPPED.includes(name)) return [];
    if (keyword === 'COPY' && name === 'from') return `--from=${context.source(value)}`;
    if (keyword === 'RUN' && name === 'mount') return mountOf(value, line, context);
    if (keyword === 'RUN' && name === 'network') {
      if (value === 'none') return '--network=none';
      if (value === 'default' || (value === 'host' && context.hasHostNetwork)) return [];
      if (value === 'host') throw new NeedsNetwork(line, 'RUN --network=host needs the network of this machine');
    }
    const plain = expandWords(value, context.variables, line).join(' ');
    // These flags take no sub-options, so their values may also contain commas, `!` and brackets.
    if (HARMLESS[keyword]?.includes(name) === true && PLAIN.test(plain.replaceAll(/[,![\]]/g, '')))
      return `--${name}${plain && `=${plain}`}`;
    throw new DockerfileFault(line, `${keyword} --${name}${value && `=${value}`} is not supported`);
  });
}

function mountOf(written: string, line: number, context: FlagContext): readonly string[] {
  const { variables, source, cacheScope } = context;
  const options = new Map([['type', 'bind']]);
  for (const [, name = '', value = ''] of written.matchAll(/([^,=]+)=?([^,]*)/g)) {
    options.set(name, name === 'from' ? source(value) : expandWords(value, variables, line).join(' '));
  }
  const type = options.get('type') ?? '';
  if (type === 'ssh' || (type === 'secret' && !placeSecret(options, context))) {
    // Without `required`, a builder that has no such secret mounts nothing.
    if ((options.get('required') ?? 'false') === 'false') return [];
    const name = variableFor(options.get('id') ?? '');
    const give = `add ${name} = { secret = "NAME" } to environment under [runner.dockerfile] in the binding`;
    throw new DockerfileFault(
      line,
      `RUN --mount=type=${type} is required; ${type === 'ssh' ? 'Idunn has none' : give}`,
    );
  }
  for (const [name, value] of options) {
    const isKnown = name === 'type' ? ['bind', 'cache', 'tmpfs', 'secret'].includes(value) : MOUNT_OPTIONS.has(name);
    if (isKnown && PLAIN.test(value) && !value.split('/').includes('..')) continue;
    throw new DockerfileFault(line, `RUN --mount with ${name}=${value} is not supported`);
  }
  // Drop a preview's cache mount, because the container engine would keep the cache after the preview is removed. The
  // files go into the layer instead.
  if (type === 'cache' && context.preview) return [];
  if (type === 'bind' && context.preview?.isSafeSource) makeSafe(options, context.preview.isSafeSource, line);
  if (type === 'cache') {
    const id = ['id', 'target', 'dst', 'destination'].map((name) => options.get(name)).find(Boolean) ?? '';
    options.set('id', `${cacheScope}-${id.replaceAll(/\W/g, '-')}`);
  }
  return [`--mount=${[...options].map(([name, value]) => (value === '' ? name : `${name}=${value}`)).join(',')}`];
}

function makeSafe(options: Map<string, string>, isSafeSource: (path: string) => boolean, line: number): void {
  const sources = ['source', 'src'].flatMap((name) => options.get(name) ?? []).filter((path) => !/^[./]$/.test(path));
  if (
    options.has('rw') ||
    options.has('readwrite') ||
    sources.some((path) => options.has('from') || !isSafeSource(path))
  ) {
    const what = 'a preview cannot mount a link, a part of a stage, or anything writable';
    throw new DockerfileFault(line, `before Podman 5.3.2, ${what}; use COPY, or upgrade Podman`);
  }
  options.set('ro', '').delete('readonly');
}

/** The runner's variable for the id of a secret mount. */
export const variableFor = (id: string): string => id.toUpperCase().replaceAll(/\W/g, '_');

/**
 * Rewrites the options of a secret mount. Returns false if there is no such secret. An `env` mount becomes a file
 * mount, because older builders lack `env`.
 */
function placeSecret(options: Map<string, string>, { takeSecret }: FlagContext): boolean {
  const [target, name] = [
    options.get('target') ?? options.get('dst') ?? options.get('destination'),
    options.get('env'),
  ];
  const id = options.get('id') ?? posix.basename(target ?? name ?? '');
  options.set('id', id);
  const isVariable = name !== undefined && /^\w+$/.test(name);
  if (!takeSecret(id, isVariable ? { name, file: target ?? `/run/secrets/${id}` } : undefined)) return false;
  if (isVariable) options.set('mode', '0444').delete('env');
  options.delete('required');
  return true;
}

/** Refuses instructions that could bypass the build's network: the container engine fetches `ADD`'s URLs itself. */
export function checkFetching({ keyword, text, line }: Instruction, hasHostNetwork: boolean): void {
  if (keyword === 'ONBUILD' && !isPlainTrigger(text)) {
    throw new DockerfileFault(line, 'ONBUILD is not supported with ADD, a flag or a here-document');
  }
  if (keyword === 'ADD' && !hasHostNetwork && /[:$\\]/.test(text)) {
    throw new NeedsNetwork(line, `ADD ${text} may fetch a URL`);
  }
}

/** An ONBUILD trigger runs without being rewritten, so it must not contain anything that names an image or a URL. */
export const isPlainTrigger = (text: string): boolean =>
  /^(?:RUN|COPY|ENV|ARG|WORKDIR|USER|LABEL|EXPOSE|VOLUME|CMD|ENTRYPOINT) +[\w./[$*]/i.test(text) && !/<<|\n/.test(text);
