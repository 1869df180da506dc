import type { Correlation, LeaseRow, OwnerClaim, RouteMember, ShareOrder, WorkloadHandle } from '@idunn/authority';
import { type Digest, digestJson } from '@idunn/kernel';
import type { Activation, IncarnationKey, ObservedRuntime, Presence } from '@idunn/readiness';
import { digestOf } from '../world/sources.ts';

/** The one boot of a small world. */
export const BOOT = 'boot';

/** One program as a value: what it is, what it was sent, and what it last reported. */
export interface SmallProgram {
  readonly activation: Activation;
  readonly executable: Digest;
  /** The digest of the executable in the program's sealed release. */
  readonly sealed: Digest;
  readonly schema: string | null;
  readonly gate: 'none' | 'waiting' | 'passed';
  /** The program writes to a database of its own, and ignores the lease rows. */
  readonly stray: boolean;
  readonly alive: boolean;
  readonly said: {
    readonly state: 'warming' | 'active';
    readonly epoch: number | null;
    readonly sequence: number;
  } | null;
  readonly granted: number | null;
  /** The request for which it relinquished its lease. */
  readonly relinquished: string | null;
  /** The nonce that it read back last. */
  readonly echoed: string | null;
}

/** What the observer stores for one incarnation, and the last Ready that it signed for it. */
export interface SmallProjection {
  readonly activation: Activation | null;
  readonly observed: ObservedRuntime | null;
  readonly ready: Correlation['ready'];
}

/** Everything outside the engine, as one value that never changes. */
export interface SmallWorld {
  /** The router's current share. `incumbent` was the route's member when the window began. */
  readonly share?: { readonly order: ShareOrder; readonly incumbent: string | undefined } | undefined;
  /** The last stage in which a valid window drained. */
  readonly drained?: number;
  readonly programs: Readonly<Record<string, SmallProgram>>;
  readonly minted: Readonly<Record<string, Activation>>;
  /** Activations that were retired: none of them can be started again. */
  readonly spent: readonly string[];
  /** `rows` has the lease rows inside the stores. `file` has the row of a lease that is kept in a file. */
  readonly rows: Readonly<Record<string, LeaseRow>>;
  readonly file: Readonly<Record<string, LeaseRow>>;
  /** The highest epoch that a row has ever granted. */
  readonly highest: number;
  readonly claim: OwnerClaim | null;
  readonly route: { readonly members: readonly RouteMember[] } | null;
  readonly staged: Readonly<Record<string, readonly RouteMember[]>>;
  readonly projections: Readonly<Record<IncarnationKey, SmallProjection>>;
  /** What the observer last reported to the engine. It lags behind the observer's current view. */
  readonly correlations: Readonly<Record<IncarnationKey, Correlation>>;
  readonly frozen: boolean;
  readonly rehearsed: readonly string[];
}

export const EMPTY: SmallWorld = {
  programs: {},
  minted: {},
  spent: [],
  rows: {},
  file: {},
  highest: 0,
  claim: null,
  route: null,
  staged: {},
  projections: {},
  correlations: {},
  frozen: false,
  rehearsed: [],
};

const numberOf = (activation: string): number => Number(activation.slice(activation.indexOf('-') + 1));

export function handleOf({ activation }: Pick<SmallProgram, 'activation'>): WorkloadHandle {
  const pid = 100 + numberOf(activation.activation);
  const identity = {
    kind: 'linux-process',
    pid,
    startTime: String(pid * 7),
    bootId: BOOT,
    controlGroup: `/idunn/${activation.activation}`,
    pidNamespace: 'pid:[1]',
  } as const;
  return { version: 1, driver: 'process', target: activation.target, activation: activation.activation, identity };
}

/** What the driver observes: the launcher, until it has become the program. */
export function observedOf(program: SmallProgram): ObservedRuntime {
  const { identity } = handleOf(program);
  const runtime = { identity, executable: program.executable, argv: digestOf('argv'), entry: null };
  const launcher = { executable: digestOf('launcher'), argv: digestOf('launcher argv'), gate: 'waiting' } as const;
  return program.gate === 'waiting' ? { ...runtime, ...launcher } : runtime;
}

/** The program's latest presence. */
export function presenceOf({ activation, said: presence, schema }: SmallProgram): Presence | null {
  if (presence === null) return null;
  const { activation: id, keyId, target, incarnation, endpoint } = activation;
  return {
    header: {
      schema: 'idunn.presence/v1',
      issuer: keyId,
      audience: { fleet: 'simulated', machine: 'local' },
      subject: id,
      requestId: `presence-${presence.sequence}`,
      sequence: presence.sequence,
    },
    target,
    incarnation,
    activation: id,
    state: presence.state,
    pid: 100 + numberOf(id),
    epoch: presence.epoch,
    endpoint,
    stateSchema: schema,
    capabilities: [],
    detail: '',
  };
}

/** The activation that a set of rows names. `null` if they name none, or disagree. */
export function namedIn(rows: SmallWorld['rows']): { readonly activation: string; readonly epoch: number } | null {
  const [first, ...others] = Object.values(rows);
  if (first === undefined || first.activation === null) return null;
  const { activation, epoch } = first;
  return others.every((row) => row.activation === activation && row.epoch === epoch) ? { activation, epoch } : null;
}

/** The activation that the lease names, in whichever location it moved last. */
export function named({ rows, file }: SmallWorld): ReturnType<typeof namedIn> {
  const [inRows, inFile] = [namedIn(rows), namedIn(file)];
  return (inFile?.epoch ?? 0) > (inRows?.epoch ?? 0) ? inFile : inRows;
}

/** Whether the program could commit a write now. A gated program compares no lease row, so it writes once it runs. */
export function writes(world: SmallWorld, { activation, ...program }: SmallProgram): boolean {
  if (!program.alive || program.schema === null) return false;
  if (program.gate !== 'none') return program.gate === 'passed';
  if (program.granted === null || program.said?.state !== 'active' || program.relinquished !== null) return false;
  if (program.stray) return true;
  const row = namedIn(world.rows);
  return row?.activation === activation.activation && row.epoch === program.granted;
}

/** What the observer would sign of an incarnation now, Ready included; `null` while it knows no Expected. */
export function correlationOf({ projections, programs }: SmallWorld, key: IncarnationKey): Correlation | null {
  const projection = projections[key];
  if (projection === undefined) return null;
  const { activation, observed } = projection;
  const program = activation === null ? undefined : programs[activation.activation];
  const presence = program?.said ?? null;
  const runtime = observed === null || observed.gate === 'waiting' ? null : observed;

  const disagreements =
    presence !== null && runtime !== null && program !== undefined && runtime.executable !== program.sealed
      ? [{ code: 'executable-mismatch' as const, detail: `Seen to run: ${runtime.executable}.` }]
      : [];
  const present =
    presence === null
      ? null
      : { state: presence.state, epoch: presence.epoch, sequence: presence.sequence, observedAtMs: 0, fresh: true };

  const isReady =
    program?.alive === true &&
    runtime !== null &&
    presence?.state === 'active' &&
    disagreements.length === 0 &&
    (program.schema === null || presence.epoch !== null);
  return {
    incarnation: key,
    activation: activation?.activation ?? null,
    present,
    ready: isReady ? receiptFor(projection, program, presence) : projection.ready,
    disagreements,
  };
}

function receiptFor(
  { ready }: SmallProjection,
  { activation: { activation, incarnation } }: SmallProgram,
  { epoch, sequence }: NonNullable<SmallProgram['said']>,
): Correlation['ready'] {
  if (ready?.activation === activation && ready.epoch === epoch) return ready;
  const receipt = digestJson({ incarnation, activation, epoch, sequence });
  return { receipt, activation, epoch, sequence, observedAtMs: 0 };
}
