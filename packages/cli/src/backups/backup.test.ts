import assert from 'node:assert/strict';
import { test } from 'node:test';
import { answered } from '@idunn/client';
import type { Context } from '../context.ts';
import { forDaemon } from '../remote/files.ts';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

const [GOOD, BAD] = ['a'.repeat(40), 'b'.repeat(40)];

const backup = (kind: string, migratedBy: string[], reason: string | null): object => ({
  file: `/backups/${kind}.tar.gz`,
  takenAt: '2026-11-26T03:00:00.000Z',
  revision: GOOD,
  bytes: 2_048,
  stateSchema: 'ghostlight/1',
  actor: 'idunn',
  kind,
  migratedBy,
  reason,
});

test('--list names the commit that each backup’s data belongs to', async (t) => {
  const backups = [backup('scheduled', [BAD, GOOD], null), backup('deployment', [GOOD], 'before commit bbbbbbbbbbbb')];
  const { environment, out } = await stage(t, {
    'GET /v1/targets/ghostlight/backups': {
      target: 'ghostlight',
      directory: '/backups',
      schedule: null,
      backups,
      unreadable: [],
    },
  });
  assert.equal(await run(environment(['backup', 'ghostlight', '--list'])), 0);
  assert.match(out.join(''), / a{12} \(migrated by b{12}\) +\/backups\/scheduled\.tar\.gz$/m);
  assert.match(out.join(''), / a{12} +\/backups\/deployment\.tar\.gz +\(before commit b{12}\)$/m);
});

test('a laptop’s file for a service on an agent is refused before any upload, with the place for it', async () => {
  const client = {
    status: async () => answered({ targets: [{ target: 'shop', machine: { name: 'web2' } }] }),
    backups: async () => answered({ directory: '/backups' }),
  };
  const context = { client, server: {} } as unknown as Context;
  const own = await forDaemon(context, 'shop', import.meta.filename);
  assert.match(own.ok ? '' : own.refusal.remedy, /web2:\/backups\/backup\.test\.ts/);
  assert.deepEqual(await forDaemon(context, 'shop', '/backups/there'), answered({ path: '/backups/there' }));
});
