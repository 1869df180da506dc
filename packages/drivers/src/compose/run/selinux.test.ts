import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectPlacement } from '../names.ts';
import { ownSecretFiles, withSharedLabels } from './selinux.ts';

const PLACEMENT = { data: '/state/data', privateDirectory: '/run/own' } as ProjectPlacement;

test('only the project’s own files get an SELinux label, and the file’s own choice stays', () => {
  const volumes = [
    { type: 'bind', source: '/state/data/files/data', target: '/data' },
    { type: 'bind', source: '/run/own/uploads/1', target: '/app.yml', bind: { selinux: 'Z' } },
    { type: 'bind', source: '/srv/media', target: '/media' },
    { type: 'volume', source: 'db', target: '/db' },
  ];
  const secrets = { own: { file: '/run/own/uploads/2' }, machine: { file: '/etc/key' } };
  const model = { services: { web: { volumes, secrets: [{ source: 'own' }, { source: 'machine' }] } }, secrets };
  const mounts = withSharedLabels(model, PLACEMENT).services['web']?.volumes ?? [];
  assert.deepEqual(
    mounts.map((mount) => Object(mount['bind']).selinux),
    ['z', 'Z', undefined, undefined],
  );
  assert.deepEqual(ownSecretFiles(model, PLACEMENT), ['/run/own/uploads/2']);
});
