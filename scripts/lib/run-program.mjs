import { spawn } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { ROOT } from './root.mjs';

/** Most output that is kept of one program; the end of it is what tells why it failed. */
const MAX_OUTPUT_BYTES = 256 * 1024;
/** A program that prints nothing for so long is stuck: longer than one test may take, and than any build. */
const SILENCE_MS = 10 * 60_000;
/** How long a stuck program may take to end by itself. */
const GRACE_MS = 5_000;

/** @type {Set<number>} Process groups that run at this moment. */
const running = new Set();

/** Ends everything that was started here: called when verify itself is told to stop. */
export function endAll() {
  for (const group of running) signalGroup(group, 'SIGKILL');
}

/**
 * Runs a program by argv in a process group of its own, so that one that is stuck is ended with all that it started.
 *
 * @param {readonly string[]} argv
 * @returns {Promise<{ ok: boolean, stuck: boolean, output: string, stdout: string }>}
 */
export function runProgram([program = '', ...args]) {
  return new Promise((resolve) => {
    const child = spawn(program, args, {
      cwd: ROOT,
      detached: true,
      env: {
        ...process.env,
        PATH: `${join(ROOT, 'node_modules/.bin')}${delimiter}${process.env.PATH}`,
        NODE_OPTIONS: '',
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    const kept = { output: '', stdout: '' };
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
    const group = child.pid;
    if (group !== undefined) running.add(group);
    const silence = setTimeout(() => {
      stuck = true;
      signalGroup(group, 'SIGTERM');
      setTimeout(() => signalGroup(group, 'SIGKILL'), GRACE_MS).unref();
    }, SILENCE_MS);
    const end = (ok) => {
      clearTimeout(silence);
      // What the program left behind would disturb the next one.
      signalGroup(group, 'SIGKILL');
      running.delete(group);
      resolve({ ok: ok && !stuck, stuck, ...kept });
    };
    child.once('error', (error) => {
      keep('output', `${error.message}\n`);
      end(false);
    });
    child.once('close', (code) => end(code === 0));
  });
}

function signalGroup(group, signal) {
  try {
    if (group !== undefined) process.kill(-group, signal);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}
