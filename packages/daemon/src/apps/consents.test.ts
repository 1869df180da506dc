import assert from 'node:assert/strict';
import { test } from 'node:test';
import { storeConsents } from './consents.ts';
import { namesNoStorage } from './project-binding/excluded-storage.ts';

test('a project can exclude from its backups only the storage that it is granted', () => {
  const grants = ['host-path:/srv/media', 'host-path:/etc/ssl:ro', 'external-volume:cache', 'volume-driver:rclone'];
  const project = { compose: { grants } } as never;
  const names = ['/srv/media', 'cache', 'driver:rclone', '/nope', '/srv/media/thumbs', '/etc/ssl'];
  const unmatched = names.filter((name) => namesNoStorage(`no-backup:${name}`, project));
  assert.deepEqual(unmatched, ['/nope', '/srv/media/thumbs', '/etc/ssl']);
  assert.equal(namesNoStorage('unrehearsed', project), false);
  assert.equal(namesNoStorage('no-backup:queue.db', { compose: undefined }), false);
});

test('the consents of a removal are checked and recorded, and stay out of the binding', async () => {
  const history: unknown[] = [];
  const context = {
    machine: { clock: { wallMs: () => 0 } },
    fleet: { readFor: () => assert.fail('the binding was opened') },
    store: {
      async commit(change: { readonly history: readonly unknown[] }) {
        history.push(...change.history);
        return { kind: 'committed' };
      },
    },
  };
  type Given = Parameters<typeof storeConsents>;
  const parts = { drafting: { context } } as unknown as Given[0];
  const give = (consent: string) =>
    storeConsents(parts, { target: 'shop', accept: [consent] } as unknown as Given[1], true);
  assert.equal((await give('dorp:web:/uploads')).ok, false);
  assert.equal((await give('drop:web:/uploads')).ok, true);
  assert.partialDeepStrictEqual(history, [{ kind: 'consent.given', body: { consent: 'drop:web:/uploads' } }]);
});
