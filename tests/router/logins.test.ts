import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type RouterDriver, routeFiles } from '@idunn/drivers';
import { ask, contractOf } from '@idunn/router/testing';
import { NO_RELEASE, releasedRouter } from '../e2e/lib/released.ts';
import { type Rig, rig, value } from './lib/rig.ts';

async function serve(router: Rig, target: string) {
  const files = routeFiles({ stateFile: router.stateFile, logFile: join(router.directory, 'log', 'router.log') });
  const contract = await contractOf({ name: target });
  await router.serve(contract, [(await router.backend(target)).member], target);
  return {
    visit: () => ask(contract.listen.port, { path: '/inbox?page=2', headers: { cookie: `session=of-${target}` } }),
    async sample(isOn: boolean, driver = router.driver): Promise<void> {
      value(await files.write(target, isOn ? { schema: 'idunn.route-settings/v1', sampleLogins: true } : null));
      value(await driver.reloadSettings(target));
    },
  };
}

async function sampled(driver: RouterDriver, target: string): Promise<unknown> {
  const logins = await driver.logins(target);
  if (logins.kind !== 'seen') return logins.kind;
  return logins.value.flatMap(({ credentials, pages }) => pages.map((page) => [page.path + page.query, credentials]));
}

test('a sample needs its setting, passes to a successor, and ends with the setting or the route', async (t) => {
  const router = await rig(t);
  const [shop, blog] = [await serve(router, 'shop'), await serve(router, 'blog')];
  await shop.sample(true);
  await Promise.all([shop.visit(), blog.visit()]);
  await shop.sample(true);
  const expected = [['/inbox?page=2', { cookie: 'session=of-shop' }]];
  assert.deepEqual([await sampled(router.driver, 'shop'), await sampled(router.driver, 'blog')], [expected, 'absent']);

  const before = await router.pid();
  router.driver.close();
  const next = router.another('test-fleet', { build: 'sha256:next' });
  t.after(() => next.close());
  assert.notEqual(value(await next.ensure()).pid, before);
  assert.deepEqual(await sampled(next, 'shop'), expected);

  await shop.sample(false, next);
  await shop.sample(true, next);
  assert.deepEqual(await sampled(next, 'shop'), []);
  await shop.visit();
  assert.deepEqual(await sampled(next, 'shop'), expected);
  value(await next.remove('shop'));
  assert.deepEqual(await sampled(next, 'shop'), []);
});

test('the released router has no sample, and keeps serving', { skip: NO_RELEASE }, async (t) => {
  const router = await rig(t, { start: false });
  const old = router.another('test-fleet', { program: releasedRouter(router.directory), build: 'unknown' });
  const { pid } = value(await old.ensure());
  old.close();
  // Its successor cannot start, so it stays.
  const driver = router.another('test-fleet', { program: ['/bin/false'] });
  value(await driver.ensure());
  assert.deepEqual([await sampled(driver, 'shop'), value(await driver.ensure()).pid], ['absent', pid]);
  driver.close();
});
