import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { test } from 'node:test';
import { ask, contractOf } from '@idunn/router/testing';
import { rig, value } from './lib/rig.ts';

/** These routes listen on every address, so the file runs itself in a network of its own. */
const ALONE = ['--net', '--map-root-user', 'sh', '-c', 'PATH=$PATH:/usr/sbin ip link set lo up && exec "$@"', 'sh'];

const reaches = (host: string, port: number): Promise<boolean> =>
  fetch(`http://${host}:${port}`, { headers: { connection: 'close' } }).then(
    (answer) => answer.text().then(() => answer.ok),
    () => false,
  );

if (process.env['IDUNN_TEST_ALONE'] === undefined) {
  const skip = spawnSync('unshare', [...ALONE, 'true']).status !== 0 && 'no network namespace can be made';
  test('a route changes between one address and all on the same port', { skip }, () => {
    const { NODE_TEST_CONTEXT: _, ...env } = process.env;
    const words = [...ALONE, process.execPath, '--conditions=source', import.meta.filename];
    const ran = spawnSync('unshare', words, { env: { ...env, IDUNN_TEST_ALONE: '1' }, encoding: 'utf8' });
    assert.equal(ran.status, 0, ran.stdout + ran.stderr);
  });
} else {
  test('the sockets are exchanged at the publication, and not where another holds the port', async (t) => {
    const router = await rig(t);
    const [one, two] = [await router.backend('one'), await router.backend('two')];
    const narrow = await contractOf();
    const { port } = narrow.listen;
    const wide = { ...narrow, listen: { host: '0.0.0.0', port } };
    const whyNot = async (contract: typeof narrow): Promise<string> => {
      const staged = await router.driver.stage('web', contract, [two.member]);
      return staged.ok ? '' : staged.refusal.reason;
    };
    await router.serve(narrow, [one.member]);

    const squatter = createServer().listen({ host: '127.0.0.3', port });
    await once(squatter, 'listening');
    assert.match(await whyNot(wide), /EADDRINUSE/);
    await once(squatter.close(), 'close');

    const staged = value(await router.driver.stage('web', wide, [two.member]));
    assert.deepEqual([(await ask(port)).body, await reaches('127.0.0.2', port)], ['one', false]);
    value(await router.driver.publish(staged));
    assert.deepEqual([(await ask(port)).body, await reaches('127.0.0.2', port)], ['two', true]);

    assert.match(await whyNot({ ...narrow, listen: { host: '10.0.0.1', port } }), /no address of this machine/);
    await router.serve(narrow, [one.member]);
    assert.deepEqual([(await ask(port)).body, await reaches('127.0.0.2', port)], ['one', false]);

    // A first domain moves the route, and leaves its public port to links on loopback.
    await router.serve(wide, [one.member]);
    await router.serve({ ...narrow, listen: (await contractOf()).listen, internal: narrow.listen }, [two.member]);
    assert.deepEqual([(await ask(port)).body, await reaches('127.0.0.2', port)], ['two', false]);
  });
}
