import { test } from 'node:test';
import { routePortContract } from '@idunn/authority/testing';
import { contractOf } from '@idunn/router/testing';
import { NO_HAPROXY } from '../e2e/lib/haproxy.ts';
import { haproxyRig } from './lib/haproxy.ts';
import { eventually } from './lib/rig.ts';

if (NO_HAPROXY) test('route port: HAProxy', { skip: NO_HAPROXY }, () => undefined);
else {
  routePortContract('HAProxy', async (t) => {
    const over = new AbortController();
    t.after(() => over.abort());
    const { driver, backend, haproxy } = await haproxyRig(t);
    const web = await contractOf();
    const arrived = Promise.withResolvers<void>();
    const member = async (name: string) => {
      const made = await backend(name, ({ url }, response) =>
        url === '/endless' ? arrived.resolve() : void response.end(`activation-${name}`),
      );
      return made.member;
    };
    const get = async (path: string) =>
      (await fetch(`http://127.0.0.1:${web.listen.port}${path}`, { signal: over.signal })).text();
    return {
      route: driver,
      contracts: [web, await contractOf({ name: 'other' })],
      members: [await member('old'), await member('next')],
      async sendHeld() {
        const answer = get('/');
        await eventually('HAProxy holds it', async () => /:web srv=<none>/.test(await haproxy.ask('@1 show sess')));
        return { answer };
      },
      async sendEndless() {
        await Promise.race([get('/endless'), arrived.promise]);
      },
    };
  });
}
