import { parseServer, SERVER_PASSWORD, SERVERS, TOOL_NAMES } from '@idunn/kernel';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import { placesOfBinding } from '../combinations/places.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import type { Sections } from '../document/sections.ts';
import { SERVER_PROGRAMS } from '../servers/kinds.ts';
import type { Binding, BindingShape } from './schema.ts';

/**
 * A server's deadlines are long, because crash recovery and the checkpoint before a stop are slow on a small machine.
 */
const DEADLINES = { warming_ms: 300_000, ready_ms: 300_000, relinquish_ms: 60_000, stop_ms: 60_000 };
/** A server's drain is short. Connection pools never close their connections, so waiting would only delay the stop. */
const ROLLOUT = { strategy: 'stop-then-start', reason: 'a server has its files to itself', drain_ms: 1_000 } as const;

/** A server needs a place for its data, an address on loopback and a password. */
export function checkServer(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { source, state, route, secret, workload = { driver: 'process' }, replicas = 1 } = binding;
  if (source?.server === undefined) return [];
  const refusedCombination = refusedCell('server', placesOfBinding({ ...binding, workload, replicas }));
  const { kind } = parseServer(source.server) ?? {};
  const hasSnapshots = kind !== undefined && SERVERS[kind].store === null;
  const copiesFiles = state?.backup_on_deploy || (state?.backup_schedule && !hasSnapshots);
  const needs = [
    [state !== undefined, 'state', 'a root for its data'],
    [!copiesFiles, 'state', 'no backups of its files: back up its app'],
    [route?.protocol === 'tcp' && route.listen.host === '127.0.0.1', 'route', 'protocol = "tcp" on 127.0.0.1'],
    [secret?.[SERVER_PASSWORD]?.stored === true, 'secret', `[secret.${SERVER_PASSWORD}] with stored = true`],
  ] as const;

  if (refusedCombination)
    return cellFaults(
      refusedCombination,
      document,
      ['source', 'server'],
      'invalid-value',
      'a server cannot run like this',
    );
  return needs.flatMap(([isMet, table, what]) =>
    isMet ? [] : faultAt(document, [table], 'invalid-value', `${table}: a server needs ${what}`),
  );
}

/** Adds the defaults that `source.server` implies to a binding. A setting that the file states stays as it is. */
export function withServerGrants(binding: Binding, { value }: Document): Binding {
  const { kind } = parseServer(binding.source.server) ?? {};
  if (kind === undefined || binding.route === undefined) return binding;
  const [{ program, variables }, { packaged }] = [SERVER_PROGRAMS[kind], SERVERS[kind]];
  const fixedVariables = {
    PATH: '/usr/sbin:/usr/bin:/bin',
    PORT: '{endpoint-port}',
    PASSWORD: { secret: SERVER_PASSWORD },
  };
  const tableAsWritten = (table: string): object => Object(value[table]);
  return {
    ...binding,
    // For a packaged server, declare its program as an interpreter, so that planning looks for it on the machine.
    ...(packaged
      ? { interpreter: { [program]: { origin: 'host', path: packaged.path } } }
      : { tools: TOOL_NAMES.filter((name) => name === kind) }),
    environment: { SERVER_OPTIONS: '', ...binding.environment, ...fixedVariables, ...variables },
    // The server exits with its start script, so Idunn can prove that it has stopped even without a control group.
    workload: { ...binding.workload, single_process: true },
    deadlines: { ...binding.deadlines, ...DEADLINES, ...tableAsWritten('deadlines') },
    rollout: { ...ROLLOUT, ...tableAsWritten('rollout') },
    // Turn the idle timeout off, because a connection pool notices a closed connection only when a query fails.
    route: 'idle_ms' in tableAsWritten('route') ? binding.route : { ...binding.route, idle_ms: 0 },
  };
}
