import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { makeFleet } from './lib/fleet.ts';

const TASKSET = '/usr/bin/taskset';
const BUSY_PROGRAMS = 4;
const skip = !existsSync(TASKSET) && 'it needs taskset';

/** At `nice` 10 beside the busy programs, these two seconds of CPU would take over ten times the step's limit. */
const buildOn = (core: string): string => `import { execFileSync } from 'node:child_process';
execFileSync('${TASKSET}', ['-apc', '${core}', String(process.pid)]);
while (process.cpuUsage().user + process.cpuUsage().system < 2e6);
await import('./build.mjs');`;

test('a build on a busy core gets CPU, and its waiting counts against no time limit', { skip }, async (t) => {
  const [, core = '0'] = /^Cpus_allowed_list:.*\b(\d+)$/m.exec(readFileSync('/proc/self/status', 'utf8')) ?? [];
  const fleet = await makeFleet(t);
  await fleet.commit({ 'slow.mjs': buildOn(core) });
  await fleet.edit('deployment/idunn/recipe.toml', (text) =>
    text.replace('"build.mjs"]\ntimeout_ms = 60_000', '"slow.mjs"]\ntimeout_ms = 6_000').replace('--test', '--version'),
  );
  await fleet.bind((text) => `${text}\n[deadlines]\nseal_ms = 15_000\n`);
  await fleet.daemon();
  for (let count = 0; count < BUSY_PROGRAMS; count += 1) {
    // Each has a session of its own, as a service has, and ends with this process at the latest.
    const spin = ['-c', core, 'sh', '-c', 'while kill -0 $PPID; do :; done'];
    const busy = spawn(TASKSET, spin, { detached: true, stdio: 'ignore' });
    t.after(() => void busy.kill('SIGKILL'));
  }
  const { code, out, err } = await fleet.idunn('up', 'ghostlight', '--plain');
  assert.equal(code, 0, out + err);
  assert.match(out + err, /The build waits for CPU/);
});
