import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../run.ts';
import { stage } from '../testing/stage.ts';

test('a place that cannot take the backup is refused before the target is stopped', async (t) => {
  const answers: Record<string, unknown> = {};
  const { fleet, environment, asked, err } = await stage(t, answers);
  answers['GET /v1/targets/ghostlight/removal?deleteState=false'] = {
    schema: 'idunn.removal/v1',
    target: 'ghostlight',
    deleteState: false,
    stores: [join(fleet, 'bindings/app.db')],
    leaves: [{ what: 'state', path: join(fleet, 'bindings') }],
  };
  const remove = (to: string): Promise<number> =>
    run(environment(['remove', 'ghostlight', '--confirm', 'ghostlight', '--backup-to', to]));
  const isStopped = (): boolean => asked.some(({ what }) => what.startsWith('POST'));
  for (const [to, why] of [
    ['missing/', /does not exist/],
    ['missing/last.tar.gz', /does not exist/],
    ['fleet.toml/last.tar.gz', /does not exist/],
    ['fleet.toml', /replaces nothing/],
    ['bindings', /inside the data directory/],
  ] as const) {
    assert.notEqual(await remove(to), 0);
    assert.match(err.splice(0).join(''), why);
    assert.equal(isStopped(), false);
  }
  await remove('last.tar.gz');
  assert.equal(isStopped(), true);
});

test('without a backup option, a script deletes only a state on an agent, and Ctrl-C deletes none', async (t) => {
  for (const [store, isScript, removes, message] of [
    ['raven:/srv/app.db', true, true, /without a backup/],
    ['raven:/srv/app.db', false, false, /Add --backup or --no-backup/],
    ['/srv/app.db', true, false, /Add --backup or --no-backup/],
  ] as const) {
    const removal = {
      schema: 'idunn.removal/v1',
      target: 'ghostlight',
      deleteState: true,
      stores: [store],
      leaves: [],
    };
    const { environment, asked, err } = await stage(t, {
      'GET /v1/targets/ghostlight/removal?deleteState=true': removal,
    });
    const words = ['remove', 'ghostlight', '--confirm', 'ghostlight', '--delete-state'];
    await run(environment(words, { isUnattended: () => isScript }));
    assert.match(err.join(''), message);
    assert.equal(
      asked.some(({ what }) => what.startsWith('POST')),
      removes,
    );
  }
});
