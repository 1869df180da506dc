import { cpSync, mkdirSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { addAttended } from '../../tests/e2e/lib/attended.ts';
import type { Fleet } from '../../tests/e2e/lib/fleet.ts';
import { type Contestant, type Entry, filesOf } from './contestant.ts';

const STATE = '\n[state]\nschema = "events/1"\n\n[[state.store]]\nid = "events"\nkind = "sqlite"\npath = "events.db"\n';
const KINDS = {
  embedded: { service: 'path = "embedded.js"', health: 'kind = "idunn"\npath = "/version"', binding: '' },
  unmodified: {
    service: 'path = "plain.js"\nrequired_environment = ["PORT", "DATABASE_PATH"]',
    health: 'kind = "http"\npath = "/version"',
    binding: '[environment]\nPORT = { slot = "endpoint-port" }\nDATABASE_PATH = { slot = "state-path:events" }',
  },
};

interface Kind {
  readonly service: string;
  readonly health: string;
  readonly binding: string;
  /** More lines of the binding's `[state]`. */
  readonly state?: string;
}

/** The unmodified program with a slow start, and with `shared_writers`. */
export const enterSharing = (fleet: Fleet, port: number, startMs: number): Promise<Contestant> =>
  enterAs(fleet, 'sharing', port, {
    ...KINDS.unmodified,
    service: KINDS.unmodified.service.replace('"PORT"', '"PORT", "START_MS"'),
    binding: `${KINDS.unmodified.binding}\nSTART_MS = "${startMs}"`,
    state: 'shared_writers = true\n',
  });

export const enter = (fleet: Fleet, target: keyof typeof KINDS, port: number): Promise<Contestant> =>
  enterAs(fleet, target, port, KINDS[target]);

async function enterAs(fleet: Fleet, target: string, port: number, kind: Kind): Promise<Contestant> {
  const { service, health, binding, state = '' } = kind;
  const root = join(fleet.work, target);
  mkdirSync(root);
  if (target === 'embedded') {
    cpSync(join(fleet.repository, 'vendor/workload'), join(fleet.repository, target, 'workload'), { recursive: true });
  }
  await addAttended(fleet, {
    target,
    port,
    health,
    files: filesOf(0),
    service: `${service}\ninterpreter = "node"\nprotocol = "http"\nrouted = true`,
    interpreter: { name: 'node', path: realpathSync(process.execPath) },
    recipe: STATE,
    binding: `\n${binding}\n\n[state]\nroot = "${root}"\n${state}`,
  });
  const up = async (): Promise<void> => {
    const { outcome } = await fleet.up(target);
    if (outcome.outcome !== 'admitted') throw new Error(`${outcome.outcome}: ${JSON.stringify(outcome.refusal)}`);
  };
  await up();
  return {
    port,
    database: join(root, 'events.db'),
    async prepare(version) {
      await fleet.commit({ [`${target}/package.json`]: filesOf(version)['package.json'] ?? '' });
      return up;
    },
  };
}

export const idunnEntries = (fleet: Fleet): readonly Entry[] => [
  {
    name: 'Idunn, embedded',
    configuration:
      '`idunn up` behind its router, with `drain_ms = 1000` and a recipe without steps. The application writes ' +
      'through `@idunn/workload`. The command also fetches the commit and seals the release.',
    missing: false,
    enter: () => enter(fleet, 'embedded', 8000),
  },
  {
    name: 'Idunn, unmodified',
    configuration:
      'The same, with the very program that the rivals run and an HTTP probe. The command also rehearses the ' +
      'release on a copy of the database.',
    missing: false,
    enter: () => enter(fleet, 'unmodified', 8010),
  },
];
