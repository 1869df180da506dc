import { routePortContract } from '@idunn/authority/testing';
import { contractOf } from '@idunn/router/testing';
import { eventually, rig } from './lib/rig.ts';

routePortContract('the built-in router', async (t) => {
  const over = new AbortController();
  t.after(() => over.abort());
  const { driver, backend, counted } = await rig(t);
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
      const before = (await counted('web')).held;
      const answer = get('/');
      await eventually('the router holds it', async () => (await counted('web')).held > before);
      return { answer };
    },
    async sendEndless() {
      await Promise.race([get('/endless'), arrived.promise]);
    },
  };
});
