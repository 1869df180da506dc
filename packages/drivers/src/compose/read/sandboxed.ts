// Runs Compose in a sandbox with only the project's files, because it reads any file that a repository names (I11).
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { realpath } from 'node:fs/promises';
import type { Writable } from 'node:stream';
import { killGroup, messageOf, type Outcome, ok, refusal, refused } from '@idunn/kernel';
import {
  covers,
  type Mount,
  NO_CAPABILITIES,
  OWN_PROC_AND_DEV,
  readOnly,
  sandboxCommand,
  separated,
  systemView,
  whyUnable,
} from '@idunn/system';
import type { ComposeContext } from '../context.ts';
import { HOME_PATH, TREE_PATH } from '../names.ts';
import type { ProgramEnd } from '../program.ts';
import { treeMounts } from './tree.ts';

const PROGRAM = '/.idunn/docker-compose';
/** A large real project takes half a second. Unlike a deadline, CPU time does not depend on the machine's load. */
const CPU_LIMIT_SECONDS = 5;
const MEMORY_LIMIT_BYTES = 512 * 1_024 ** 2;
const OUTPUT_LIMIT_CHARACTERS = 8 * 1_024 ** 2;
const DEADLINE_MS = 120_000;
const FIRST_FILE_DESCRIPTOR = 3;
const PACKAGED = ['/usr/bin', '/usr/lib', '/usr/lib64'];

export type ReadingContext = Pick<ComposeContext, 'fleet' | 'compose' | 'bubblewrap' | 'hidden' | 'secrets'>;

export interface SandboxedCall {
  readonly tree: string;
  readonly args: readonly string[];
  /** More files, by their absolute path in the sandbox. They pass through pipes, so no secret reaches a disk. */
  readonly files: ReadonlyMap<string, Buffer>;
}

/** Runs Compose without an engine and without a network. The caller judges an ordinary failure. */
export async function runSandboxed(
  context: Omit<ReadingContext, 'fleet' | 'secrets'>,
  { tree, args, files }: SandboxedCall,
  signal: AbortSignal,
): Promise<Outcome<ProgramEnd>> {
  const bubblewrap = context.bubblewrap();
  if (bubblewrap === null) {
    const remedy = 'Install bubblewrap, for example with apt-get install bubblewrap.';
    return refused(refusal('bubblewrap-missing', 'Compose reads a project only in a sandbox.', { remedy }));
  }
  const program = await context.compose.find();
  if (!program.ok) return program;
  const [system, paths] = [await packagedView(), [...files.keys()]];
  const mounts: readonly Mount[] = [
    ...system,
    ...(await covers(system, context.hidden())),
    ...OWN_PROC_AND_DEV,
    readOnly(PROGRAM, await realpath(program.value)),
    ...treeMounts(tree, paths),
    ...paths.map((destination, at): Mount => ({ kind: 'text', descriptor: FIRST_FILE_DESCRIPTOR + at, destination })),
  ];
  const sandbox = sandboxCommand(bubblewrap, { ...separated(), capabilities: NO_CAPABILITIES, mounts, cwd: TREE_PATH });
  const limits = ['prlimit', `--cpu=${CPU_LIMIT_SECONDS}`, `--data=${MEMORY_LIMIT_BYTES}`, '--core=0'];
  const stop = AbortSignal.any([signal, AbortSignal.timeout(DEADLINE_MS)]);
  const ended = await run([...sandbox, ...limits, PROGRAM, '--ansi', 'never', ...args], [...files.values()], stop);
  if (signal.aborted) return refused(refusal('work-aborted', 'Reading the compose files was withdrawn.'));
  if (/^(?:bwrap|prlimit): /.test(ended.stderr))
    return refused(await whyUnable(bubblewrap, process.getuid?.() ?? 0, ended.stderr));
  return isPastLimit(ended) ? refused(pastLimit()) : ok(ended);
}

/** The system with only what starts Compose. People keep apps and their settings in /usr/local and /usr/share. */
const packagedView = async () =>
  (await systemView()).flatMap((mount) =>
    mount.destination === '/usr' ? PACKAGED.filter((path) => existsSync(path)).map((path) => readOnly(path)) : mount,
  );

/** Bubblewrap reports a signal as 128 plus its number. Go's runtime exits with 2 when it gets no memory. */
const isPastLimit = ({ code, stderr }: ProgramEnd): boolean =>
  code === null || code > 128 || (code === 2 && /^(?:fatal error|runtime): /m.test(stderr));

const pastLimit = () =>
  refusal(
    'compose-invalid',
    `Compose did not read the project within ${CPU_LIMIT_SECONDS} s of CPU time, ` +
      `${MEMORY_LIMIT_BYTES / 1_024 ** 2} MiB of memory and ${OUTPUT_LIMIT_CHARACTERS / 1_024 ** 2} MiB of output.`,
    { remedy: 'Look for aliases, include or extends that repeat each other, and flatten them.' },
  );

function run([program, ...args]: readonly [string, ...string[]], files: readonly Buffer[], signal: AbortSignal) {
  return new Promise<ProgramEnd>((resolve) => {
    // The project's variables go in a file. In the environment, LD_PRELOAD or DOCKER_HOST would affect these programs.
    const env = { HOME: HOME_PATH, PWD: TREE_PATH };
    const stdio = Array.from({ length: FIRST_FILE_DESCRIPTOR + files.length }, () => 'pipe' as const);
    const child = spawn(program, args, { cwd: '/', env, stdio, detached: true });
    const output = { stdout: '', stderr: '' };
    const kill = (): void => {
      // The pid names the process group only until the child is reaped (F12).
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) killGroup(child);
    };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name]?.setEncoding('utf8').on('data', (text: string) => {
        if (output[name].length > OUTPUT_LIMIT_CHARACTERS) kill();
        else output[name] += text;
      });
    }
    child.stdin?.on('error', () => {}).end();
    for (const [at, bytes] of files.entries())
      (child.stdio[FIRST_FILE_DESCRIPTOR + at] as Writable).on('error', () => {}).end(bytes);
    signal.addEventListener('abort', kill);
    if (signal.aborted) kill();
    child.on('error', (error) => {
      output.stderr = `bwrap: ${messageOf(error)}`;
    });
    child.on('close', (code) => {
      signal.removeEventListener('abort', kill);
      resolve({ code: output.stdout.length > OUTPUT_LIMIT_CHARACTERS ? null : code, ...output });
    });
  });
}
