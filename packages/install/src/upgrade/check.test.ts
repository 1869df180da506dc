import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { answered, REVOCATIONS } from '@idunn/client';
import type { InstallContext } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { checkMove } from './check.ts';
import type { VersionMove } from './choose.ts';
import { commandOf } from './versions.ts';

const DIGITS = 'ab'.repeat(32);
const AWAY = decline('daemon-unreachable', 'No daemon runs.');

test('I13: the fleet does not go back to a version that would ignore a revocation', async (t) => {
  const work = mkdtempSync(join(tmpdir(), 'idunn-back-'));
  t.after(() => rmSync(work, { recursive: true }));
  const back = async (knowsRevocations: boolean, lives: object): Promise<string> => {
    const check = JSON.stringify({
      faulty: [],
      unreadable: null,
      projectUses: [],
      loginUses: [],
      ...(knowsRevocations && { knowsRevocations }),
    });
    mkdirSync(dirname(commandOf(work, 'old')), { recursive: true });
    writeFileSync(commandOf(work, 'old'), `#!/bin/sh\necho '${check}'\n`, { mode: 0o755 });
    const client = { fleet: async () => AWAY, region: async () => AWAY, lives: async () => lives };
    const context = {
      client,
      located: { directory: work },
      directories: { releases: work, state: work },
    } as unknown as InstallContext;
    const checked = await checkMove(context, work, {
      to: { version: '0.1.0', build: 'old' },
      back: true,
    } as VersionMove);
    return checked.ok ? 'allowed' : `${checked.refusal.code}: ${checked.refusal.reason}`;
  };
  const inRecords = (state: string) => answered({ builds: [{ build: `sha256:${DIGITS}`, state }] });
  const refused = /^no-way-back: .* revoked: abababababab\.$/;

  assert.equal(await back(false, AWAY), 'allowed');
  assert.equal(await back(false, inRecords('retired')), 'allowed');
  assert.equal(await back(true, inRecords('revoked')), 'allowed');
  assert.match(await back(false, inRecords('revoked')), refused);

  const copies = join(work, REVOCATIONS);
  writeFileSync(copies, '');
  await assert.rejects(back(false, AWAY), { code: 'ENOTDIR' });
  rmSync(copies);
  mkdirSync(copies);
  writeFileSync(join(copies, `${DIGITS}.json`), '{}');
  assert.match(await back(false, AWAY), refused);
});
