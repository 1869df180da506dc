// Recognizes Idunn's own messages by their text, which no other module may do. These texts are a frozen format: they
// are in stored records, backups and users' files, or in the answers of older daemons and agents.
// tests/house/frozen-wording.test.ts fails if one is reworded.
import type { AnyRefusal, Subcode, WaitCode, WaitFacts } from './codes.ts';

/** The sentences of daemons up to 0.2.0. That release also exported this table. */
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

const WAITS: readonly (readonly [WaitCode, RegExp])[] = [
  ['plan', SENTENCES.wait.plan],
  ['tree', SENTENCES.wait.tree],
  ['seal', SENTENCES.wait.seal],
  ['rehearsal', SENTENCES.wait.rehearsal],
  ['migration-rehearsal', SENTENCES.wait.migrationRehearsal],
  ['replay', SENTENCES.wait.replay],
  ['drain', SENTENCES.wait.drain],
  ['backup', SENTENCES.wait.backup],
  ['first-report', SENTENCES.wait.firstReading],
  ['first-report', SENTENCES.wait.firstPresence],
  ['pods', SENTENCES.wait.pods],
  ['active', SENTENCES.wait.active],
  ['observer-confirmation', SENTENCES.wait.acknowledgement],
  ['observer-confirmation', SENTENCES.wait.receipt],
  ['observer-start', SENTENCES.wait.observerStart],
  ['rollout-window', /^the window of stage/],
  ['rollout-operator', SENTENCES.wait.rolloutStage],
];

export function releasedWaitFacts(what: string, remedy: string): WaitFacts {
  const code = WAITS.find(([, pattern]) => pattern.test(what))?.[0];
  return { ...(code && { code }), endsAlone: matchesAny(remedy, Object.values(SENTENCES.endsAlone)) };
}

/**
 * Recognizes refusals that a released daemon or bridge sends without a subcode. No version sends a subcode for
 * `unknown-field`.
 */
const REFUSALS: readonly (readonly [Subcode, string, RegExp])[] = [
  ['cancelled-in-scaling', 'cancelled-by-operator', / in scaling\./],
  ['daemon-missing', 'daemon-unreachable', /: (?:it is not there|no process listens on it)$/],
  ['daemon-of-another-user', 'daemon-unreachable', /belongs to another user$/],
  ['no-fleet-named', 'fleet-not-found', /^no fleet:/],
  ['terms-not-agreed', 'acme-not-configured', /need your consent/],
  ['unknown-field', 'request-invalid', /^body: Unrecognized key/],
  ['unknown-route', 'request-invalid', /^there is no (?:GET|POST) \/v1\//],
];

export const releasedSubcode = (why: AnyRefusal): Subcode | undefined =>
  REFUSALS.find(([, code, pattern]) => code === why.code && pattern.test(why.reason))?.[0];

export const releasedMissingVariable = (message: string): string | undefined =>
  /of the binding gives no value to (\w+)/.exec(message)?.[1];

export const releasedUnknownName = (reason: string): string | undefined =>
  /(?:service|target) (\S+)$/.exec(reason)?.[1];

/**
 * Fixed phrases that act as codes where a released format has only a text field. Code that writes such a text takes the
 * phrase from here, and may word the rest freely.
 */
export const MARKS = {
  // The note of a phase, in a transaction's record.
  commandSkipped: 'the release command changed nothing on the copy, so it is skipped',
  notApplicable: 'not-applicable',
  nothingLeaves: 'nothing leaves',
  notReplayed: 'real requests not tried: ',
  outOfMemory: 'it was killed because memory ran out',
  retained: 'retained: ',
  stamp: 'stamp ',
  unasked: 'bound, but not asked',
  willFail: 'will fail',
  writeGap: ': expected gap ',
  // A warning, a remedy or a reason, in a record.
  addPreviews: 'Add `[previews]`',
  commit: 'commit ',
  dataChangedLater: 'A later version may have changed the data.',
  exitedWithCode: 'exited with code ',
  goingBack: 'going back to ',
  ifLive: 'If this goes live: ',
  ifMigrationFails: 'If the migration fails,',
  possibleCause: 'A possible cause: ',
  printed: ' It printed: ',
  underSettings: 'under Settings',
  undoBlocked: 'Idunn may be unable to undo it',
  unrecorded: 'No record names ',
  // A backup's manifest.
  forPreviews: 'a copy for previews, which the next such copy replaces',
  inexactDump: 'A restore cannot bring back ',
  leftOut: 'is left out',
  undeclared: 'the recipe does not declare it as a store',
  linkToData: 'which is a folder with files',
  runningServer: 'whose files may not fit together when copied while it runs',
  longPath: 'its path is too long',
  noImage: 'it lacks the image ',
  restoreObstacle: 'A restore here would be refused.',
  snapshot: ' backed up with it',
  torn: 'it may not be of one instant',
  unsaved: 'it may lack the latest writes to ',
  // The load of a PostgreSQL dump.
  objectsNotLoaded: 'Idunn could not create these, so they were left out',
  rowsNotLoaded: 'Only a superuser can load the rows that were added to these tables of extensions',
  widerRights: 'Rights are wider than they were until a superuser repeats these',
  // An agent's answers and progress.
  keptDatabase: 'the database ',
  loginOpen: 'none of its processes runs, but its login may be open: ',
  noData: 'there is no data to protect yet',
  notTried: 'not tried',
  reused: 'reused ',
  reusedBuild: 'reused the build',
  fromCache: ' from the cache: ',
  startScript: 'its start script',
  // The detail of a presence.
  stalled: 'the start has stalled: ',
  // A refusal of the API whose detail is a list.
  wholeBody: 'body',
  // A comment in a recipe or a binding.
  carried: 'as in ',
  draft: '# A draft: idunn up has not finished asking about this project. Run it again, or delete this file.\n',
  generated: 'Written by',
  generatedByInit: 'Written by idunn init',
  guess: '# Guess:',
  hostNativeByFirstInit: 'They run on this machine as Idunn’s user.',
  hostNativeByInit: 'Steps run on this machine, never as root.',
  noState: 'No [state]',
  ownUrl: "# Idunn's own URL",
} as const;

export type MarkName = keyof typeof MARKS;

export const startsWithMark = (text: string | null | undefined, mark: MarkName): boolean =>
  text?.startsWith(MARKS[mark]) === true;

export const hasMark = (text: string | null | undefined, mark: MarkName): boolean =>
  text?.includes(MARKS[mark]) === true;

/** The first commit that an incident's detail names. */
export const commitIn = (detail: string): string | undefined =>
  new RegExp(String.raw`\b${MARKS.commit}([0-9a-f]{7,64})\b`, 'i').exec(detail)?.[1];

/** An incident's detail without the app's last line. */
export const withoutPrinted = (detail: string): string => detail.replace(new RegExp(`${MARKS.printed}.*$`), '');

/** Whether a line of a build's progress says that a step came from the cache. */
export const isCachedStep = (text: string): boolean => startsWithMark(text, 'reused') && hasMark(text, 'fromCache');

/** Whether a flaw in a backup's manifest names a SQLite file that the backup lacks. */
export const leavesOutDatabase = (flaw: string): boolean =>
  ['.db', '.sqlite', '.sqlite3', '-wal'].some((ending) => flaw.includes(`${ending} ${MARKS.leftOut}`));

/** The warnings of a backup that name values which its dump does not hold exactly. Each has its remedy. */
export const inexactValuesIn = ({ warnings = [] }: { readonly warnings?: readonly string[] }): readonly string[] =>
  warnings.filter((warning) => startsWithMark(warning, 'inexactDump'));

/** The beginning of the phase's note that `replayIn` reads. */
export const replayNote = (tried: number, failed: number): string =>
  `tried ${tried} real request${tried === 1 ? '' : 's'} on the copy${failed === 0 ? '' : `, and ${failed} failed`}`;

/** What a phase's note says about the real requests that were tried on the copy. */
export function replayIn(notes: readonly (string | null)[]): { text: string; tried: number; failed: number } | null {
  const found = /^tried (\d+) real requests? on the copy(?:, and (\d+) failed)?[^;\n]*/m.exec(notes.join('\n'));
  return found && { text: found[0], tried: Number(found[1]), failed: Number(found[2] ?? 0) };
}

/** Whether `how`, in the record of a worker's run, says that the worker ended without a failure. */
export const isCleanExit = (how: string): boolean => how === `${MARKS.exitedWithCode}0`;

/**
 * Whether a remedy gives only general advice, and names no cause such as a full disk. A stored refusal does not record
 * whether its remedy came from the catalogue.
 */
export const isGeneralRemedy = (remedy: string): boolean =>
  /^(?:Read|Fix|Find|Check|Raise|Correct what its output|Idunn restarts|Run idunn (?:history|inspect)) /.test(remedy);

/** Whether a remedy advises a change of the service's own binding. */
export const advisesBindingChange = (remedy: string): boolean =>
  /\b(?:in|to|of|from|edit) (?:the|its) binding\b(?! of)/.test(remedy);
