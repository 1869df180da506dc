import { z } from 'zod';
import { acceptShape, questions } from './change-fields.ts';
import { operationId } from './command.ts';
import { instant } from './common.ts';
import { relations } from './graph.ts';
import { possibleLoss } from './loss.ts';

const name = z.string().min(1).max(512);
const maybeNumber = z.number().nullable();
const maybeText = z.string().nullable();

const machine = z.object({
  name: z.string(),
  address: z.string(),
  wanted: z.enum(['active', 'draining', 'left']),
  state: z.enum(['alive', 'silent', 'ended', 'joined', 'unknown']),
  silentForMs: z.number(),
  routerAnswers: z.boolean().nullable(),
  end: z
    .object({
      asked: z.object({ by: z.string(), atMs: z.number() }),
      ended: z.object({ how: z.string(), seenMs: z.number(), by: z.string() }).nullable(),
    })
    .nullable(),
  updating: z.boolean(),
  format: z.exactOptional(z.int()),
  services: z.array(z.string()),
  memoryBytes: maybeNumber,
  freePercent: maybeNumber,
  measured: z.exactOptional(
    z.object({ freeMemoryBytes: z.number(), freeDiskBytes: maybeNumber, servicesBytes: z.exactOptional(z.number()) }),
  ),
  kept: z.array(z.object({ service: z.string(), stamp: z.int(), path: z.string(), lastWriteMs: maybeNumber })),
});

const cut = z.object({ cutMs: z.number(), held: z.int().nullable(), failed: z.int().nullable() });
const arrival = z.object({ startMs: z.number(), bytes: z.number() });

const service = z.object({
  service: z.string(),
  stamp: z.int(),
  home: maybeText,
  next: maybeText,
  wanted: z.enum(['running', 'down', 'held', 'removed']),
  state: z.enum(['arriving', 'serving', 'leaving', 'down', 'failing', 'open', 'unplaced', 'unknown']),
  /** The service sleeps on its machine, and a request wakes it. */
  asleep: z.exactOptional(z.literal(true)),
  /** For a static site: the machines that serve its live release from their own disks, and those that should. */
  site: z.exactOptional(
    z.object({ servedBy: z.array(z.string()), behind: z.array(z.object({ machine: z.string(), problem: maybeText })) }),
  ),
  /** The service has been admitted on its present home. */
  settled: z.boolean(),
  /** The machine that a requested move names. */
  requested: z.exactOptional(z.string()),
  /** What became of a rollout that a drain or a failover has ended. */
  endedRollout: z.exactOptional(z.string()),
  stays: maybeText,
  copiedAgoMs: maybeNumber,
  copyOverdueMs: z.exactOptional(z.number()),
  copiedByKind: z.exactOptional(z.object({ databasesAgoMs: z.number(), filesAgoMs: z.number() })),
  storesInServer: z.exactOptional(z.enum(['all', 'some'])),
  possibleLoss: z.exactOptional(possibleLoss),
  /** That server is this service of the region, whose copy has them. */
  storeIn: z.exactOptional(z.string()),
  /** The other services that share its machine, and move with it. */
  movesWith: z.exactOptional(z.array(z.string())),
  firstCopy: z.object({ percent: maybeNumber }).nullable(),
  copyProblem: maybeText,
  copies: z.array(
    z.object({ machine: z.string(), state: z.enum(['fetching', 'warm', 'ready', 'unable']), problem: maybeText }),
  ),
  came: z
    .object({
      how: z.enum(['released', 'ended', 'rebooted', 'fenced']),
      from: z.string(),
      atMs: z.number(),
      copiedUntilMs: maybeNumber,
    })
    .nullable(),
  cut: cut.nullable(),
  arrival: arrival.nullable(),
  losses: z.array(
    z.object({ machine: z.string(), stamp: z.int(), fromMs: z.number(), untilMs: z.number(), exact: z.boolean() }),
  ),
  routersBehind: z.array(z.string()).nullable(),
  /** The move is complete: the bucket has a whole copy, and every live router knows the new home. */
  moved: z.boolean(),
});

/** The region as one member knows it. */
export const regionAnswer = z.object({
  schema: z.literal('idunn.region-view/v1'),
  name: z.string(),
  machine: z.string(),
  standing: z.enum(['present', 'displaced', 'unknown']),
  bucket: z.object({ url: z.string(), answerMs: maybeNumber, awayForMs: maybeNumber, problem: maybeText }),
  floor: z.exactOptional(z.int()),
  headroomBytes: maybeNumber,
  machines: z.array(machine),
  services: z.array(service),
  troubles: z.array(z.object({ subject: z.string(), code: z.string(), detail: z.string() })),
});

/** The fields with which a machine enters a region. If `address` is `auto`, the daemon finds its own address. */
const entering = { address: name, machine: z.exactOptional(name), caFile: z.exactOptional(z.string().max(4_096)) };
export const bucketCredentials = z.union([
  z.literal('instance-role'),
  z.strictObject({ file: z.string().max(4_096) }),
  z.strictObject({ text: z.string().max(16_384) }),
]);
const why = { reason: z.exactOptional(z.string().max(500)) };

export const regionRequest = z.discriminatedUnion('action', [
  z.strictObject({
    action: z.literal('init'),
    bucket: z.string().max(2_048),
    name: z.exactOptional(name),
    /** Defaults to the credentials already in `[region]`. */
    credentials: z.exactOptional(bucketCredentials),
    autoScalingGroup: z.exactOptional(z.string().min(1).max(255)),
    ...entering,
  }),
  /** `isAlone`: the other members are dead, so this machine needs no address that they reach. */
  z.strictObject({
    action: z.literal('join'),
    code: z.string().max(32_768),
    isAlone: z.exactOptional(z.boolean()),
    ...entering,
  }),
  z.strictObject({ action: z.literal('code') }),
  z.strictObject({ action: z.literal('policy') }),
  z.strictObject({ action: z.literal('drain'), machine: name, ...why, ...acceptShape }),
  z.strictObject({ action: z.literal('end-drain'), machine: name, ...why }),
  z.strictObject({ action: z.literal('move'), service: name, to: name.nullable(), ...why, ...acceptShape }),
  z.strictObject({ action: z.literal('add-service'), service: name }),
  z.strictObject({ action: z.literal('rebalance'), dryRun: z.boolean(), ...why, ...acceptShape }),
  z.strictObject({ action: z.literal('end-facts'), machine: name }),
  z.strictObject({ action: z.literal('ended'), machine: name, runs: z.array(name), beat: name.nullable(), ...why }),
  z.strictObject({ action: z.literal('leave'), machine: name.nullable(), ...why }),
  /**
   * `service` is `null` for a freeze of the whole fleet. With `onlyHere`, this machine does not ask the other members.
   */
  z.strictObject({
    action: z.literal('confirm-freeze'),
    service: name.nullable(),
    onlyHere: z.exactOptional(z.boolean()),
  }),
  /** Waits until every member serves the live release of a static site. The answer names those that do not. */
  z.strictObject({ action: z.literal('confirm-site'), service: name }),
  /** The answer's `subject` is the service for which this machine has taken a command with that id, or `null`. */
  z.strictObject({ action: z.literal('find-operation'), operationId }),
  /** The services of the region that this machine runs. `service` narrows them to one. */
  z.strictObject({ action: z.literal('read-relations'), service: name.nullable() }),
  /** Searches the containers of these services of this machine for data that a move would leave behind. */
  z.strictObject({ action: z.literal('read-own-data'), services: z.array(name).max(1_000) }),
  z.strictObject({ action: z.literal('dismiss'), service: name, ...why }),
  z.strictObject({ action: z.literal('begin-update') }),
  z.strictObject({ action: z.literal('raise-floor'), ...why }),
  z.strictObject({ action: z.literal('rekey'), ...why }),
  z.strictObject({ action: z.literal('back-up'), service: name, at: z.iso.datetime({ offset: true }), ...why }),
]);

export const regionJoined = z.object({
  schema: z.literal('idunn.region-joined/v1'),
  name: z.string(),
  machine: z.string(),
  address: z.string(),
  bucket: z.string(),
  /** The fleet.toml that now contains `[region]`. */
  file: z.string(),
  tested: z.object({ writers: z.int(), rounds: z.int() }),
  /** The code with which other machines join. Only the action `init` returns it. */
  code: maybeText,
});

export const regionCode = z.object({ schema: z.literal('idunn.region-code/v1'), name: z.string(), code: z.string() });

/** `policy` is the text of a bucket policy for Amazon S3. */
export const regionPolicy = z.object({ schema: z.literal('idunn.region-policy/v1'), policy: z.string() });

/** `notes` say how bindings were changed. Repeat the request after each `deployment`, until there is none. */
export const regionServiceAdded = z.object({
  schema: z.literal('idunn.region-service-added/v1'),
  notes: z.array(z.string()),
  deployment: z
    .object({ target: z.string(), transaction: z.string(), operationId: z.string(), ref: z.string() })
    .nullable(),
});

const plannedMove = z.object({ service: z.string(), stamp: z.int(), from: z.string(), to: maybeText });

/** The result of `drain`, `move` or `rebalance`. The daemon returns each move as `planned`. */
export const regionMoves = z.object({
  schema: z.literal('idunn.region-moves/v1'),
  moves: z.array(
    plannedMove.extend({
      outcome: z.enum(['planned', 'moving', 'moved', 'stays']),
      /** Why the service stays, or what the move is waiting for. */
      note: maybeText,
      cut: cut.nullable(),
      arrival: arrival.nullable(),
    }),
  ),
});

export const regionEndFacts = z.object({
  schema: z.literal('idunn.region-end-facts/v1'),
  machine: z.string(),
  runs: z.array(z.string()),
  beat: maybeText,
  silentForMs: z.number(),
  routerAnswers: z.boolean(),
  services: z.array(z.string()),
});

/** `subject`: the machine, the service or the new floor; `null` for an update outside a region. */
export const regionDone = z.object({
  schema: z.literal('idunn.region-done/v1'),
  action: z.string(),
  subject: maybeText,
});

/** `unconfirmed`: for each machine that may not have exchanged a freeze with the bucket, the reason. */
export const regionConfirmed = z.object({
  schema: z.literal('idunn.region-confirmed/v1'),
  unconfirmed: z.array(z.string()),
});

export const regionRelations = z.object({
  schema: z.literal('idunn.region-relations/v1'),
  services: z.record(z.string(), relations),
});

export const regionOwnData = z.object({ schema: z.literal('idunn.region-own-data/v1'), questions });

/** `members` can read the new key. Their routers use it from `routersFrom`. */
export const regionRekeyed = z.object({
  schema: z.literal('idunn.region-rekeyed/v1'),
  members: z.array(z.string()),
  routersFrom: instant,
});

/** A backup file that holds the bucket's copy as of `at`. `storedAt`: the time of each store's last copy before it. */
export const regionBackup = z.object({
  schema: z.literal('idunn.region-backup/v1'),
  service: z.string(),
  at: instant,
  file: z.string(),
  bytes: z.number(),
  stores: z.array(z.object({ id: z.string(), storedAt: instant })),
});

/** Sent only to a client that asks for it. `target` is the service, or `_fleet`. */
export const regionEvent = z.object({
  event: z.literal('region'),
  at: instant,
  target: z.string(),
  transaction: z.null(),
  /** The kind and body of the event's history entry. */
  kind: z.string(),
  body: z.json(),
});

export type RegionAnswer = z.infer<typeof regionAnswer>;
export type RegionMachineAnswer = z.infer<typeof machine>;
export type RegionServiceAnswer = z.infer<typeof service>;
export type RegionRequest = z.infer<typeof regionRequest>;
export type RegionJoined = z.infer<typeof regionJoined>;
export type RegionCode = z.infer<typeof regionCode>;
export type RegionPolicy = z.infer<typeof regionPolicy>;
export type RegionServiceAdded = z.infer<typeof regionServiceAdded>;
export type RegionMoves = z.infer<typeof regionMoves>;
export type RegionEndFacts = z.infer<typeof regionEndFacts>;
export type RegionConfirmed = z.infer<typeof regionConfirmed>;
export type RegionRelations = z.infer<typeof regionRelations>;
export type RegionOwnData = z.infer<typeof regionOwnData>;
export type RegionRekeyed = z.infer<typeof regionRekeyed>;
export type RegionBackup = z.infer<typeof regionBackup>;
export type RegionDone = z.infer<typeof regionDone>;
export type RegionEventAnswer = z.infer<typeof regionEvent>;

/** The result type of each action. */
export interface RegionResults {
  readonly init: RegionJoined;
  readonly join: RegionJoined;
  readonly code: RegionCode;
  readonly policy: RegionPolicy;
  readonly drain: RegionMoves;
  readonly 'end-drain': RegionDone;
  readonly move: RegionMoves;
  readonly 'add-service': RegionServiceAdded;
  readonly rebalance: RegionMoves;
  readonly 'end-facts': RegionEndFacts;
  readonly ended: RegionDone;
  readonly leave: RegionDone;
  readonly 'confirm-freeze': RegionConfirmed;
  readonly 'confirm-site': RegionConfirmed;
  readonly 'find-operation': RegionDone;
  readonly 'read-relations': RegionRelations;
  readonly 'read-own-data': RegionOwnData;
  readonly dismiss: RegionDone;
  readonly 'begin-update': RegionDone;
  readonly 'raise-floor': RegionDone;
  readonly rekey: RegionRekeyed;
  readonly 'back-up': RegionBackup;
}
