/** How a build behaves. All behaviours except `good` are defects. */
export const BEHAVIOURS = [
  'good',
  'exits-at-start',
  'never-warms',
  'never-active',
  'lies-about-incarnation',
  'other-binary',
  'claims-early',
  'ignores-relinquish',
  'exits-after-grant',
  'exits-once-after-grant',
  'says-failed',
  'redirects-for-ever',
  'own-database',
  'build-fails',
  'holds-database',
  'lies-when-relaunched',
  // For programs behind a gate. Any other program with one of these behaviours acts as `good`.
  'fails-its-rehearsal',
  'exits-at-its-gate',
  'passes-its-gate',
  'stays-at-its-gate',
  'degrades-when-active',
] as const;

/** Drawn from a separate random stream (`rare-faults.ts`), so they do not change the rest of a seed's scenario. */
export const RARER = [
  /** Its launcher is paused for a while before it reads the row, and again before it starts the program. */
  'lingers-at-its-gate',
  /** It leaves a child process that keeps writing after the program has exited. */
  'forks-a-writer',
] as const;
/** Drawn from another separate random stream (`extra-faults.ts`). */
export const ODD = [
  /** Active, warming, degraded, and active again. */
  'flaps-when-active',
  /** Its connection replays old presences, its own or those of an earlier launch. */
  'replays-presence',
  /** Reports that it gave up its lease, but keeps writing. */
  'feigns-relinquish',
  /** After its grant, it reports only to Idunn and not to the observer. */
  'leaves-the-observer-out',
  'other-endpoint',
  'other-schema',
  'other-capability',
  'other-process',
] as const;

/** Never drawn at random. Only tests and broken variants use them. */
export const NAMED = [
  /** Its later launches listen, but report nothing. */
  'hangs-when-relaunched',
  /** It outlasts every signal for `UNKILLABLE_MS`, and keeps writing. */
  'unkillable',
  /**
   * For a target with a worker: either every run of the worker exits at once, or the first two exit after they have
   * settled.
   */
  'worker-exits-at-start',
  'worker-exits-twice',
] as const;

/**
 * The repository asks for something that its binding does not grant. The real compiler checks the request against the
 * binding.
 */
export const GREEDY = [
  'asks-for-a-secret',
  'asks-for-a-variable',
  'asks-for-a-slot',
  'asks-for-a-program',
  'asks-for-a-path',
  'asks-for-a-capability',
] as const;
export type Behaviour = (typeof BEHAVIOURS | typeof RARER | typeof ODD | typeof NAMED | typeof GREEDY)[number];

/** Builds whose relaunches can never succeed. */
export const DOOMED: ReadonlySet<Behaviour> = new Set(['lies-when-relaunched']);

/** Builds that can be admitted. */
export const ADMISSIBLE: readonly Behaviour[] = [
  'good',
  'ignores-relinquish',
  'exits-once-after-grant',
  'own-database',
  'holds-database',
  'fails-its-rehearsal',
  'exits-at-its-gate',
  'passes-its-gate',
  'stays-at-its-gate',
  'lingers-at-its-gate',
  'forks-a-writer',
  'flaps-when-active',
  'replays-presence',
  'feigns-relinquish',
  'degrades-when-active',
  'worker-exits-twice',
  'unkillable',
];

/** Builds that a rehearsal on a copy detects as unable to start. */
export const UNSTARTABLE: readonly Behaviour[] = ['exits-at-start', 'never-warms', 'fails-its-rehearsal'];

/** How long an `unkillable` program survives signals. This is longer than every deadline of a handover. */
export const UNKILLABLE_MS = 20_000;
