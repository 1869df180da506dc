import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { realMachine } from '@idunn/workload/attending';
import type { ProbeResult } from './model/reading.ts';
import { type CommandProbe, probeCommand } from './probes/command.ts';

/**
 * Runs inside a service's container, unit or allocation. For each connection it runs the probe command and replies with
 * the result. It reads nothing from a client, so no client can choose the command. Argument: the launcher's orders.
 */
const { probe } = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as {
  readonly probe: Required<CommandProbe> & { readonly timeoutMs: number };
};
let running: Promise<ProbeResult> | null = null;

// Exit normally on SIGTERM. The service is this process's parent, and PostgreSQL treats a child that dies of a signal
// as a crash.
process.on('SIGTERM', () => process.exit(0));
// Ignore these signals, because a service may send them to its whole process group to reload its workers.
for (const name of ['SIGHUP', 'SIGUSR1', 'SIGUSR2'] as const) process.on(name, () => {});

createServer((client) => {
  client.on('error', () => {}).resume();
  running ??= probeCommand(probe, probe.timeoutMs, realMachine).finally(() => {
    running = null;
  });
  void running.then((result) => client.end(JSON.stringify(result)));
}).listen(probe.socket);
