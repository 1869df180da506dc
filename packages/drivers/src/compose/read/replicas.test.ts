import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ProjectOrder } from '@idunn/release';
import type { ComposeModel, ModelService } from '../model.ts';
import { asFirstReplica, withScale } from '../run/counts.ts';
import { withDigests } from '../run/digests.ts';
import { withExtraServices } from '../run/extra.ts';
import { countOf, RUN_LABEL } from '../run/services.ts';
import { servicesOf } from './outline.ts';
import { countsOf } from './replicas.ts';

const UPLOADS = { volumes: [{ type: 'volume', source: 'uploads', target: '/uploads' }] };
const TWICE = { deploy: { replicas: 2 } };

function counted(services: ComposeModel['services'], counts?: Record<string, number>, sharedWriters = false) {
  const routeAddresses = [{ host: '127.0.0.1', port: 80 }];
  const order = { target: 'shop', routeAddresses, ...(counts && { scale: { counts, main: 1, sharedWriters } }) };
  const project = { services: servicesOf({ services }), website: { service: 'web', port: 80 }, ports: [] };
  const read = countsOf(order as unknown as ProjectOrder, { services }, project);
  return read.ok ? read.value : `${read.refusal.reason} ${read.refusal.remedy}`;
}

test('a website gets replicas from the file or the binding, and a worker keeps the file’s number', () => {
  assert.deepEqual(counted({ web: {}, worker: TWICE }), { warnings: [] });
  assert.deepEqual(counted({ web: TWICE }), { replicas: { web: 2 }, warnings: [] });
  assert.deepEqual(counted({ web: { scale: 2 }, worker: TWICE }, { web: 1, worker: 3 }), {
    replicas: { web: 1 },
    fileReplicas: { web: 2 },
    scale: { worker: 3 },
    warnings: [],
  });
  assert.deepEqual(counted({ web: {} }, { gone: 2 }), {
    warnings: ['The binding has replicas of gone, but the project has no such service.'],
  });
});

test('C1: an obstacle refuses the binding’s number, and only warns of the file’s', () => {
  const obstacles: readonly ModelService[] = [UPLOADS, { network_mode: 'host' }, { devices: ['/dev/null'] }];
  for (const web of obstacles) {
    assert.match(JSON.stringify(counted({ web }, { web: 2 })), /web of shop cannot have 2 replicas.*web=default/);
    const { warnings, ...numbers } = Object(counted({ web: { ...web, ...TWICE } }));
    assert.deepEqual(numbers, {});
    assert.match(String(warnings), /only the first container gets requests.*idunn scale shop web=2/);
  }
  assert.deepEqual(counted({ web: UPLOADS }, { web: 2 }, true), {
    replicas: { web: 2 },
    fileReplicas: { web: 1 },
    warnings: [],
  });
  const migrate = { depends_on: { migrate: { condition: 'service_completed_successfully' } } };
  assert.match(JSON.stringify(counted({ web: migrate, migrate: {} }, { migrate: 2 })), /one-off/);
});

test('a number is no part of a container’s digest', () => {
  function digests(web: ModelService, worker: number): readonly unknown[] {
    const single = asFirstReplica({ services: { web, worker: {} } }, { web: 3 });
    const { services } = withDigests(withScale(single, { worker }), { variables: {}, contentAt: () => null }, single);
    assert.deepEqual(Object.values(services).map(countOf), [1, worker]);
    return Object.values(services).map(({ labels }) => labels?.[RUN_LABEL.digest]);
  }
  assert.deepEqual(digests({ scale: 2 }, 1), digests({ scale: 3 }, 4));
});

test('a further replica has its service’s names, and a canary has none', () => {
  const model = { services: { web: { networks: { default: { aliases: ['site'] } } } } };
  const twin = (isNamed: boolean) => withExtraServices(model, { services: ['web'], suffix: '.2', isNamed }).services;
  assert.deepEqual(twin(true), { ...model.services, 'web.2': { networks: { default: { aliases: ['web', 'site'] } } } });
  assert.deepEqual(twin(false)['web.2'], { networks: { default: { aliases: [] } } });
});
