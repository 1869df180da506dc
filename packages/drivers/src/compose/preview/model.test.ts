import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComposeModel, ModelService } from '../model.ts';
import { TREE_PATH } from '../names.ts';
import { confinedModel } from './confine.ts';
import { withoutGrants } from './model.ts';

const LIMITS = { user: { uid: 900, gid: 901 }, memoryBytes: 1_000, cores: 1 };

const confined = (web: ModelService): ModelService =>
  confinedModel(withoutGrants({ services: { web } }), LIMITS).services['web'] ?? {};

test('I11: a key that is not listed never reaches the engine', () => {
  const asked = {
    later_key: 1,
    userns_mode: 'host',
    use_api_socket: true,
    group_add: ['0'],
    pre_stop: [{ user: '0' }],
  };
  assert.deepEqual(confined({ ...asked, ulimits: { rtprio: 99 }, oom_score_adj: -1_000, scale: 500 }), confined({}));
});

test('a hook runs as the preview’s user', () => {
  const { post_start: hooks } = confined({ post_start: [{ command: ['id'], user: 'root', privileged: true }] });
  assert.deepEqual(hooks, [{ command: ['id'], user: '900:901' }]);
});

test('a branch can only lower its limits', () => {
  assert.deepEqual(confined({ mem_limit: '-1', memswap_limit: '-1', cpus: 1e-12, pids_limit: 1e9 }), confined({}));
  assert.equal(confined({ deploy: { resources: { limits: { memory: '500' } } } })['mem_limit'], 500);
});

test('only mounts of the repository stay, and a directory of the machine becomes an empty volume', () => {
  const bind = (source: string, target: string) => ({ type: 'bind', source, target, read_only: false });
  const volumes = [
    { ...bind(`${TREE_PATH}/conf`, '/conf'), bind: { propagation: 'rshared' } },
    bind(`${TREE_PATH}/../../../../../srv`, '/above'),
    bind('/srv/media', '/media'),
    bind('/etc/localtime', '/etc/localtime'),
    bind('/srv/app.yml', '/app.yml'),
    { type: 'image', source: 'other', target: '/image' },
  ];
  assert.deepEqual(confined({ volumes }).volumes, [
    bind(`${TREE_PATH}/conf`, '/conf'),
    { type: 'volume', target: '/media' },
  ]);
});

test('all networks become one closed network, which keeps their aliases', () => {
  const model: ComposeModel = {
    services: { web: { networks: { front: { aliases: ['www'] }, back: { aliases: ['app'] } } } },
    networks: { front: { external: true }, back: { driver: 'macvlan' } },
  };
  const { services, networks = {} } = confinedModel(withoutGrants(model), LIMITS);
  assert.deepEqual(services['web']?.networks, { default: { aliases: ['www', 'app'] } });
  assert.deepEqual(
    Object.values(networks).map((one) => one['internal']),
    [true],
  );
});

test('all containers together stay within the preview’s memory', () => {
  const limits = (...written: readonly number[]): readonly unknown[] => {
    const services = Object.fromEntries(written.map((limit, at) => [`s${at}`, { mem_limit: limit }]));
    return Object.values(confinedModel(withoutGrants({ services }), LIMITS).services).map((one) => one['mem_limit']);
  };
  assert.deepEqual(limits(0, -1, 5_000), [333, 333, 333]);
  assert.deepEqual(limits(0, 100, 900), [450, 100, 450]);
  assert.deepEqual(limits(700, 200), [700, 200]);
});

test('a Docker without CPU quotas gets no cpus, which it would refuse', () => {
  const model = withoutGrants({ services: { web: { cpus: 0.5 } } });
  const { web } = confinedModel(model, { ...LIMITS, cores: null }).services;
  assert.deepEqual([web?.['cpus'], web?.['mem_limit']], [undefined, 1_000]);
});
