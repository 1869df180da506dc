import { dirname, join } from 'node:path';
import {
  type HostInterpreter,
  type ImageProgram,
  type LaunchContract,
  type LaunchProgram,
  type LaunchValue,
  packagedOf,
  type SealedInterpreter,
  type StateContract,
} from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import type { Activation } from '@idunn/readiness';
import { endpointSocketIn } from './activation-directory.ts';

/** The command line, environment and directory of one activation. */
export interface LaunchWords {
  readonly argv: readonly [string, ...string[]];
  readonly environment: Readonly<Record<string, string>>;
  /** The packaged entry of an interpreted program; `null` for a packaged executable. */
  readonly entry: string | null;
  readonly cwd: string;
  /** Set for a start script that ends in `exec`. */
  readonly becomes?: BecomingWords;
}

/** The program that a start script runs with `exec`. The script chooses the remaining arguments. */
export interface BecomingWords {
  /** An interpreter, or the packaged file itself. */
  readonly program: string;
  readonly file: string;
  /** A module name that stands in argv instead of the file. */
  readonly module?: string;
}

export interface LaunchInput {
  readonly launch: LaunchContract;
  readonly state: StateContract | null;
  readonly activation: Activation;
  readonly activationDirectory: string;
  /** Absolute path of a file of the sealed release's artifact; an empty path names the artifact itself. */
  readonly artifactFile: (artifact: string, path: string) => string;
  /** Compiled files that replace sealed ones in the command line, keyed by `ARTIFACT/PATH`. */
  readonly compiled?: Readonly<Record<string, string>>;
}

const IS_ROOT = process.geteuid?.() === 0;
/**
 * Keeps Python from writing `__pycache__`. Root ignores file modes, so those writes would alter the release (I2), and
 * any script may start Python. PYTHONPYCACHEPREFIX is not used: Python would then ignore all existing compiled files,
 * even those of its standard library.
 */
const NO_BYTECODE = { PYTHONDONTWRITEBYTECODE: '1' } as const;

/** Fills the placeholders of argv and environment. Pure; refuses a placeholder that has no value here. */
export function launchWords(context: LaunchInput): Outcome<LaunchWords> {
  const { program, becomes } = context.launch;
  const head = program.kind === 'image' ? ok(imageHead(program, context)) : packagedHead(program, context);
  if (!head.ok) return head;
  const tail = fillWords(context.launch.args, context);
  if (!tail.ok) return tail;
  const environment: Record<string, string> = {};
  for (const [name, value] of Object.entries(context.launch.environment)) {
    const word = fillWord(value, context);
    if (!word.ok) return word;
    environment[name] = word.value;
  }
  return ok({
    argv: [...head.value.argv, ...tail.value],
    environment: {
      ...(IS_ROOT && context.launch.identity === undefined && NO_BYTECODE),
      ...environment,
      IDUNN_ACTIVATION: context.activation.activation,
      IDUNN_ACTIVATION_DIRECTORY: context.activationDirectory,
    },
    entry: (becomes ?? program).kind === 'interpreter' ? packagedFile(becomes ?? program, context) : null,
    cwd: head.value.cwd,
    ...(becomes === undefined ? {} : { becomes: becomingWords(becomes, context) }),
  });
}

type Head = Pick<LaunchWords, 'argv' | 'cwd'>;

/** The first argument is the image's name or archive. The manager replaces it with the image's own command. */
const imageHead = (program: ImageProgram, context: LaunchInput): Head => ({
  argv: [typeof program.image === 'string' ? program.image : packagedFile(program, context)],
  cwd: '/',
});

function packagedHead(program: Exclude<LaunchProgram, ImageProgram>, context: LaunchInput): Outcome<Head> {
  const { cwd } = context.launch;
  const file = packagedFile(program, context);
  const { artifact, path } = program.kind === 'artifact' ? program : program.entry;
  const root = context.artifactFile(artifact, cwd?.artifact === artifact ? cwd.path : '');
  const interpreterArgs = fillWords(program.kind === 'artifact' ? [] : (program.args ?? []), context);
  if (!interpreterArgs.ok) return interpreterArgs;
  const entryFile = context.compiled?.[`${artifact}/${path}`] ?? file;
  const argv: Head['argv'] =
    program.kind === 'artifact'
      ? [file]
      : [interpreterFile(program, context.artifactFile), ...interpreterArgs.value, program.module ?? entryFile];
  return ok({ argv, cwd: root === file ? dirname(file) : root });
}

function packagedFile(program: LaunchProgram, { artifactFile }: LaunchInput): string {
  const { artifact = '', path = '' } = packagedOf(program) ?? {};
  return artifactFile(artifact, path);
}

function becomingWords(program: LaunchProgram, context: LaunchInput): BecomingWords {
  const file = packagedFile(program, context);
  if (program.kind !== 'interpreter') return { program: file, file };
  const { module } = program;
  const moduleField = module === undefined ? {} : { module };
  return { program: interpreterFile(program, context.artifactFile), file, ...moduleField };
}

const interpreterFile = (program: HostInterpreter | SealedInterpreter, artifactFile: LaunchInput['artifactFile']) =>
  program.origin === 'host' ? program.path : artifactFile(program.artifact, '');

export function fillWords(values: readonly LaunchValue[], context: LaunchInput): Outcome<readonly string[]> {
  const words: string[] = [];
  for (const value of values) {
    const word = fillWord(value, context);
    if (!word.ok) return word;
    words.push(word.value);
  }
  return ok(words);
}

/** Fills the placeholders in one argument or variable. */
function fillWord(value: LaunchValue, context: LaunchInput): Outcome<string> {
  if ('literal' in value) return ok(value.literal);
  if ('parts' in value) {
    const parts = fillWords(value.parts, context);
    return parts.ok ? ok(parts.value.join('')) : parts;
  }
  const word = slotValue(value.slot, context);
  return word === null
    ? refused(refusal('launch-slot-unknown', `The launch slot ${value.slot} cannot be filled here.`))
    : ok(word);
}

function slotValue(slot: string, context: LaunchInput): string | null {
  const { state, activation, activationDirectory, artifactFile, compiled } = context;
  const [name, id] = splitOnce(slot, ':');
  switch (name) {
    case 'state-path': {
      const store = state?.stores.find((candidate) => candidate.id === id);
      return state === null || store === undefined ? null : join(state.root, store.path);
    }
    case 'state-root':
      return state?.root ?? null;
    case 'endpoint-port':
      return activation.endpoint === null ? null : String(activation.endpoint.port);
    case 'endpoint-host':
      return activation.endpoint?.host ?? null;
    case 'endpoint-socket':
      return endpointSocketIn(activationDirectory);
    case 'activation-directory':
      return activationDirectory;
    case 'secret-directory':
      return join(activationDirectory, 'secrets');
    case 'secret-file':
      return join(activationDirectory, 'secrets', id);
    case 'artifact': {
      const [artifact, path] = splitOnce(id, '/');
      return artifact === '' ? null : (compiled?.[`${artifact}/${path}`] ?? artifactFile(artifact, path));
    }
    default:
      return null;
  }
}

function splitOnce(text: string, separator: string): readonly [string, string] {
  const at = text.indexOf(separator);
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}
