import { access, constants, readFile } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { killGroup, type Outcome, OWN_GROUP, ok, parseJsonOrNull, refusal, refused } from '@idunn/kernel';
import { backgroundWork } from '@idunn/kernel/helper';
import { runToEnd } from '@idunn/kernel/programs';
import { z } from 'zod';

const LEAST_VERSION = [2, 20] as const;
/** Where the `docker` command looks for its plugins, after its configuration's directories. */
const PLUGIN_DIRECTORIES = ['/usr/local/lib', '/usr/local/libexec', '/usr/lib', '/usr/libexec'].map(
  (base) => `${base}/docker/cli-plugins`,
);
/** How many characters are kept from the end of each output stream. */
const OUTPUT_LIMIT = 16 * 1_024 ** 2;

export interface ComposeSettings {
  readonly socket: () => string;
  /** Docker's `config.json`, which has the machine's logins. */
  readonly configFile: string;
  /** The daemon's `PATH`, on which Compose finds credential helpers. */
  readonly path: string;
}

export interface ComposeCall {
  readonly args: readonly string[];
  /** The project's variables. Besides these, Compose gets only `PATH`, `DOCKER_HOST` and `DOCKER_CONFIG`. */
  readonly variables?: Readonly<Record<string, string>>;
  /** A directory that Compose takes for Docker's configuration, in place of the machine's. */
  readonly configDirectory?: string;
  readonly signal: AbortSignal;
  /** Gets the output of both streams as it comes. It may hold secrets. */
  readonly onOutput?: (text: string) => void;
}

export interface ProgramEnd {
  /** The exit code. It is `null` if the program was killed, and negative if it did not start. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** The machine's Docker Compose. It is started directly, because `docker` would first ask every plugin for its name. */
export class Compose {
  readonly #settings: ComposeSettings;
  #found: string | null = null;

  constructor(settings: ComposeSettings) {
    this.#settings = settings;
  }

  get configFile(): string {
    return this.#settings.configFile;
  }

  /** The program's path. Only a success is remembered, so Compose may be installed after a refusal. */
  async find(): Promise<Outcome<string>> {
    if (this.#found !== null && (await isExecutable(this.#found))) return ok(this.#found);
    const tooOld: string[] = [];
    for (const program of await this.#candidates('docker-compose')) {
      if (!(await isExecutable(program))) continue;
      const ended = await runInGroup([program, 'version', '--short'], {}, { signal: AbortSignal.timeout(60_000) });
      const version = ended.stdout.trim().replace(/^v/, '');
      const [major = 0, minor = 0] = version.split('.').map(Number);
      // Accept `dev`, because a build from source, such as conda-forge's, does not know its version.
      if (version === 'dev' || major > LEAST_VERSION[0] || (major === LEAST_VERSION[0] && minor >= LEAST_VERSION[1])) {
        this.#found = program;
        return ok(program);
      }
      tooOld.push(`${program} is version ${version || 'unknown'}`);
    }
    const needs = `Idunn needs Docker Compose ${LEAST_VERSION.join('.')} or newer`;
    return refused(refusal('compose-missing', `${needs}, and ${tooOld.join(', ') || 'this machine has none'}.`));
  }

  /**
   * Whether both Compose and buildx are installed. Without buildx, newer versions of Compose use the classic builder.
   */
  async hasBuildx(): Promise<boolean> {
    const found = await Promise.all((await this.#candidates('docker-buildx')).map(isExecutable));
    return found.includes(true) && (await this.find()).ok;
  }

  /** Runs Compose against Docker. A refusal means that Compose did not start; the caller judges the exit code. */
  async run({ args, variables, configDirectory, ...rest }: ComposeCall): Promise<Outcome<ProgramEnd>> {
    const program = await this.find();
    if (!program.ok) return program;
    const { socket, configFile, path } = this.#settings;
    const own = {
      PATH: path,
      DOCKER_HOST: `unix://${socket()}`,
      DOCKER_CONFIG: configDirectory ?? dirname(configFile),
    };
    return ok(await runInGroup([program.value, '--ansi', 'never', ...args], { ...variables, ...own }, rest));
  }

  async #candidates(name: string): Promise<readonly string[]> {
    const { configFile, path } = this.#settings;
    const text = await readFile(configFile, 'utf8').catch(() => '');
    const extra = z.object({ cliPluginsExtraDirs: z.array(z.string()) }).safeParse(parseJsonOrNull(text)).data;
    const directories = [
      ...(extra?.cliPluginsExtraDirs ?? []),
      join(dirname(configFile), 'cli-plugins'),
      ...PLUGIN_DIRECTORIES,
      ...path.split(delimiter).filter((directory) => directory.startsWith('/')),
    ];
    return directories.map((directory) => join(directory, name));
  }
}

const isExecutable = (file: string): Promise<boolean> =>
  access(file, constants.X_OK).then(
    () => true,
    () => false,
  );

/** Runs a program with exactly this environment, and with pipes: Debian's Compose takes `/dev/null` for a terminal. */
export async function runInGroup(
  [program, ...args]: readonly [string, ...string[]],
  env: Readonly<Record<string, string>>,
  { signal, onOutput }: Pick<ComposeCall, 'signal' | 'onOutput'>,
): Promise<ProgramEnd> {
  const output = { stdout: '', stderr: '' };
  const keep = (stream: keyof typeof output, text: string): void => {
    output[stream] = (output[stream] + text).slice(-OUTPUT_LIMIT);
    onOutput?.(text);
  };
  const { error, code } = await runToEnd(program, args, {
    cwd: '/',
    env,
    input: '',
    signal,
    // Newer versions of Compose build in a child, `buildx bake`, which must not outlive a cancelled build.
    ...OWN_GROUP,
    kill: killGroup,
    onSpawn: (child) => backgroundWork.getStore()?.addChild(child),
    onStdout: (text) => keep('stdout', text),
    onStderr: (text) => keep('stderr', text),
  });
  if (error?.errno !== undefined && !signal.aborted) output.stderr += error.message;
  return { code: error?.errno ?? code, ...output };
}
