/**
 * Patterns for the daemon's messages, which the CLI uses to recognize stages and ordinary waits. Events have no codes
 * for these, so `tests/house/sentences.test.ts` checks each pattern against the messages that the decisions really
 * produce.
 */
export const SENTENCES = {
  /** `what` of a wait. */
  wait: {
    plan: /^the source and its plan$/,
    tree: /^the exact tree and its pinned inputs$/,
    seal: /^the recipe’s steps and the seal$/,
    rehearsal: /^the rehearsal on a copy/,
    migrationRehearsal: /^the rehearsal of .* on a copy of the state$/,
    replay: /^real requests on a copy$/,
    drain: /^slow requests to finish/,
    backup: /^the backup before [^:]*$/,
    firstReading: /^the first good reading /,
    firstPresence: /^the first signed presence /,
    pods: /^the cluster: \d+ of \d+ pods are ready/,
    active: /^act-\S+ to be active(?: under epoch \d+)?$/,
    acknowledgement: /^the observer’s acknowledgement$/,
    receipt: /^the observer’s Ready receipt$/,
    observerStart: /^the observer: it is not (?:running|admitted) yet$/,
    rolloutStage: / stage \d+/,
  },
  /** `remedy` of a wait that needs no operator action. */
  endsAlone: {
    byItself: /^it ends by itself/,
    cut: /^they are cut at the deadline/,
    ended: /^they are ended at the deadline/,
    lapses: /^the share lapses by itself/,
  },
  /** `note` of a phase. */
  note: {
    commandSkipped: /the release command changed nothing on the copy, so it is skipped/,
    notApplicable: /^not-applicable$/,
    retained: /^retained: /,
    nothingLeaves: /^nothing leaves$/,
    stamp: /^stamp \d/,
    writeGap: /: expected gap \d+ ms$/,
    unasked: /^bound, but not asked/,
    notReplayed: /^real requests not tried: /,
    willFail: /will fail/,
  },
} as const;

export const matchesAny = (text: string, patterns: readonly RegExp[]): boolean =>
  patterns.some((pattern) => pattern.test(text));
