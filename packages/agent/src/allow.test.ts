import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Plan } from '@idunn/config';
import { linuxSystem } from '@idunn/host';
import { randomIds, systemClock, systemTimers } from '@idunn/kernel';
import { allow } from './allow.ts';
import { Grants, needsOf } from './grants.ts';
import { openHome } from './home.ts';

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
const { launch } = JSON.parse(read('../../release/src/golden/plan-v1.json')) as Plan;
const EXAMPLE = read('../folder/agent.example.toml');
const PROJECT = { files: [], profiles: [], untracked: {}, website: null, services: [], ports: [], changes: [] };

function fileOf(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'idunn-allow-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return join(directory, 'agent.toml');
}

function whyNot(file: string, target: string | undefined, grants: string[]) {
  const edges = { version: '0', system: linuxSystem({}), environment: {}, clock: systemClock() };
  const home = openHome(file, { ...edges, timers: systemTimers, ids: randomIds });
  assert.ok(home.ok);
  const needs = needsOf({ target, launch: { ...launch, manager: { ...PROJECT, driver: 'compose', grants } } });
  return new Grants(home.value).whyNot('raven', { ...needs, programs: [] });
}

test('the printed command grants what one project lacks, and keeps the comments', async (t) => {
  const file = fileOf(t);
  writeFileSync(file, EXAMPLE);
  const grants = ['root', 'privileged', `host-path:/srv/a,b's "$HOME"`];
  const option = whyNot(file, 'shop', grants)?.remedy.split(' --allow ')[1];
  const words = execFileSync('sh', ['-c', `printf '%s\\n' ${option}`], { encoding: 'utf8' })
    .trimEnd()
    .split('\n');
  assert.ok((await allow(file, [...words, 'targets=constructor'])).ok);
  assert.equal(whyNot(file, 'shop', grants), null);
  assert.equal(whyNot(file, undefined, grants), null);
  assert.match(whyNot(file, 'constructor', grants)?.reason ?? '', /not allowed privileged, host-path:/);
  assert.deepEqual(readFileSync(file, 'utf8').match(/^#.*/gm), EXAMPLE.match(/^#.*/gm));
});

test('a published port needs the power route', async (t) => {
  const file = fileOf(t);
  assert.ok(
    (await allow(file, ['targets=shop', 'powers=compose,uploads,migrations,backups,restore', 'places=/etc/idunn'])).ok,
  );
  assert.equal(whyNot(file, 'shop', ['root']), null);
  assert.match(whyNot(file, 'shop', ['port:0.0.0.0:53/udp'])?.remedy ?? '', /--allow powers=route$/);
});

test('one wrong word changes nothing', async (t) => {
  const file = fileOf(t);
  writeFileSync(file, EXAMPLE);
  for (const word of ['shop', 'powers=all', 'places=here', 'targets=', 'directory=/srv', 'grants.-=x']) {
    assert.equal((await allow(file, ['targets=shop', word])).ok, false, word);
  }
  assert.equal(readFileSync(file, 'utf8'), EXAMPLE);
});
