// What `[compose]` rules out in a binding, and what it implies.
import { SERVER_STORE_KINDS } from '@idunn/kernel';
import type { Binding, BindingShape } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import type { Feature } from '../combinations/features.ts';
import { placesOfBinding } from '../combinations/places.ts';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { unsupportedFaults } from '../document/features.ts';
import type { Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { sharedNetworksIn } from '../model/openings.ts';
import { checkBoundRelations, impliedGrants } from './relations.ts';
import { passwordVariableOf } from './servers.ts';

/**
 * A project's default deadlines are long. Databases initialize, one-off containers migrate, and health checks have
 * start periods, all on a small machine.
 */
const DEADLINES = { seal_ms: 7_200_000, start_ms: 120_000, warming_ms: 600_000, ready_ms: 600_000 };
const SWITCH_DEADLINES = { handover_ms: 60_000, route_ms: 30_000 };
/**
 * The size limit of a copy is high, because it holds whole databases. The disk's free space usually limits it first.
 */
const COPY_LIMIT_BYTES = 256 * 1_024 ** 3;

/** For each feature in the table of combinations, the key by which a binding uses it. */
const USES: readonly (readonly [Feature, Path])[] = [
  ['tenant', ['tenant']],
  ['server', ['source', 'server']],
  ['image-source', ['source', 'image']],
  ['prebuilt', ['prebuilt']],
  ['tools', ['tools', 0]],
  ...SERVER_STORE_KINDS.map((kind) => [kind, ['state', kind]] as const),
  ['own-user', ['workload', 'user']],
  ['cpu', ['limits', 'cpu_millis']],
  ['processes', ['limits', 'processes']],
  ['open-files', ['limits', 'open_files']],
];

/** The keys by which a binding takes the builds of another fleet. */
const IMPORTING: readonly Path[] = [
  ['source', 'package'],
  ['source', 'builders', 0],
];

/** Settings that the compose file replaces. To ignore one would mislead the operator. */
const IDLE: readonly Path[] = [
  ['workload', 'driver'],
  ['source', 'recipe'],
  ['source', 'fallback'],
  ['runner'],
  ['interpreter'],
  ['process'],
  ['limits', 'memory_bytes'],
];

/** A preview's compose file is not trusted with these, so its generated binding sets them. */
const OF_PREVIEW = ['workload.user', 'limits.memory_bytes', 'limits.cpu_millis'];

/** Only the built-in router applies these keys, and only a project is sure to have that router. */
const ONLY_OF_PROJECT: readonly Path[] = [
  ['route', 'match_as_text'],
  ['route', 'add_prefix'],
];

const isWritten = ({ value }: Document, path: Path): boolean =>
  path.reduce<unknown>((inner, key) => Object(inner)[key], value) !== undefined;

export function checkCompose(document: Document, binding: Sections<BindingShape>): readonly ConfigFault[] {
  const { compose, environment = {}, replicas = 1 } = binding;
  const fault = (path: Path, message: string, code: ConfigFault['code'] = 'invalid-value'): ConfigFault =>
    faultAt(document, path, code, `${path.join('.')}: ${message}`);
  if (compose === undefined)
    return ONLY_OF_PROJECT.filter((path) => isWritten(document, path)).map((path) =>
      fault(path, 'it is for the websites of a Compose project'),
    );
  const places = placesOfBinding({ ...binding, workload: { driver: 'process' }, replicas });
  const misplaced = 'a Compose project runs on one machine, behind the built-in router';
  const isJudged = (path: Path): boolean => binding.preview_of === undefined || !OF_PREVIEW.includes(path.join('.'));
  const faults = [
    ...cellFaults(refusedCell('compose', places), document, ['compose'], 'feature-not-yet-supported', misplaced),
    ...USES.filter(([, at]) => isJudged(at)).flatMap(([row, at]) => refusedUse(document, row, at)),
    ...IDLE.filter((path) => isJudged(path) && isWritten(document, path)).map((path) =>
      fault(path, 'with [compose], the compose file says how the project is built and run; take it out'),
    ),
    ...checkBoundRelations(document, binding),
  ];
  if (isWritten(document, ['health'])) faults.push(fault(['health'], 'a project has its path in compose.health'));
  if (isWritten(document, ['workload', 'grants']))
    faults.push(fault(['workload', 'grants'], 'a project has its grants in compose.grants'));
  if (!isWritten(document, ['state']))
    faults.push(fault(['state'], 'a project needs a root for its volumes', 'missing-field'));
  if (compose.follow_tags !== undefined && IMPORTING.some((path) => isWritten(document, path)))
    faults.push(
      fault(['compose', 'follow_tags'], 'the fleet that builds the project chooses its images; set it there'),
    );
  if (compose.dockerfile !== undefined && (compose.files !== undefined || compose.profiles.length > 0))
    faults.push(fault(['compose', 'dockerfile'], 'a lone Dockerfile has no compose files and no profiles'));
  if (compose.servers !== undefined && compose.dockerfile === undefined)
    faults.push(fault(['compose', 'servers'], 'it needs compose.dockerfile; a compose file names its own servers'));
  for (const { kind } of compose.servers ?? []) {
    if (!Object.hasOwn(environment, passwordVariableOf(kind)))
      faults.push(fault(['compose', 'servers'], `${kind} needs the variable ${passwordVariableOf(kind)}`));
  }
  if ((binding.staging_of ?? binding.preview_of) !== undefined && sharedNetworksIn(compose.grants).length > 0)
    faults.push(fault(['compose', 'grants'], 'a staging or a preview shares no network; use private-network:NAME'));
  if (binding.state?.backup_on_deploy === false)
    faults.push(fault(['state', 'backup_on_deploy'], 'each deployment of a project takes the snapshot that undoes it'));
  return faults;
}

function refusedUse(document: Document, row: Feature, at: Path): readonly ConfigFault[] {
  const cell = refusedCell(row, ['compose']);
  if (cell === null) return [];
  const feature = `${at.filter((key) => typeof key === 'string').join('.')} in a Compose project`;
  const faults = unsupportedFaults(document, [{ at, feature }]);
  return faults.map((fault) => ({ ...fault, remedy: cell.wayOut }));
}

/** Adds the defaults that `[compose]` implies to a binding. A setting that the file states stays as it is. */
export function withProjectDefaults(binding: Binding, { value }: Document): Binding {
  const { compose, state, source } = binding;
  if (compose === undefined || state === undefined) return binding;
  const written = (table: string): object => Object(value[table]);
  const uploaded = Object.values(compose.untracked).flatMap((file) => ('secret' in file ? file.secret : []));
  return {
    ...binding,
    ...impliedGrants(binding),
    // `docker compose up` takes any checkout. Only a link that leads out of it must not reach a container (I11).
    source: {
      ...source,
      outside_links: source.outside_links ?? 'omit',
      ...(!('lfs_pointers' in written('source')) && { lfs_pointers: 'keep' }),
      ...(!('colliding_names' in written('source')) && { colliding_names: 'keep' }),
    },
    workload: { ...binding.workload, driver: 'compose' },
    state: { ...state, backup_on_deploy: true, backup_in_parts: state.backup_in_parts ?? true },
    secret: { ...Object.fromEntries(uploaded.map((name) => [name, { stored: true } as const])), ...binding.secret },
    endpoint: binding.endpoint ?? { host: '127.0.0.1' },
    deadlines: { ...binding.deadlines, ...DEADLINES, ...SWITCH_DEADLINES, ...written('deadlines') },
    rehearsal: { ...binding.rehearsal, copy_limit_bytes: COPY_LIMIT_BYTES, ...written('rehearsal') },
  };
}
