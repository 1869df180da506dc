// @ts-check
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { ROOT } from './root.mjs';

/** Most output that is kept of one program; the end of it is what tells why it failed. */
const MAX_OUTPUT_BYTES = 256 * 1024;
/** A program that prints nothing for so long is stuck: longer than one test may take, and than any build. */
const SILENCE_MS = 15 * 60_000;
/** How long a stuck program may take to end by itself. */
const GRACE_MS = 5_000;

/** @typedef {{ group: number | undefined, mark: string, exited: Promise<unknown> }} Running */

/** @type {Set<Running>} */
const running = new Set();
let isEnding = false;

/** Ends everything that was started here. From then on no program starts, and none returns a result. */
export async function endAll() {
  isEnding = true;
  await Promise.all([...running].map(endWithDescendants));
}

/**
 * Runs a program by argv in a process group of its own, so that one that is stuck is ended with all that it started.
 *
 * @param {readonly string[]} argv
 * @returns {Promise<{ ok: boolean, stuck: boolean, output: string, stdout: string }>}
 */
export function runProgram([program = '', ...args]) {
  return new Promise((resolve) => {
    if (isEnding) return;
    // A directory that does not exist. A detached daemon keeps PATH, and few other variables.
    const mark = `/verify-job-${randomUUID()}`;
    const child = spawn(program, args, {
      cwd: ROOT,
      detached: true,
      env: {
        ...process.env,
        PATH: [join(ROOT, 'node_modules/.bin'), process.env['PATH'], mark].join(delimiter),
        NODE_OPTIONS: '',
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const kept = { output: '', stdout: '' };
    /** @type {(name: keyof typeof kept, chunk: string) => void} */
    const keep = (name, chunk) => {
      silence.refresh();
      kept[name] = (kept[name] + chunk).slice(-MAX_OUTPUT_BYTES);
    };
    child.stdout.setEncoding('utf8').on('data', (chunk) => {
      keep('output', chunk);
      keep('stdout', chunk);
    });
    child.stderr.setEncoding('utf8').on('data', (chunk) => keep('output', chunk));

    let stuck = false;
    const own = { group: child.pid, mark, exited: new Promise((exited) => child.once('exit', exited)) };
    running.add(own);
    const silence = setTimeout(() => {
      stuck = true;
      void endWithDescendants(own);
    }, SILENCE_MS);
    /** @param {boolean} ok */
    const end = (ok) => {
      clearTimeout(silence);
      // What the program left behind would disturb the next one.
      if (child.pid !== undefined) signal(-child.pid, 'SIGKILL');
      running.delete(own);
      if (!isEnding) resolve({ ok: ok && !stuck, stuck, ...kept });
    };
    child.once('error', (error) => {
      keep('output', `${error.message}\n`);
      end(false);
    });
    child.once('exit', () => {
      // A process that it left behind may hold the pipes open for ever.
      setTimeout(() => [child.stdout, child.stderr].map((pipe) => pipe.destroy()), GRACE_MS).unref();
    });
    child.once('close', (code) => end(code === 0));
  });
}

/**
 * The daemons of a test leave its process group, and would keep their ports. So they are found by the job's mark in
 * their environment, and the programs that they start by their parents.
 *
 * @param {Running} job
 */
async function endWithDescendants({ group, mark, exited }) {
  if (group === undefined) return;
  /** @type {Map<number, string | undefined>} */
  const family = new Map();
  const addDescendants = () => {
    const now = processes();
    const found = now.filter((one) => family.get(one.pid) === one.startTime || one.environment.includes(mark));
    // What is added meanwhile is walked too.
    for (const { pid } of found) found.push(...now.filter((one) => one.parent === pid && !found.includes(one)));
    for (const { pid, startTime } of found) family.set(pid, startTime);
    return found;
  };
  addDescendants();
  signal(-group, 'SIGTERM');
  await Promise.race([exited, pause(GRACE_MS, null, { ref: false })]);
  for (const { pid } of addDescendants()) signal(pid, 'SIGKILL');
}

/** The start time tells a process from a later one with its id. */
const processes = () =>
  readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .flatMap((name) => {
      try {
        const stat = readFileSync(`/proc/${name}/stat`, 'utf8');
        const environment = readFileSync(`/proc/${name}/environ`, 'latin1');
        const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
        return { pid: Number(name), parent: Number(fields[1]), startTime: fields[19], environment };
      } catch {
        return []; // It has ended, or it belongs to another user.
      }
    });

/** @type {(pid: number, name: NodeJS.Signals) => void} A negative `pid` names a process group. */
function signal(pid, name) {
  try {
    process.kill(pid, name);
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code !== 'ESRCH') throw error;
  }
}
