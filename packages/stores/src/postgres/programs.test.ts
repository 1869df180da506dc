import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { must } from '@idunn/authority/testing';
import type { StateContract } from '@idunn/config';
import { removeTree } from '@idunn/kernel/ownership';
import { findServersIn } from '@idunn/system/installed-servers';
import { findPrograms } from './programs.ts';

test('a rehearsal takes Idunn’s own programs only for a server that Idunn runs', async (t) => {
  const top = realpathSync(mkdtempSync(join(tmpdir(), 'idunn-programs-')));
  t.after(() => removeTree(top));
  const [own, machine] = [join(top, 'postgres-99.1/bin'), join(top, 'machine')];
  for (const bin of [own, machine]) {
    mkdirSync(bin, { recursive: true });
    for (const name of ['pg_dump', 'pg_restore', 'psql', 'initdb', 'postgres'])
      writeFileSync(join(bin, name), '#!/bin/sh\necho "(PostgreSQL) 99.1"\n', { mode: 0o755 });
  }
  findServersIn(top);
  const chosen = async (secret: object) =>
    must(await findPrograms(99, 'server', machine, { postgres: { secret } } as StateContract)).directory;
  assert.equal(await chosen({ storedFor: 'shop' }), machine);
  assert.equal(await chosen({ storedFor: 'shop-postgres', within: {} }), own);
});
