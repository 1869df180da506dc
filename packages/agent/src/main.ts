import { resolve } from 'node:path';
import { inspect } from 'node:util';
import type { HostSystem } from '@idunn/host';
import { linuxSystem } from '@idunn/host';
import { ON_WINDOWS, randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { isCollectedHandle, ownVersion } from '@idunn/kernel/helper';
import { agentProgram } from './program.ts';

const version = ownVersion();

// Tighten the inherited umask, so that other users cannot write to files of the agent or its programs.
process.umask(process.umask(0o077) | 0o022);
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
process.on('SIGHUP', () => undefined);
process.on('uncaughtException', (error) => {
  process.stderr.write(`${inspect(error)}\n`);
  if (!isCollectedHandle(error)) process.exit(1);
});

const folder = resolve(process.argv[1] ?? '.');

/** Checks for koffi first, because on Windows even the clock needs it. */
async function windows(): Promise<HostSystem> {
  const { lacksKoffi, windowsSystem } = await import('@idunn/host/windows');
  const lack = lacksKoffi(folder);
  if (lack === null) return windowsSystem(process.env);
  process.stderr.write(`${lack.code}: ${lack.reason}\nwhat to do: ${lack.remedy}\n`);
  return process.exit(3);
}

const system = ON_WINDOWS ? await windows() : linuxSystem(process.env);
await agentProgram(
  { version, system, environment: process.env, clock: systemClock(), timers: systemTimers, ids: randomIds },
  {
    folder,
    out: (line) => void process.stdout.write(`${line}\n`),
    err: (line) => void process.stderr.write(`${line}\n`),
    stopped: () => new Promise((stop) => void process.on('SIGTERM', stop).on('SIGINT', stop)),
    exit: (status) => process.exit(status),
  },
).parseAsync();
