import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Repository, readRepository, repositoryOf } from './lib/repository.ts';

const NAME = String.raw`(?:'|(?:MACHINE|OWN_NODE)\b)`;
const FIELD = String.raw`\b(?:driver|machine|node)\b`;
const COMPARISON = new RegExp(
  [
    String.raw`${FIELD}(?<!typeof [\w.?]*) [!=]== ${NAME}`,
    String.raw`switch \([\w.?]*${FIELD}\)`,
    String.raw`'\]\.includes\([\w.?]*${FIELD}\)`,
  ].join('|'),
  'g',
);

/** How often each file compares a driver or a machine with a fixed name. */
function comparisons({ files }: Repository): Record<string, number> {
  const counts = [...files.values()].flatMap(({ path, role, room, code }) => {
    const count = role === 'product' && room !== null && room !== 'simulator' ? code.match(COMPARISON)?.length : 0;
    return count ? [[path.replace(/^packages\/(\w+)\/src/, '$1'), count] as const] : [];
  });
  return Object.fromEntries(counts);
}

/** The comparisons that may stay, by their reason. */
const ALLOWED: Readonly<Record<string, Readonly<Record<string, number>>>> = {
  'selects the code of a driver': {
    'daemon/hosts/region/identity.ts': 1,
    'daemon/hosts/region/options.ts': 2,
    'daemon/hosts/trials.ts': 1,
    'drivers/runtime/attendant/driver.ts': 1,
    'drivers/runtime/channel/driver.ts': 2,
    'drivers/traffic/proxies/dispatch.ts': 1,
    'host/projects/dispatch.ts': 1,
    'config/binding/static.ts': 1,
    'config/plan/managers/kubernetes.ts': 1,
    'schemas/plan/process-types.ts': 1,
  },
  'reads or checks a setting of that driver': {
    'agent/grants.ts': 1,
    'daemon/monitoring/forwarded-check.ts': 1,
    'daemon/apps/previews/address.ts': 1,
    'daemon/apps/previews/bindings.ts': 1,
    'daemon/hosts/region/doctor.ts': 1,
    'daemon/apps/settings/sections.ts': 2,
    'daemon/apps/variables/variables.ts': 1,
    'drivers/runtime/containers/images.ts': 1,
    'drivers/runtime/containers/manager.ts': 1,
    'drivers/runtime/process/gate/launcher-birth.ts': 1,
    'drivers/runtime/rehearsal/try/trial-launch.ts': 1,
    'config/binding/in-cluster.ts': 1,
    'config/compatibility/new-defaults.ts': 1,
    'config/fleet/region.ts': 2,
    'config/model/drivers.ts': 1,
    'config/model/own-user.ts': 1,
    'config/plan/admit.ts': 1,
    'config/plan/check-grants.ts': 1,
    'config/plan/features.ts': 1,
    'config/plan/isolation.ts': 3,
    'config/plan/links.ts': 1,
    'replication/packages/floor.ts': 2,
  },
  'asks whether an address or a file belongs to the daemon’s machine': {
    'client/fleet/toml.ts': 1,
    'daemon/hosts/move/prepare.ts': 1,
    'daemon/data/offsite/import-bindings.ts': 1,
    'daemon/data/records-tool/changes.ts': 2,
    'daemon/data/records-tool/recover.ts': 1,
    'config/binding/checks.ts': 1,
    'config/model/graph.ts': 2,
    'config/plan/site-places.ts': 1,
  },
  'reads Docker’s own driver of a volume or a network': {
    'drivers/compose/links/relays.ts': 1,
    'drivers/compose/read/grants/resources.ts': 1,
    'drivers/compose/read/paths.ts': 1,
    'drivers/compose/run/storage.ts': 2,
    'drivers/compose/run/subnets.ts': 1,
  },
  'words a message': {
    'cli/deploy/render-plan.ts': 1,
    'client/format.ts': 1,
    'daemon/hosts/move/view.ts': 1,
    'config/compatibility/changes.ts': 8,
    'config/fleet/claims.ts': 1,
    'config/plan/graph.ts': 1,
  },
};

test('the table or a capability decides what is possible, never the name of a driver or a machine', () => {
  assert.deepEqual(comparisons(readRepository()), Object.assign({}, ...Object.values(ALLOWED)));
});

test('the rule sees each way to ask for a name, and lets comments and other comparisons pass', () => {
  const texts = {
    'package.json': '{}',
    'packages/host/src/a.ts': "a?.driver === 'nomad'; node !== OWN_NODE; switch (a.driver) {} ['a'].includes(machine);",
    'packages/host/src/b.ts': "a.driver === b.driver; typeof a.node === 'string'; // driver === 'nomad'",
  };
  assert.deepEqual(comparisons(repositoryOf(new Map(Object.entries(texts)))), { 'host/a.ts': 4 });
});
