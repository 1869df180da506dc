import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { InspectedProcess } from '@idunn/authority';
import { processes } from './processes.ts';
import type { CopyObservations } from './rule.ts';

const RUNS: InspectedProcess = { name: 'bot', ranMs: 11_000 };
const exits = (line: string, isRepeated = true): InspectedProcess => ({
  name: 'bot',
  ranMs: 4_000,
  exit: { how: 'exited with code 0', isRepeated, lastLines: [line] },
});
const observed = (candidate: InspectedProcess, live?: InspectedProcess): CopyObservations => ({
  target: 'shop',
  pages: [],
  candidate: { processes: [candidate] },
  live: live && { processes: [live] },
});
const severities = (seen: CopyObservations): string[] => processes.judge(seen).findings.map(({ severity }) => severity);

test('an exit that recurs stops the deployment, if the live version outlasts it', () => {
  const seen = observed(exits('no such module'), RUNS);
  assert.deepEqual(processes.suspicion?.(seen)?.measures?.processes?.suspects, { bot: 11_000 });
  const [finding] = processes.judge(seen).findings;
  assert.deepEqual([finding?.severity, finding?.lastLines], ['stop', ['no such module']]);
  assert.match(finding?.text ?? '', /bot exited with code 0 after 4 s/);
});

test('an exit is no finding if the live version exits on a copy too', () => {
  const { findings, covered } = processes.judge(observed(exits('timeout'), exits('timeout', false)));
  assert.deepEqual(findings, []);
  assert.match(covered ?? '', /bot cannot run on a copy/);
});

test('an exit only warns if the network may be the cause, or the live version was not compared', () => {
  assert.deepEqual(severities(observed(exits('getaddrinfo ENOTFOUND discord.com'), RUNS)), ['warning']);
  assert.deepEqual(severities(observed(exits('no such module'))), ['warning']);
});

test('the live version is not started for a process that runs, or that got no second start', () => {
  for (const one of [RUNS, exits('bad address', false)]) {
    assert.equal(processes.suspicion?.(observed(one)), null);
    assert.deepEqual(severities(observed(one)), []);
  }
});
