import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namesNoStorage } from './consents.ts';

test('a project can exclude from its backups only the storage that it is granted', () => {
  const grants = ['host-path:/srv/media', 'host-path:/etc/ssl:ro', 'external-volume:cache', 'volume-driver:rclone'];
  const names = ['/srv/media', 'cache', 'driver:rclone', '/nope', '/srv/media/thumbs', '/etc/ssl'];
  const unmatched = names.filter((name) => namesNoStorage(`no-backup:${name}`, grants));
  assert.deepEqual(unmatched, ['/nope', '/srv/media/thumbs', '/etc/ssl']);
  assert.equal(namesNoStorage('unrehearsed', grants), false);
  assert.equal(namesNoStorage('no-backup:queue.db', undefined), false);
});
