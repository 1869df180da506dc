import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ReleaseView } from '@idunn/authority';
import { digestBytes, ok, refusal, refused } from '@idunn/kernel';
import { lifeList } from '@idunn/schemas';
import { pino } from 'pino';
import { FakeEngine, fakeParts } from '../../testing/fake-deps.ts';
import { releaseRoutes } from './release-routes.ts';
import { visitors } from './requester.ts';
import { bareServer } from './server.ts';

const view = (name: string, targets: readonly string[], more: Partial<ReleaseView> = {}): ReleaseView => ({
  build: digestBytes(name),
  state: 'admitted',
  generation: 1,
  sealedFor: targets[0] ?? '',
  actor: 'login:ada',
  tenant: 'local',
  since: '2026-01-01T00:00:00.000Z',
  replacing: false,
  failure: null,
  source: { commit: name, tree: name, recipe: digestBytes('recipe') },
  uses: targets.map((target) => ({ target, role: 'retained', plan: digestBytes('plan'), replacement: null })),
  unseen: [],
  ...more,
});

const theirs = view('theirs', ['other']);
const VIEWS = {
  own: view('own', ['shop']),
  shared: view('shared', ['other', 'shop']),
  sameSource: view('same source', ['shop'], { source: theirs.source }),
  barred: view('barred', ['shop'], { state: 'revoked' }),
  theirs,
};

test('a tenant sees only its own builds, and changes only what concerns nobody else', async () => {
  const all = Object.values(VIEWS);
  const engine = new FakeEngine();
  const found = (named: string) => all.find(({ build }) => build === named) ?? assert.fail();
  Object.assign(engine.releases, {
    list: async () => all,
    show: async (build) => ok(found(build)),
    async change({ build, whyForbidden }) {
      const why = whyForbidden?.(found(build)) ?? null;
      return why === null ? ok({ ...found(build), changed: true }) : refused(refusal(why.code, why.reason));
    },
  } satisfies Partial<typeof engine.releases>);
  const server = bareServer(pino({ level: 'silent' }));
  server.addHook('onRequest', async ({ raw, headers }) => {
    const allows = { rights: 'tenant' as const, whyNotListed: () => null, whyNotPermitted: async () => null };
    if (headers['x-test']) visitors.set(raw, { actor: 'ci', tenant: 'acme', sees: (one) => one === 'shop', ...allows });
  });
  releaseRoutes(server, fakeParts(engine));
  const codes = async (headers: Record<string, string>): Promise<string[]> => {
    const answers = all.map(({ build }) =>
      server.inject({ method: 'POST', url: `/v1/releases/${build}/revoke`, headers, body: { reason: 'a CVE' } }),
    );
    return (await Promise.all(answers)).map((one) => one.json<{ refusal?: { code: string } }>().refusal?.code ?? 'ok');
  };

  const tenant = { 'x-test': 'tenant' };
  assert.deepEqual(await codes({}), ['ok', 'ok', 'ok', 'ok', 'ok']);
  assert.deepEqual(await codes(tenant), ['ok', 'operator-only', 'operator-only', 'operator-only', 'release-unknown']);
  const listed = await server.inject({ url: '/v1/releases', headers: tenant });
  assert.equal(lifeList.parse(listed.json()).builds.length, 4);
  assert.doesNotMatch(listed.body, /"other"/);
});
