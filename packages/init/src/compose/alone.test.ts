import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Facts } from '../facts.ts';
import { proposeAlone } from './alone.ts';

function proposed(files: Record<string, string>) {
  const facts: Facts = {
    repository: '/srv/shop',
    prefix: '',
    commit: 'a'.repeat(40),
    ref: 'refs/heads/main',
    remote: null,
    tracked: Object.keys(files),
    untracked: [],
    texts: Object.entries(files).map(([path, text]) => ({ path, text })),
    programs: {},
    network: [],
    engine: { socket: '/run/engine.sock', answers: true },
    controlGroups: true,
  };
  return proposeAlone(facts, { target: null, health: null, tcp: false, stores: [], embedded: false, start: [] });
}

const SEARCH = '  search: { image: "getmeili/meilisearch:v1", ports: ["7700:7700"] }\n';

test('the parts of a compose file that the page does not add are named, and its own database is not', () => {
  const answer = proposed({
    Dockerfile: 'FROM python:3\nCOPY . .\nEXPOSE 8000\nCMD ["python3", "app.py"]\n',
    'requirements.txt': 'psycopg\n',
    'app.py': 'import os, psycopg\npsycopg.connect(os.environ["DATABASE_URL"])\n',
    'compose.yml': `services:
  web: { build: ., ports: ["8000:8000"], environment: { DATABASE_URL: "postgres://db/shop" } }
  worker: { build: ., command: python3 worker.py }
  db: { image: "postgres:17" }
${SEARCH}`,
  });
  assert.ok(answer.ok && answer.value.kind !== 'static');
  assert.match(answer.value.doubts[0]?.what ?? '', /also sets up shop-search, which the page does not take over/);
  assert.deepEqual(
    [answer.value.processes.map(({ id }) => id), answer.value.postgres !== undefined, answer.value.parts],
    [['worker'], true, undefined],
  );
});

test('a compose file of ready images is refused with the command that takes it over', () => {
  const answer = proposed({ 'compose.yml': `services:\n${SEARCH}` });
  assert.match(answer.ok ? '' : answer.refusal.remedy, /run idunn init/);
});
