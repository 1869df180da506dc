import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ExecRequest } from '@idunn/client';
import { databaseClient, requestedClients } from './choose-process.ts';

function commandFor(images: Readonly<Record<string, string>>, request: Partial<ExecRequest>) {
  const containers = Object.entries(images).map(([name, image]) => ({ name, image, role: 'worker' }) as const);
  const whole: ExecRequest = { target: 'shop', command: [], withLease: false, terminal: null, ...request };
  const [kind] = requestedClients(whole);
  assert.ok(kind);
  return databaseClient(containers, kind, whole);
}

test('the image tells the database from its helpers, and several need a name', () => {
  const images = { api: 'postgrest/postgrest', metrics: 'x/postgres-exporter', db: 'host:5000/postgis/postgis:17-3' };
  const one = commandFor(images, { psql: true });
  assert.equal(one.ok && one.value.container, 'db');
  const several = commandFor({ ...images, other: 'postgres@sha256:00' }, { psql: true });
  assert.equal(!several.ok && several.refusal.remedy, 'Add --container with one of: db, other.');
});

for (const program of ['mysqldump', 'mariadb-dump']) {
  test(`${program} gets the container’s login, also from a file`, () => {
    using directory = mkdtempDisposableSync(join(tmpdir(), 'idunn-client-'));
    const at = (name: string): string => join(directory.path, name);
    symlinkSync('/bin/cat', at('cat'));
    writeFileSync(at(program), '#!/bin/sh\necho "$MYSQL_PWD|$*"', { mode: 0o755 });
    writeFileSync(at('password'), 'a $b\n');
    const found = commandFor({ db: 'mariadb:11' }, { mysql: true, dump: true, command: ['orders'] });
    assert.ok(found.ok);
    const env = { PATH: directory.path, MYSQL_USER: 'u', MARIADB_PASSWORD_FILE: at('password'), MYSQL_DATABASE: 'd' };
    const output = execFileSync('/bin/sh', found.value.client?.slice(1) ?? [], { env, encoding: 'utf8' });
    assert.match(output, /^a \$b\|--single-transaction .* d .*--user=u orders\n$/);
  });
}
